/** What a sharded group's feed says besides its writes: see `features/replication/cluster/SPEC.md`. */
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import type { Rule } from '../../slots/placement.ts';
import type { SlotRange } from '../../slots/ranges.ts';

/** The keys of one group: its slots, and the rules that say which slot a key has. */
export interface Scope {
  readonly slots: readonly SlotRange[];
  readonly rules: readonly Rule[];
}

/** The texts of libraries, indexes and aliases, by their keys in the system keyspace. */
export type Definitions = readonly (readonly [key: string, text: string])[];

export interface MoveMark {
  readonly kind: 'release' | 'take' | 'return';
  /** The batch's first slot, and the epoch at which it was released. */
  readonly id: string;
  /** Those that the group serves afterwards. */
  readonly slots: readonly SlotRange[];
  /** Only in a `release`. */
  readonly target?: string | undefined;
  /** So many of its first keys may expire on the way. Undefined: others may change too. */
  readonly expiring?: number | undefined;
  /** The batch is too large for the feed, which has only those keys. */
  readonly isAbridged?: boolean;
  /** Only if the batch has slot 0. */
  readonly definitions?: Definitions | undefined;
}

export type Mark =
  | { readonly kind: 'lock'; readonly id: string }
  | { readonly kind: 'decide'; readonly id: string; readonly writers: readonly string[] }
  | { readonly kind: 'commit'; readonly id: string; readonly home: string }
  | MoveMark
  | ({ readonly kind: 'scope' } & Scope)
  | { readonly kind: 'rules' }
  | { readonly kind: 'slots'; readonly slots: readonly SlotRange[] };

const OPENING_BRACE = 123;

/** Whether the entry that is being applied writes marks. */
function isMarked({ recorder, level, slots }: Keyspace): boolean {
  return recorder !== null && slots !== null && level >= FOURTH_LEVEL;
}

export function sendMark(keyspace: Keyspace, mark: Mark): void {
  if (!isMarked(keyspace) || keyspace.feed === null) return;
  keyspace.recorder?.ping(JSON.stringify(mark));
  if (mark.kind !== 'scope') keyspace.feed.markedAt = keyspace.index;
}

/** Sends the mark and the effects of `work` apart from the rest of the entry, so that they can be moved. */
export function sendApart<T>(keyspace: Keyspace, mark: Mark, work: () => T): T {
  if (!isMarked(keyspace)) return work();
  keyspace.recorder?.endBlock();
  sendMark(keyspace, mark);
  const result = work();
  keyspace.recorder?.endBlock();
  return result;
}

/** The JSON of the mark that a command of a feed carries, or null. */
export function markTextIn(args: Args): string | null {
  const isMark = args.count === 2 && args.buffer[args.start(1)] === OPENING_BRACE;
  return isMark && args.is(0, 'PING') ? args.string(1) : null;
}
