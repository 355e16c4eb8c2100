/** What a start makes of damaged files. It changes none of them. */

import { type Base, type HardState, laterHardState, type Salvage } from '../../../raftlog/index.ts';
import { assert } from '../../base/assert.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { asLogIndex, asTerm } from '../../base/ids.ts';
import type { Member } from '../../raft/configuration.ts';
import { UNKNOWN_INDEX } from '../../raft/floor.ts';
import type { Position } from '../../raft/setup.ts';
import { ENTRY_CONFIGURATION } from '../entry.ts';
import { readConfiguration } from '../received.ts';
import type { SnapshotMeta } from '../snapshot/store/meta.ts';
import { isBehind, isExact, isSameNode, MARK_LEVEL, type Mark, type MarkIdentity } from './mark.ts';
import { furthest } from './plan.ts';

export interface Remains {
  readonly salvage: Salvage;
  readonly mark: Mark | null;
  /** Null: there is none that can be used. */
  readonly snapshot: SnapshotMeta | null;
  /** The log opens, but does not go back to a snapshot. */
  readonly isLogSound: boolean;
  /** An earlier start has begun this repair. */
  readonly isResumed: boolean;
  readonly bootId: number;
}

/** The empty log that takes the place of the damaged one. */
export interface Restart extends MarkIdentity {
  readonly base: Base;
  readonly hardState: HardState;
  readonly contentVersion: number;
  readonly floor: Position;
}

const REJOIN =
  'Remove it from its cluster (RAFT.NODE REMOVE), move its files away and join it again';
const RESTORE =
  'Restore a backup, or accept the loss with balsa-admin recover. No file was changed';

/** How the node goes on, or why it cannot and what its operator can do. */
export function assess(remains: Remains): Restart | string {
  const { salvage, snapshot, isLogSound, isResumed } = remains;
  const { header } = salvage;
  const isOwn = remains.mark !== null && (header === null || isSameNode(header, remains.mark));
  const mark = isOwn ? remains.mark : null;
  const identity = mark ?? header;
  const members = salvagedMembers(salvage) ?? snapshot?.configuration.configuration.members ?? [];
  const hasPeers = isResumed || mark?.hasPeers === true || members.length > 1;
  const hasEnd =
    isLogSound || salvage.damage === 'inside' || (isResumed && salvage.damage === 'none');
  if (identity === null || !(hasEnd || (mark !== null && isCurrent(mark, salvage))))
    return `This node cannot tell what it has acknowledged. ${hasPeers ? REJOIN : RESTORE}`;
  const { clusterId, nodeId, secret } = identity;
  if (snapshot !== null && snapshot.clusterId !== clusterId)
    return `The snapshot is of another cluster. ${REJOIN}`;
  const hardState = laterHardState(salvage.hardState, identity.hardState);
  const { index, term, chain } = snapshot ?? { index: 0, term: 0, chain: 0 };
  const base = { index, term, chain };
  const own = { ...remains, mark };
  const floor = hasPeers ? floorOf(own, hardState) : loneFloorOf(own, base);
  if (floor === null && isLogSound) return 'No other node has a copy. Restore a backup';
  if (floor === null) return `No other node has a copy. ${RESTORE}`;
  assert(hasPeers || floor.index >= salvage.end.lastIndex, 'a lone node gives up no entry');
  assert(hardState.term >= identity.hardState.term, 'a repair forgets no term');
  const levels = [mark?.contentVersion, header?.contentVersion, snapshot?.keyspace.level];
  const contentVersion = Math.max(...levels.map((level) => level ?? FIRST_LEVEL));
  return { clusterId, nodeId, secret, base, hardState, contentVersion, floor };
}

/** After a downgrade, an older release may have voted and stored entries that are now lost. */
function isCurrent(mark: Mark, { traced }: Salvage): boolean {
  return mark.contentVersion >= MARK_LEVEL || !mark.isClosed || traced.lastIndex === mark.index;
}

/** Where the log ended, or later. */
function floorOf({ salvage, mark, bootId, isLogSound }: Remains, { term }: HardState): Position {
  const isMarkExact = mark !== null && isExact(mark, bootId);
  const end = isMarkExact ? salvage.end : { ...salvage.end, ...salvage.traced };
  if (mark === null || isLogSound || !isBehind(end, mark, bootId))
    return position(end.lastIndex, end.lastTerm);
  return isMarkExact ? position(mark.index, mark.term) : position(UNKNOWN_INDEX, term);
}

/** The end of what a lone node has left; null if it is known to have had more. Nobody can tell it better. */
function loneFloorOf({ salvage, mark, bootId }: Remains, base: Base): Position | null {
  const { end, claimedIndex, traced, runs } = salvage;
  const marked = mark !== null && isBehind(end, mark, bootId) ? mark.index : 0;
  const index = Math.max(end.lastIndex, claimedIndex, marked);
  const isOpenEnded = mark !== null && marked > traced.lastIndex && !isExact(mark, bootId);
  if (isOpenEnded) return null;
  const termAt = (at: number): number | undefined => (at === base.index ? base.term : undefined);
  const own = { base: base.index, last: base.index, termAt };
  const reached = furthest(own, runs) ?? base;
  return reached.index < index ? null : position(reached.index, reached.term);
}

/** By the newest configuration that can be read; null: there is none. */
export function salvagedMembers(salvage: Salvage): readonly Member[] | null {
  const record = salvage.newest(ENTRY_CONFIGURATION);
  const entry = record === null ? null : readConfiguration(0, record, 0, record.length);
  return entry?.configuration.members ?? null;
}

function position(index: number, term: number): Position {
  return { index: asLogIndex(index), term: asTerm(term) };
}
