import type { Budget } from '../../budget/budget.ts';
import { BloomFilter } from '../../keyspace/bloom/filter.ts';
import { ItemHashes } from '../../keyspace/bloom/item-hashes.ts';
import type { Args } from '../../resp/args.ts';
import { BooleanReply, ErrorReply, isError } from '../../resp/reply.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { readAs } from '../lookup.ts';

type Shared = Pick<DataCommand, 'flags' | 'group' | 'since'> &
  Required<Pick<DataCommand, 'keys' | 'level'>>;

/** What the commands that read a filter have in common, and those that change one. */
export const READS: Shared = {
  level: 3,
  group: 'bf',
  since: '8.0.0',
  flags: ['readonly', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RO', effects: ['access'] }],
};
export const WRITES: Shared = {
  ...READS,
  flags: ['write', 'denyoom'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['insert'] }],
};

export const NOT_FOUND: ErrorReply = new ErrorReply('ERR not found');
export const FILTER_FULL: ErrorReply = new ErrorReply('ERR non scaling filter is full');
export const YES: BooleanReply = new BooleanReply(true);
export const NO: BooleanReply = new BooleanReply(false);

/** Finding a bit, which is rarely in the processor's cache. */
const PROBE_STEPS = 40;

export interface Items {
  readonly key: string;
  readonly hashes: ItemHashes;
  /** Of the command. */
  readonly bytes: number;
}

/** The key, and the items from argument `first` on. */
export function readItems(args: Args, first = 2): Items {
  const hashes = new ItemHashes(args.count - first);
  for (let i = first; i < args.count; i++)
    hashes.set(i - first, args.buffer, args.start(i), args.end(i));
  return { key: args.string(1), hashes, bytes: args.totalSize() };
}

/** Charges for hashing the items, and for visiting so many bits of each. */
export function spendItems(budget: Budget, { hashes, bytes }: Items, probes: number): void {
  budget.text(bytes);
  budget.answer(hashes.count);
  budget.spendSteps(hashes.count * probes * PROBE_STEPS);
}

/** The filter at a key that must exist. */
export function readFilter(context: RunContext, key: string): BloomFilter | ErrorReply {
  const filter = readAs(context, key, BloomFilter) ?? NOT_FOUND;
  if (!isError(filter)) context.budget.find(filter.size);
  return filter;
}
