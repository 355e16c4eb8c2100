import type { MoveFacts } from '../../commands/slots/local-groups.ts';
import { countSlots } from '../../slots/ranges.ts';
import { served } from '../../slots/state.ts';
import type { MoveStatus, ShardingStatus } from '../../status/types.ts';
import { crossGroupStatus } from '../groups/cross-group/status.ts';
import type { StatusSource } from './source.ts';

/** Of those that wait, so many are listed. */
const MAX_LISTED_MOVES = 20;

export const isOpenMove = ({ state }: MoveFacts): boolean =>
  state === 'waiting' || state === 'copying';

/** Null: the cluster is one group with all slots. */
export function shardingStatus({ groups, node }: StatusSource): ShardingStatus | null {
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
