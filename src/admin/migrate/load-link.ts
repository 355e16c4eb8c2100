import { addressText } from '../../base/address.ts';
import type { Words } from '../../client/connection.ts';
import { ConnectionError, isTransientInLoad } from '../../client/errors.ts';
import { GroupClient } from '../../client/group-client.ts';
import { GROUP_DIGITS } from '../../commands/cluster/layout.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import type { Address } from '../../world/world.ts';
import { ANSWER_MS, refusal, setupOf, textOf } from '../connection.ts';
import type { Login } from '../login.ts';
import { AdminError } from '../tools.ts';
import type { NodePlace } from './layout.ts';

/** Steps that are sent before the first of them is answered. */
const MAX_UNANSWERED = 16;
const RETRY_MS = 200;
/** The timeout is how long a group may make no progress: it may elect a leader, or collect garbage. */
const STEP = { timeout: 60_000, answerTimeout: ANSWER_MS, isIdempotent: true };
const OTHER_SERVER = new ConnectionError('it is not the node that announces this address', false);

/** Sends the steps of a load to one group, in order. A step may be repeated. */
export class LoadLink {
  readonly #login: Login;
  readonly #nodes: readonly NodePlace[];
  readonly #client: GroupClient;
  readonly #unanswered: Promise<Reply>[] = [];
  /** The id of the group that was first found at the address that the user has given. */
  #group: string | undefined;

  constructor(login: Login, nodes: readonly NodePlace[]) {
    this.#login = login;
    this.#nodes = nodes;
    this.#client = new GroupClient({
      world: login.world,
      connection: () => setupOf(login),
      addresses: () => nodes.map(({ address }) => address),
      identity: () => ({
        question: ['CLUSTER', 'MYID'],
        judge: (name, at) => this.#judge(name, at),
      }),
      retries: (error) => isTransientInLoad(error) || error.text.startsWith('OOM'),
      retryDelay: RETRY_MS,
    });
  }

  /** Resolves once there is room for another step. */
  async send(words: Words): Promise<void> {
    const all = ['RAFT.LOAD', ...words];
    this.#unanswered.push(new Promise((resolve) => this.#client.call(all, STEP, resolve)));
    while (this.#unanswered.length >= MAX_UNANSWERED) await this.#settle();
  }

  /** Resolves to the reply, after those to all earlier steps. */
  async ask(words: Words): Promise<Reply> {
    await this.send(words);
    let reply: Reply = null;
    while (this.#unanswered.length > 0) reply = await this.#settle();
    return reply;
  }

  /** Gives up the steps that are unanswered. A later step connects again. */
  close(): void {
    this.#client.close();
    this.#unanswered.length = 0;
  }

  /** The reply to the oldest step. Rejects if it is refused for good. */
  async #settle(): Promise<Reply> {
    const reply = (await this.#unanswered.shift()) ?? null;
    if (!isError(reply)) return reply;
    if (reply.text.startsWith('TIMEOUT ')) throw new AdminError(this.#client.failure);
    throw refusal(this.#login, addressText(this.#client.address), reply);
  }

  /**
   * Through a tunnel or NAT, an announced address may lead to another server, which must be left alone.
   * The user's address may lead to any member, but a load must not go on in another cluster.
   */
  #judge(name: Reply, at: Address): ErrorReply | null {
    if (name instanceof ConnectionError) return name;
    const node = this.#nodes.find(({ address }) => addressText(address) === addressText(at));
    if (node?.id !== null) {
      if (isError(name) && name.text.startsWith('NOPERM')) return name;
      return textOf(name) === node?.id ? null : OTHER_SERVER;
    }
    const group = isError(name) ? undefined : textOf(name).slice(0, GROUP_DIGITS);
    this.#group ??= group;
    if (group === this.#group) return null;
    const text = `it no longer leads to group ${this.#group}: check the address, and import again`;
    return new ConnectionError(text, false);
  }
}
