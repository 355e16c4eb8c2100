import { isError, type Reply } from '../../src/resp/reply.ts';
import { RespClient } from '../support/resp-client.ts';

/** What became of a command. See {@link Outcome} for what the last two promise. */
export type Answer =
  | { readonly kind: 'ok'; readonly reply: Reply }
  | { readonly kind: 'failed' | 'unknown'; readonly error: string };

export interface Address {
  readonly name: string;
  readonly address: string;
  readonly port: number;
}

/** Longer than any election: a node that says nothing is given up, and the outcome is unknown. */
const PATIENCE = 8000;
const CONNECT_PATIENCE = 1000;
/** Errors after which a command may still have happened, or happen. All others are a promise. */
const UNKNOWN = /^(TIMEOUT|UNBLOCKED|UNKNOWN|ERR internal)/;
const MAX_REDIRECTS = 5;

/**
 * A client of one node. It follows MOVED, since a redirected command was certainly not run, and repeats
 * nothing else.
 */
export class Client {
  readonly #addresses: readonly Address[];
  readonly #isReadOnly: boolean;
  #at: number;
  /** The last node that was tried without a redirect. */
  #turn: number;
  #connection: RespClient | null = null;
  /** Counts connections: what was watched on an earlier one is forgotten. */
  connections = 0;

  /** `first`: index of the address to begin with. */
  constructor(addresses: readonly Address[], first: number, isReadOnly = false) {
    this.#addresses = addresses;
    this.#turn = first % addresses.length;
    this.#at = this.#turn;
    this.#isReadOnly = isReadOnly;
  }

  /** The node that it is connected to, or tries next. */
  get node(): string {
    return this.#addresses[this.#at]?.name ?? '';
  }

  async call(...words: readonly string[]): Promise<Answer> {
    return this.#follow([words]);
  }

  /**
   * Several commands between MULTI and EXEC; `reply` is the list of replies. `watchedOn`: it must go over
   * this connection, by {@link connections}, or not at all.
   */
  async transaction(commands: readonly (readonly string[])[], watchedOn?: number): Promise<Answer> {
    return this.#follow([['MULTI'], ...commands, ['EXEC']], watchedOn);
  }

  /** Each command has an answer of its own. After MOVED the next pipeline goes to the named node. */
  async pipeline(sent: readonly (readonly string[])[]): Promise<Answer[]> {
    const replies = await this.#exchange(sent);
    const answers = Array.isArray(replies)
      ? replies.map((reply) =>
          isError(reply) ? ofError(reply.text, reply.text) : { kind: 'ok', reply },
        )
      : sent.map(() => replies);
    const failure = answers.find(({ kind }) => kind !== 'ok');
    if (failure === undefined) return answers;
    this.#leave(failure);
    const next = this.#redirected(failure.error);
    if (next >= 0) this.#at = next;
    return answers;
  }

  async #follow(sent: readonly (readonly string[])[], watchedOn?: number): Promise<Answer> {
    for (let redirects = 0; ; redirects++) {
      if (watchedOn !== undefined && (watchedOn !== this.connections || redirects > 0)) {
        return { kind: 'failed', error: 'the connection that watched is lost' };
      }
      const answer = await this.#once(sent);
      if (answer.kind === 'ok') return answer;
      const next = answer.kind === 'failed' ? this.#redirected(answer.error) : -1;
      if (next < 0 || redirects === MAX_REDIRECTS) {
        this.#leave(answer);
        return answer;
      }
      if (next !== this.#at) this.close();
      this.#at = next;
    }
  }

  /** The index of the address in a MOVED; -1: there is none, or it has another name here. */
  #redirected(error: string): number {
    const [, address, port] = /MOVED \d+ (\S+):(\d+)/.exec(error) ?? [];
    return this.#addresses.findIndex((one) => one.address === address && one.port === Number(port));
  }

  /**
   * After a lost connection, or a node that cannot serve it, another one is tried. Each client goes its own
   * way round: if all stayed where redirects lead, all would hang when the leader stands still.
   */
  #leave({ kind, error }: { readonly kind: string; readonly error: string }): void {
    const canStay = kind === 'failed' && /^(ERR|EXECABORT|WRONGTYPE|NOSCRIPT)/.test(error);
    if (canStay) return;
    this.close();
    const count = this.#addresses.length;
    this.#turn = (this.#turn + 1) % count;
    if (this.#turn === this.#at) this.#turn = (this.#turn + 1) % count;
    this.#at = this.#turn;
  }

  async #once(sent: readonly (readonly string[])[]): Promise<Answer> {
    const replies = await this.#exchange(sent);
    if (!Array.isArray(replies)) return replies;
    const last = replies.at(-1) ?? null;
    if (isError(last)) return ofError(firstError(replies) ?? last.text, last.text);
    // The rest of its transaction has happened.
    const inner = Array.isArray(last) ? last.find(isError) : undefined;
    if (inner !== undefined) return { kind: 'unknown', error: inner.text };
    return { kind: 'ok', reply: last };
  }

  /** Returns the replies, or why there are none. */
  async #exchange(sent: readonly (readonly string[])[]): Promise<Reply[] | Answer> {
    let connection: RespClient;
    try {
      connection = await this.#connect();
    } catch (error) {
      return { kind: 'failed', error: `no connection: ${text(error)}` };
    }
    try {
      return await within(PATIENCE, connection.pipeline(sent));
    } catch (error) {
      this.close();
      return { kind: 'unknown', error: text(error) };
    }
  }

  async #connect(): Promise<RespClient> {
    if (this.#connection !== null && !this.#connection.closed) return this.#connection;
    const to = this.#addresses[this.#at];
    if (to === undefined) throw new Error('no address');
    let isLate = false;
    const connecting = RespClient.connect(to.port, to.address).then((connection) => {
      if (isLate) connection.close();
      return connection;
    });
    connecting.catch(() => {});
    try {
      const connection = await within(CONNECT_PATIENCE, connecting);
      this.#connection = connection;
      this.connections++;
      if (this.#isReadOnly) await within(CONNECT_PATIENCE, connection.call('READONLY'));
      return connection;
    } catch (error) {
      isLate = true;
      this.close();
      throw error;
    }
  }

  /** As if its process were killed. */
  close(): void {
    this.#connection?.close();
    this.#connection = null;
  }
}

/** EXEC names no reason, and no address, when its commands were refused while they were queued. */
function firstError(replies: readonly Reply[]): string | undefined {
  const moved = replies.find((reply) => isError(reply) && reply.text.startsWith('MOVED'));
  return isError(moved) ? moved.text : replies.find(isError)?.text;
}

function ofError(error: string, last: string): Answer {
  return { kind: UNKNOWN.test(last) ? 'unknown' : 'failed', error };
}

function text(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

async function within<T>(milliseconds: number, promise: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error('no answer in time')), milliseconds);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
