import { mkdirSync } from 'node:fs';
import { LaunchedProcess } from '../../../examples/support/launcher.ts';
import { isError, type Reply } from '../../../src/resp/reply.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';
import type { Host } from '../hosts/hosts.ts';

const START_PATIENCE = 30_000;
const CALL_PATIENCE = 3000;
const LOG_CHARACTERS = 20_000;

/** The command line of a node, without what puts it on its host. */
export interface Launch {
  readonly program: string;
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** One server process on its host. */
export class Node {
  readonly host: Host;
  readonly folder: string;
  readonly #launch: () => Launch;
  #process: LaunchedProcess | null = null;
  /** The end of what it printed in all its runs. */
  log = '';
  /** When and how it ended without being asked to, or reported a divergence. */
  readonly surprises: string[] = [];
  /** Whether it is no surprise if it ends now. */
  mayEnd = false;

  constructor(host: Host, folder: string, launch: () => Launch) {
    this.host = host;
    this.folder = folder;
    this.#launch = launch;
  }

  get name(): string {
    return this.host.name;
  }

  get isPaused(): boolean {
    return this.#process?.isPaused === true;
  }

  get isUp(): boolean {
    return this.#process?.isRunning === true && !this.isPaused;
  }

  /** Starts the process; resolves when it answers. */
  async start(): Promise<void> {
    if (this.#process?.isRunning) return;
    mkdirSync(this.folder, { recursive: true });
    const { program, words, environment } = this.#launch();
    const launched = new LaunchedProcess([...this.host.prefix, program, ...words], {
      cwd: this.folder,
      env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined, ...environment },
      onOutput: (text) => {
        this.log = (this.log + text).slice(-LOG_CHARACTERS);
        const [report] = /^.*(diverged|Checksum mismatch at entry).*/m.exec(text) ?? [];
        if (report !== undefined) this.surprises.push(`${this.name} logged: ${report}`);
      },
    });
    this.#process = launched;
    this.mayEnd = false;
    void launched.ended.then(({ code, signal }) => {
      if (this.mayEnd) return;
      const last = this.log.trim().split('\n').slice(-3).join(' / ');
      this.surprises.push(`${this.name} ended by itself (${code ?? signal}): ${last}`);
    });
    // A fault may keep it from answering. The recovery finds a node that stays down.
    await launched.until('an answer', () => this.call('PING'), START_PATIENCE).catch(() => {});
  }

  /** One command on a connection of its own. Rejects if there is no answer, not if it is an error. */
  async call(...words: readonly string[]): Promise<Reply> {
    const { address, port } = this.host.listens;
    const timer = { late: () => {} };
    const late = new Promise<never>((_, reject) => {
      timer.late = () => reject(new Error(`${this.name} does not answer`));
    });
    const timeout = setTimeout(() => timer.late(), CALL_PATIENCE);
    const connecting = RespClient.connect(port, address);
    connecting.catch(() => {});
    try {
      const client = await Promise.race([connecting, late]);
      return await Promise.race([client.call(...words), late]);
    } finally {
      clearTimeout(timeout);
      connecting.then(
        (client) => client.close(),
        () => {},
      );
    }
  }

  /** As {@link call}; an error reply rejects. */
  async order(...words: readonly string[]): Promise<void> {
    const reply = await this.call(...words);
    if (isError(reply)) throw new Error(`${words.join(' ')} on ${this.name}: ${reply.text}`);
  }

  pause(): void {
    this.#process?.pause();
  }

  proceed(): void {
    this.#process?.resume();
  }

  /** Ends the process and waits for that. */
  async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.mayEnd = true;
    await this.#process?.stop(signal);
  }
}

export type Fields = Readonly<Record<string, string>>;

/** The fields of a section of INFO. */
export async function infoOf(node: Node, section: string): Promise<Fields> {
  const text = replyText(await node.call('INFO', section));
  return Object.fromEntries(
    text.split('\r\n').flatMap((line) => {
      const colon = line.indexOf(':');
      return colon > 0 ? [[line.slice(0, colon), line.slice(colon + 1)]] : [];
    }),
  );
}
