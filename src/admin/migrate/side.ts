import { addressText } from '../../base/address.ts';
import type { Routing } from '../../redis-files/pieces.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { slotOfKey } from '../../slots/key-slot.ts';
import type { Address } from '../../world/world.ts';
import { type Client, fieldsOf, listOf, textOf, Unreachable } from '../connection.ts';
import type { Login } from '../login.ts';
import { AdminError } from '../tools.ts';
import { Indexes } from './index-comparison.ts';
import { connectTo, type NodePlace, readLayout } from './layout.ts';

const SCAN_KEYS = 500;

/** One of the two datasets of a comparison: balsa, Redis or Valkey, sharded or not. */
export class Side {
  readonly name: string;
  readonly #connections: Client[] = [];
  readonly #routing: Routing;
  /** It knows PEXPIRETIME, and HPEXPIRETIME. */
  tellsDeadlines = false;
  tellsFieldDeadlines = false;
  /** False: it does not have the selected database, which counts as empty. */
  #hasDatabase = true;
  #selected = 0;
  #lastTurn: Promise<unknown> = Promise.resolve();

  private constructor(name: string, routing: Routing) {
    this.name = name;
    this.#routing = routing;
  }

  static async open(login: Login, address: Address): Promise<Side> {
    const { groups, routing, unlisted } = await readLayout(login, address, false);
    if (unlisted !== undefined)
      throw new AdminError(
        `cannot compare the keys of group ${unlisted}, for which ${addressText(address)} has no address. ` +
          'Link the groups with CLUSTER MEET',
      );
    const side = new Side(addressText(address), routing);
    try {
      for (const nodes of groups) side.#connections.push(await connectToLeader(login, nodes));
      side.tellsDeadlines = await side.#knows('PEXPIRETIME');
      side.tellsFieldDeadlines = await side.#knows('HPEXPIRETIME');
      return side;
    } catch (error) {
      side.close();
      throw error;
    }
  }

  /** Those that have keys. */
  async databases(): Promise<number[]> {
    const texts = await Promise.all(this.#connections.map((one) => one.ask(['INFO', 'keyspace'])));
    const lines = texts.flatMap((text) => [...textOf(text).matchAll(/^db(\d+):/gm)]);
    return lines.map(([, index]) => Number(index));
  }

  async select(db: number): Promise<void> {
    if (db === this.#selected) return;
    this.#selected = db;
    const replies = await Promise.all(
      this.#connections.map((one) => one.call(['SELECT', `${db}`])),
    );
    this.#hasDatabase = !replies.some((reply) => isError(reply) && reply.text.startsWith('ERR'));
    if (this.#hasDatabase) for (const reply of replies) this.#connections[0]?.believe(reply);
  }

  /** The keys of the selected database, in batches. */
  async *keys(): AsyncGenerator<readonly string[]> {
    for (const connection of this.#hasDatabase ? this.#connections : []) {
      let cursor = '0';
      do {
        const [next, keys] = listOf(
          await connection.ask(['SCAN', cursor, 'COUNT', `${SCAN_KEYS}`]),
        );
        cursor = textOf(next);
        yield listOf(keys).map(textOf);
      } while (cursor !== '0');
    }
  }

  async typeOf(key: string): Promise<string> {
    if (!this.#hasDatabase || this.#holder(key) === undefined) return 'none';
    return textOf(await this.ask(key, ['TYPE', key]));
  }

  /** Asks the holder of a key. If the key has just changed its type or is gone, the reply is null. */
  async ask(key: string, words: readonly string[]): Promise<Reply> {
    const connection = this.#holder(key);
    if (connection === undefined) throw new AdminError(`${this.name} serves no slots`);
    const reply = await connection.callSoon(words);
    const hasChanged =
      isError(reply) &&
      /^(WRONGTYPE|NOGROUP|NONEXISTENT|ERR no such key|ERR not found)/.test(reply.text);
    return hasChanged ? null : connection.believe(reply);
  }

  /** Runs `work` once all that was given earlier is done. After a failure, the rest fail with it. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#lastTurn.then(work);
    this.#lastTurn = turn;
    return turn;
  }

  /** The code of its function libraries, by name. */
  async libraries(): Promise<ReadonlyMap<string, string>> {
    const [first] = this.#connections;
    const reply = (await first?.call(['FUNCTION', 'LIST', 'WITHCODE'])) ?? null;
    if (isError(reply) && !reply.text.startsWith('ERR unknown command')) first?.believe(reply);
    const libraries = listOf(reply).map(fieldsOf);
    return new Map(
      libraries.map((one) => [textOf(one.get('library_name')), textOf(one.get('library_code'))]),
    );
  }

  indexes(): Promise<Indexes> {
    return new Indexes(this.name, this.#connections[0]).read();
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  #holder(key: string): Client | undefined {
    const { holders, rules } = this.#routing;
    if (holders === null) return this.#connections[0];
    return this.#connections[holders[rules?.slotOf(this.#selected, key) ?? slotOfKey(key)] ?? -1];
  }

  /** A server that knows the command misses its arguments. */
  async #knows(command: string): Promise<boolean> {
    const reply = await this.#connections[0]?.call([command]);
    return !(isError(reply) && reply.text.startsWith('ERR unknown command'));
  }
}

/** The first node that a group lists, or else the one that the user has named. */
async function connectToLeader(login: Login, nodes: readonly NodePlace[]): Promise<Client> {
  const given = nodes.find(({ id }) => id === null);
  const leader = nodes.find(({ id }) => id !== null) ?? (given as NodePlace);
  try {
    return await connectTo(login, leader);
  } catch (error) {
    if (!(error instanceof Unreachable) || given === undefined || given === leader) throw error;
    return connectTo(login, given);
  }
}
