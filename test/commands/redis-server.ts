import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type LaunchedProcess, launchRedis } from '../support/launch.ts';
import { freePort, temporaryFolder } from '../support/real-cluster.ts';

/** Why tests against a real Redis are skipped, or false if one is installed. */
export function skipWithoutRedis(): string | false {
  const found = spawnSync('redis-server', ['--version'], { encoding: 'latin1' });
  return found.status === 0 ? false : 'redis-server is not installed';
}

/** A real Redis on a free local port, without persistence, and a connection to it. */
export class RedisServer {
  readonly port: number;
  /** Null: somebody else's. */
  readonly #process: LaunchedProcess | null;
  readonly #socket: Socket;
  #received = '';
  #wanted = 0;
  #replies: unknown[] = [];
  #settle: ((replies: unknown[] | Error) => void) | undefined;

  private constructor(process: LaunchedProcess | null, port: number, socket: Socket) {
    this.port = port;
    this.#process = process;
    this.#socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (chunk: string) => this.#receive(chunk));
    socket.on('error', () => {});
    socket.on('close', () => this.#settle?.(new Error('redis-server has closed the connection')));
  }

  /** `program`: another than the one on the PATH, such as `redis8()`. */
  static async start(program: string = 'redis-server', extra: string[] = []): Promise<RedisServer> {
    const port = await freePort();
    const server = await launchRedis({
      program,
      port,
      dir: temporaryFolder('redis'),
      options: extra,
    });
    return new RedisServer(server, port, await connectTo(port));
  }

  /** A connection to a server that runs already. */
  static async to(port: number): Promise<RedisServer> {
    return new RedisServer(null, port, await connectTo(port));
  }

  async call(...words: readonly string[]): Promise<unknown> {
    const [reply] = await this.batch([words]);
    return reply;
  }

  /** Sends all commands at once and returns their replies in order. */
  batch(commands: readonly (readonly string[])[]): Promise<unknown[]> {
    this.#wanted = commands.length;
    this.#replies = [];
    const text = commands.map((words) => {
      return `*${words.length}\r\n${words.map((w) => `$${w.length}\r\n${w}\r\n`).join('')}`;
    });
    this.#socket.write(Buffer.from(text.join(''), 'latin1'));
    return new Promise((resolve, reject) => {
      this.#settle = (outcome) => {
        this.#settle = undefined;
        if (outcome instanceof Error) reject(outcome);
        else resolve(outcome);
      };
    });
  }

  stop(): void {
    this.#settle = undefined;
    this.#socket.destroy();
    void this.#process?.stop();
  }

  #receive(chunk: string): void {
    this.#received += chunk;
    let at = 0;
    while (this.#replies.length < this.#wanted) {
      const parsed = parseReply(this.#received, at);
      if (parsed === undefined) break;
      this.#replies.push(parsed.value);
      at = parsed.next;
    }
    this.#received = this.#received.slice(at);
    if (this.#replies.length === this.#wanted) this.#settle?.(this.#replies);
  }
}

/** Parses one RESP2 reply; undefined if it is incomplete. */
function parseReply(text: string, at: number): { value: unknown; next: number } | undefined {
  const end = text.indexOf('\r\n', at);
  if (end === -1) return undefined;
  const line = text.slice(at + 1, end);
  const next = end + 2;
  switch (text.charAt(at)) {
    case '+':
      return { value: line, next };
    case '-':
      return { value: { error: line }, next };
    case ':':
      return { value: integer(line), next };
    case '$': {
      const length = Number(line);
      if (length === -1) return { value: null, next };
      if (text.length < next + length + 2) return undefined;
      return { value: text.slice(next, next + length), next: next + length + 2 };
    }
    case '*':
      return parseArray(text, next, Number(line));
    default:
      throw new Error(`not RESP2: ${JSON.stringify(text.slice(at, at + 20))}`);
  }
}

function parseArray(
  text: string,
  start: number,
  count: number,
): { value: unknown; next: number } | undefined {
  if (count === -1) return { value: null, next: start };
  const items: unknown[] = [];
  let next = start;
  for (let i = 0; i < count; i++) {
    const item = parseReply(text, next);
    if (item === undefined) return undefined;
    items.push(item.value);
    next = item.next;
  }
  return { value: items, next };
}

function integer(text: string): number | bigint {
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : BigInt(text);
}

async function connectTo(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  return socket;
}
