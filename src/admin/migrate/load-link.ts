import { isTransientInLoad } from '../../client/errors.ts';
import { GROUP_DIGITS } from '../../commands/cluster/layout.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { AdminError } from '../tools.ts';
import {
  type Connection,
  type Login,
  sleep,
  textOf,
  Unreachable,
  type Words,
} from './connection.ts';
import { connectTo, type NodePlace } from './layout.ts';

/** Steps that are sent before the first of them is answered. */
const MAX_UNANSWERED = 16;
const RETRY_MS = 200;
/** How long a group may make no progress: it may elect a leader, or collect garbage. */
const PATIENCE_MS = 60_000;

interface Step {
  readonly words: Words;
  /** Null: not sent on the present connection. */
  reply: Promise<Reply> | null;
}

/**
 * Sends the steps of a load to one group, in order. A step may be repeated, so after any failure all that
 * are unanswered go again, to the next node.
 */
export class LoadLink {
  readonly #login: Login;
  readonly #nodes: readonly NodePlace[];
  readonly #steps: Step[] = [];
  #connection: Connection | null = null;
  #next = 0;
  /** The id of the group that was first found at the address that the user has given. */
  #group: string | undefined;

  constructor(login: Login, nodes: readonly NodePlace[]) {
    this.#login = login;
    this.#nodes = nodes;
  }

  /** Resolves once there is room for another step. */
  async send(words: Words): Promise<void> {
    const all = ['RAFT.LOAD', ...words];
    this.#steps.push({ words: all, reply: this.#connection?.call(all) ?? null });
    while (this.#steps.length >= MAX_UNANSWERED) await this.#settle();
  }

  /** Resolves to the reply, after those to all earlier steps. */
  async ask(words: Words): Promise<Reply> {
    await this.send(words);
    let reply: Reply = null;
    while (this.#steps.length > 0) reply = await this.#settle();
    return reply;
  }

  /** Gives up the steps that are unanswered. */
  reset(): void {
    this.close();
    this.#steps.length = 0;
  }

  close(): void {
    this.#connection?.close();
    this.#connection = null;
  }

  /** The reply to the oldest step. Rejects if it is refused for good. */
  async #settle(): Promise<Reply> {
    const { world } = this.#login;
    const until = world.clock.monotonic() + PATIENCE_MS;
    for (;;) {
      let problem: string;
      try {
        const connection = this.#connection ?? (await this.#connect());
        const reply = (await this.#steps[0]?.reply) ?? null;
        if (!isError(reply) || !(isTransientInLoad(reply) || reply.text.startsWith('OOM'))) {
          this.#steps.shift();
          return connection.believe(reply);
        }
        problem = `${connection.name}: ${reply.text}`;
      } catch (error) {
        if (!(error instanceof Unreachable)) throw error;
        problem = error.message;
      }
      this.close();
      if (world.clock.monotonic() >= until) throw new AdminError(problem);
      await sleep(world, RETRY_MS);
    }
  }

  async #connect(): Promise<Connection> {
    const node = this.#nodes[this.#next++ % this.#nodes.length] as NodePlace;
    const connection = await connectTo(this.#login, node);
    this.#connection = connection;
    if (node.id === null) await this.#requireSameGroup(connection);
    for (const step of this.#steps) step.reply = connection.call(step.words);
    return connection;
  }

  /** That address may lead to any member, but a load must not go on in another cluster. */
  async #requireSameGroup(connection: Connection): Promise<void> {
    const name = await connection.call(['CLUSTER', 'MYID']);
    const group = isError(name) ? undefined : textOf(name).slice(0, GROUP_DIGITS);
    this.#group ??= group;
    if (group === this.#group) return;
    throw new Unreachable(
      `${connection.name} no longer leads to group ${this.#group}: check the address, and import again`,
    );
  }
}
