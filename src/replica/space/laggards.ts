import type { NodeId } from '../../base/ids.ts';
import type { Raft } from '../../raft/raft.ts';
import type { SnapshotSenders } from '../snapshot/transfer/senders.ts';

/** For each member in reach that is not `skipped`, the entry after which it needs its leader's log. */
export function logPositions(
  raft: Raft,
  senders: Pick<SnapshotSenders, 'progressOf'>,
  skipped: readonly NodeId[],
): number[] {
  return [...raft.progress()].flatMap(({ id, state, connected, match, previous }) => {
    if (state === 'snapshot') return senders.progressOf(id)?.index ?? [];
    if (!connected || skipped.includes(id)) return [];
    return state === 'probe' ? previous : match;
  });
}
