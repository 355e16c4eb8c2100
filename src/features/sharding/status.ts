import type { LocalGroups, MoveFacts } from '../../commands/slots/local-groups.ts';
import { countSlots } from '../../slots/ranges.ts';
import { scopeText } from '../../slots/rule-changes.ts';
import { served } from '../../slots/state.ts';
import { zoneText } from '../../status/leader-zone.ts';
import type { Alarm, MoveStatus, ShardingStatus } from '../../status/types.ts';
import type { Coordinator } from './cross-group/coordinator.ts';
import type { LockQueue } from './cross-group/lock-queue.ts';
import { crossGroupStatus } from './cross-group/status.ts';
import type { GroupsHost } from './host.ts';
import type { Moves } from './moves/moves.ts';
import type { SlotStore } from './slot-store.ts';

/** Of those that wait, so many are listed. */
const MAX_LISTED_MOVES = 20;

interface Parts extends Pick<LocalGroups, 'isUnreachable'> {
  readonly store: SlotStore;
  readonly moves: Moves;
  readonly crossGroup: Coordinator;
  readonly locks: LockQueue;
}

export const isOpenMove = ({ state }: MoveFacts): boolean =>
  state === 'waiting' || state === 'copying';

/** Null: the cluster is one group with all slots. */
export function shardingStatus({ node }: GroupsHost, groups: Parts): ShardingStatus | null {
  const state = groups.store.view?.state;
  if (state === undefined) return null;
  const active = state.groups.filter(({ status }) => status === 'active');
  const open = groups.moves.list().filter(isOpenMove).reverse();
  const moveOf = ({
    target,
    slots,
    state: progress,
    movedSlots,
    movedKeys,
  }: MoveFacts): MoveStatus => ({
    source: state.self,
    target,
    slots: slots.map(({ first, last }) => [first, last]),
    isRunning: progress === 'copying',
    movedSlots,
    movedKeys,
  });
  return {
    groups: active.length,
    unreachableGroups: active.filter(({ id }) => groups.isUnreachable(id)).length,
    assignedSlots: countSlots(state.ranges),
    servedSlots: countSlots(served(state)),
    releasedSlots: countSlots(state.departure?.slots ?? []),
    movedSlots: groups.moves.movedSlots,
    openMoves: open.length,
    moves: open.slice(0, MAX_LISTED_MOVES).map(moveOf),
    crossGroup: crossGroupStatus(node.replica, groups.crossGroup, groups.locks),
  };
}

/** On a leader: the rules whose keys this group serves, although they are homed in another zone. */
export function ruleAlarms({ node, settings }: GroupsHost, store: SlotStore): Alarm[] {
  const view = node.replica?.isLeader === true ? store.lastView : null;
  return (view?.state.placement?.rules ?? []).flatMap((rule): Alarm[] => {
    const { zone, slot } = rule;
    if (zone === undefined || zone === settings.raftLeaderZone || !view?.serves(slot)) return [];
    const text =
      `serves ${scopeText(rule)}, which is homed in zone ${zoneText(zone)}. Give a group that ` +
      'raft.leader-zone if none has it, and run balsa-admin cluster balance';
    return [{ code: 'rule-away', text }];
  });
}
