import { addressText, parseAddress } from '../../base/address.ts';
import { USERS_LOADING_TEXT } from '../../commands/connection/auth.ts';
import { IS_GATEWAY_TEXT } from '../../commands/raft/gateway.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { Client, lacksUsers, Starting, sleep, Unreachable } from '../connection.ts';
import { type Login, nodeLoginOf } from '../login.ts';
import type { Options } from '../options.ts';
import { AdminError, type AdminTools, UsageError } from '../tools.ts';

/** For a connection or a question, and for a command that may wait for an election. */
const ASK_MS = 5000;
export const ACT_MS = 30_000;
/** For how long {@link Nodes.until} waits, and between two looks. */
const WAIT_MS = 60_000;
const LOOK_MS = 100;

/** Connections to the nodes of a cluster, by `host:port`. A broken one is opened again on its next use. */
export class Nodes {
  readonly tools: AdminTools;
  readonly login: Login;
  readonly #clients: Map<string, Promise<Client>> = new Map();
  /** By address, the id of the first cluster that was found there. */
  readonly #clusters: Map<string, string> = new Map();

  constructor(tools: AdminTools, options: Options) {
    this.tools = tools;
    this.login = nodeLoginOf(tools, options);
  }

  get now(): number {
    return this.tools.world.clock.monotonic();
  }

  /** Error replies are values, except those about the login, and a gateway's refusal. */
  async call(address: string, words: readonly string[], limitMs: number = ASK_MS): Promise<Reply> {
    const kept = this.#clients.get(address);
    const opening = kept ?? this.#open(address);
    this.#clients.set(address, opening);
    try {
      const client = await opening;
      const reply = await client.requireClusterShown(await client.call(words, limitMs));
      // A server that joins a group logs its clients out, because it takes that group's users.
      if (kept !== undefined && isError(reply) && reply.text.startsWith('NOAUTH')) {
        this.#forget(address, opening);
        client.close();
        return this.call(address, words, limitMs);
      }
      if (isError(reply) && reply.text.startsWith(USERS_LOADING_TEXT)) throw lacksUsers(address);
      if (!client.isOpen) this.#forget(address, opening);
      const isLogin = isError(reply) && /^(NOAUTH|NOPERM|DENIED)/.test(reply.text);
      const isGateway = isError(reply) && reply.text.startsWith(IS_GATEWAY_TEXT);
      return isLogin || isGateway ? client.believe(reply) : reply;
    } catch (error) {
      if (!(error instanceof Unreachable)) throw error;
      this.#forget(address, opening);
      if (error instanceof Starting) throw error;
      throw new Unreachable(`cannot reach ${address}: ${error.reason}`);
    }
  }

  #forget(address: string, opening: Promise<Client>): void {
    if (this.#clients.get(address) === opening) this.#clients.delete(address);
  }

  /** Throws if another cluster has taken over the address since this command first saw one there. */
  recognize(address: string, clusterId: string): void {
    const first = this.#clusters.get(address) ?? clusterId;
    this.#clusters.set(address, first);
    if (first === clusterId) return;
    throw new Unreachable(
      `${address} was in cluster ${first}, and is now in ${clusterId}: check the address, and repeat the command`,
    );
  }

  /** This command has emptied the server at this address, which may now join another group. */
  release(address: string): void {
    this.#clusters.delete(address);
  }

  /** Rejects on an error reply. */
  async must(address: string, words: readonly string[], limitMs: number = ACT_MS): Promise<Reply> {
    const reply = await this.call(address, words, limitMs);
    if (isError(reply))
      throw new AdminError(`${address} refused ${words.join(' ')}: ${reply.text}`);
    return reply;
  }

  async #open(address: string): Promise<Client> {
    const endpoint = parseAddress(address);
    if (endpoint === null) throw new AdminError(`'${address}' is no address`);
    return Client.open(this.login, endpoint, ASK_MS);
  }

  /** Repeats `ask` for as long as its server is starting. */
  async started<T>(ask: () => Promise<T>): Promise<T> {
    for (let warnAt = this.now + ACT_MS; ; await this.pause()) {
      try {
        return await ask();
      } catch (error) {
        if (!(error instanceof Starting)) throw error;
        this.tools.progress(error.message);
        if (this.now < warnAt) continue;
        warnAt = Number.POSITIVE_INFINITY;
        this.tools.error(`balsa-admin: WARNING: still waiting, because ${error.message}`);
      }
    }
  }

  /** Repeats `look` until it has a result. A node that cannot be reached counts as no result yet. */
  async until<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
    const end = this.now + WAIT_MS;
    for (;;) {
      let why = '';
      try {
        const found = await look();
        if (found !== undefined) return found;
      } catch (error) {
        if (!(error instanceof Unreachable)) throw error;
        why = `: ${error.message}`;
      }
      if (this.now >= end)
        throw new AdminError(`gave up waiting for ${what} after ${WAIT_MS / 1000} seconds${why}`);
      await this.pause();
    }
  }

  pause(milliseconds: number = LOOK_MS): Promise<void> {
    return sleep(this.tools.world, milliseconds);
  }

  close(): void {
    for (const opening of this.#clients.values()) {
      opening.then(
        (client) => client.close(),
        () => {},
      );
    }
    this.#clients.clear();
  }
}

/** Addresses from the command line, each in its usual form. */
export function readAddresses(words: readonly string[]): string[] {
  if (words.length === 0) throw new UsageError('missing HOST:PORT');
  return words.map((word) => {
    const address = parseAddress(word);
    if (address === null) throw new UsageError(`expected HOST:PORT, not '${word}'`);
    return addressText(address);
  });
}
