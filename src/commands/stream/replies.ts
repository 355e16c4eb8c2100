import type { Budget } from '../../budget/budget.ts';
import type { StreamCursor } from '../../keyspace/stream/cursor.ts';
import { formatId, type StreamId } from '../../keyspace/stream/id.ts';
import { MapReply, NULL_ARRAY, type Reply } from '../../resp/reply.ts';

export function idReply(id: StreamId): string {
  return formatId(id.ms, id.seq);
}

/** Bytes of an entry in a reply, and of each name and value besides its text. */
const ENTRY_BYTES = 150;
const PART_BYTES = 32;
const STEPS_OF_AN_ENTRY = 500;
const STEPS_OF_A_PART = 50;

/** Charges for an entry that becomes part of a reply. */
export function spendEntry(budget: Budget, entry: StreamCursor): void {
  const { parts } = entry;
  const length = entry.end - entry.at;
  budget.spendSteps(STEPS_OF_AN_ENTRY + parts * STEPS_OF_A_PART + length);
  budget.spendBytes(ENTRY_BYTES + parts * PART_BYTES + length);
}

/** The same as {@link entryReply}, charged to `budget`: for commands that change nothing. */
export function chargedEntry(budget: Budget, entry: StreamCursor): Reply {
  spendEntry(budget, entry);
  return entryReply(entry);
}

/** An entry as clients see it: its id, then names and values in turn. */
export function entryReply(entry: StreamCursor): Reply[] {
  return [formatId(entry.ms, entry.seq), entry.fields()];
}

/** The reply of XREAD and XREADGROUP: the entries of each stream that has some, or null. */
export function streamsReply(pairs: readonly (readonly [string, Reply])[]): Reply {
  return pairs.length === 0 ? NULL_ARRAY : new MapReply(pairs, true);
}
