import { splitAddress } from '../../base/address.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import type { SlotRange } from '../../slots/ranges.ts';
import type { GroupNode } from '../../slots/state.ts';
import { wrongArity } from '../errors.ts';

/** RedisRaft's codes for the types of slot ranges. */
export const STABLE = 1;
export const IMPORTING = 2;
export const MIGRATING = 3;

const GROUP_CHARS = 32;
const MAX_NODES = 256;
const TOO_FEW = wrongArity('raft.shardgroup');

export interface TypedRange extends SlotRange {
  readonly type: number;
  /** Names the migration; both of its sides must have the same. */
  readonly key: string;
}

/** A group as RAFT.SHARDGROUP describes it. */
export interface ShardGroup {
  readonly id: string;
  readonly ranges: readonly TypedRange[];
  readonly nodes: readonly GroupNode[];
}

/** A 64-bit integer that is not negative. */
export function isCount(word: string): boolean {
  return /^(0|[1-9]\d{0,18})$/.test(word);
}

/** Reads groups one after the other. */
export class ShardGroupReader {
  readonly #words: readonly string[];
  /** The number that errors give to the first word. */
  readonly #base: number;
  #at = 0;

  constructor(words: readonly string[], base: number) {
    this.#words = words;
    this.#base = base;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#words.length;
  }

  next(): ShardGroup | ErrorReply {
    const [id = '', rangeCount = '', nodeCount] = this.#take(3);
    if (nodeCount === undefined) return TOO_FEW;
    if (id.length !== GROUP_CHARS) return this.#error('shard group id must be 32 characters', 3);
    if (!isCount(rangeCount)) return this.#error('failed to parse number of slots', 2);
    if (!isCount(nodeCount)) return this.#error('failed to parse number of nodes', 1);
    if (4 * Number(rangeCount) + 2 * Number(nodeCount) > this.#words.length - this.#at)
      return TOO_FEW;
    if (Number(nodeCount) > MAX_NODES) return this.#error('failed to parse number of nodes', 1);
    const ranges = this.#list(rangeCount, () => this.#range());
    if (isError(ranges)) return ranges;
    const nodes = this.#list(nodeCount, () => this.#node());
    return isError(nodes) ? nodes : { id, ranges, nodes };
  }

  #take(count: number): string[] {
    this.#at += count;
    return this.#words.slice(this.#at - count, this.#at);
  }

  #error(text: string, wordsAgo: number): ErrorReply {
    return new ErrorReply(`ERR ${text} (argv[${this.#base + this.#at - wordsAgo}])`);
  }

  #list<T>(count: string, read: () => T | ErrorReply): T[] | ErrorReply {
    const items: T[] = [];
    while (items.length < Number(count)) {
      const item = read();
      if (isError(item)) return item;
      items.push(item);
    }
    return items;
  }

  #range(): TypedRange | ErrorReply {
    const words = this.#take(4);
    const [first = 0, last = 0, type = 0] = words.map(Number);
    if (
      words.every(isCount) &&
      first <= last &&
      last < SLOTS &&
      type >= STABLE &&
      type <= MIGRATING
    )
      return { first, last, type, key: words[3] ?? '0' };
    const end = this.#base + this.#at - 1;
    return new ErrorReply(`ERR failed to parse slot range (argv[${end - 3}]:argv[${end}])`);
  }

  #node(): GroupNode | ErrorReply {
    const [name = '', text = ''] = this.#take(2);
    if (!/^\S{40}$/.test(name)) return this.#error('node id must be 40 characters', 2);
    const address = splitAddress(text);
    return address !== undefined && /^\S+$/.test(address.host)
      ? { name, ...address }
      : this.#error('failed to parse node address', 1);
  }
}

/** The words after RAFT.SHARDGROUP REPLACE. */
export function parseShardGroups([count = '', ...words]: readonly string[]):
  | ShardGroup[]
  | ErrorReply {
  if (!isCount(count) || Number(count) >= SLOTS)
    return new ErrorReply('ERR invalid shard group message(1)');
  const reader = new ShardGroupReader(words, 1);
  const groups: ShardGroup[] = [];
  while (groups.length < Number(count)) {
    const group = reader.next();
    if (isError(group)) return group;
    groups.push(group);
  }
  return reader.isAtEnd
    ? groups
    : new ErrorReply('ERR invalid shard group message (extra arguments)');
}
