import type { StreamEntries, StreamTrim } from './entries.ts';
import type { ConsumerGroup } from './group.ts';
import { compareIds, compareParts, MAX_ID, type StreamId } from './id.ts';
import { DEFAULT_STREAM_LIMITS, type StreamLimits, trimLimit } from './limits.ts';
import type { StreamNode } from './node.ts';
import type { Stream } from './stream.ts';

/**
 * What becomes of groups in which a deleted entry is pending: they keep it, they lose it, or it is
 * only deleted once every group has received and acknowledged it.
 */
export type References = 'keep' | 'delete' | 'acknowledged';

/** Deletes one entry. `referenced`: a group still needs it. */
export function deleteReferenced(
  stream: Stream,
  id: StreamId,
  references: References,
): 'deleted' | 'missing' | 'referenced' {
  // Groups may also hold ids of entries that are gone already.
  if (references === 'delete') for (const group of stream.groups) group.acknowledge(id);
  if (references === 'acknowledged' && !isAcknowledged(stream, id)) {
    return 'referenced';
  }
  return stream.delete(id) ? 'deleted' : 'missing';
}

function isAcknowledged({ groups }: Stream, id: StreamId): boolean {
  return groups.every((group) => compareIds(id, group.lastId) <= 0 && group.find(id) === undefined);
}

/** Removes entries from the front. Returns how many, and how many entries were looked at for it. */
export function trimReferenced(
  stream: Stream,
  trim: StreamTrim,
  references: References,
  limits: StreamLimits = DEFAULT_STREAM_LIMITS,
): { readonly removed: number; readonly visited: number } {
  if (references === 'keep' || stream.groups.length === 0) {
    return { removed: stream.trim(trim, limits), visited: 0 };
  }
  if (references === 'acknowledged') return trimAcknowledged(stream, trim, limits);
  const from = stream.entries.first;
  const removed = stream.trim(trim, limits);
  let visited = 0;
  if (removed > 0) {
    const to = stream.size === 0 ? MAX_ID : stream.entries.first;
    for (const group of stream.groups) visited += forgetRange(group, from, to);
  }
  return { removed, visited };
}

/** Makes a group forget the pending entries from `from` up to, but not including, `to`. */
function forgetRange(group: ConsumerGroup, from: StreamId, to: StreamId): number {
  const ids: StreamId[] = [];
  group.forEachPending((id) => {
    if (compareIds(id, to) >= 0) return false;
    ids.push(id);
    return true;
  }, from);
  for (const id of ids) group.acknowledge(id);
  return ids.length;
}

/** Of the entries that the trim would remove, those that a group still needs stay. */
function trimAcknowledged(
  stream: Stream,
  trim: StreamTrim,
  limits: StreamLimits,
): { readonly removed: number; readonly visited: number } {
  const ids = trimmedIds(stream.entries, trim, limits);
  let removed = 0;
  for (const [i, id] of ids.entries()) {
    if (!isAcknowledged(stream, id)) continue;
    // Behind an entry that stays, this leaves a gap, as the deletion of a single entry does.
    if (removed === i) stream.entries.delete(id);
    else stream.delete(id);
    removed++;
  }
  return { removed, visited: ids.length };
}

/** The entries that {@link StreamEntries.trim} would remove. */
function trimmedIds(
  entries: StreamEntries,
  { bound, approximate, limit: given }: StreamTrim,
  limits: StreamLimits,
): StreamId[] {
  const limit = given === 'default' ? trimLimit(limits) : given;
  const ids: StreamId[] = [];
  let node: StreamNode | undefined;
  const isWhole = ({ live }: StreamNode, isBefore: boolean): boolean =>
    (limit === 0 || ids.length + live <= limit) &&
    (bound.kind === 'max-length'
      ? entries.length - ids.length - live >= bound.maxLength
      : isBefore);
  entries.walk((entry) => {
    if (!approximate) {
      const stays =
        bound.kind === 'max-length'
          ? entries.length - ids.length <= bound.maxLength
          : compareParts(entry.ms, entry.seq, bound.minId.ms, bound.minId.seq) >= 0;
      if (stays) return false;
    } else if (entry.node !== node) {
      node = entry.node;
      if (!isWhole(node, bound.kind === 'min-id' && node.endsBefore(bound.minId))) return false;
    }
    ids.push(entry.id);
    return true;
  });
  return ids;
}
