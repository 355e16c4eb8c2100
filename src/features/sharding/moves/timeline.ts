import type { MoveFacts } from '../../../commands/slots/local-groups.ts';
import { formatRanges } from '../../../slots/ranges.ts';
import type { GroupsHost } from '../host.ts';
import { isOpenMove } from '../status.ts';
import type { Moves } from './moves.ts';

const MAX_SLOTS_TEXT = 200;

/** Adds each move to the timeline when it has ended. */
export function recordMoves({ events, node, status }: GroupsHost, moves: Moves): void {
  const ended = new WeakSet<MoveFacts>();
  events.tick.add(() => {
    if (!node.member?.keyspace.slots) return;
    for (const move of moves.list().toReversed()) {
      if (isOpenMove(move) || ended.has(move)) continue;
      ended.add(move);
      const { slots, target, state, message, movedSlots, movedKeys } = move;
      const what = `slots ${formatRanges(slots).slice(0, MAX_SLOTS_TEXT)} to group ${target.slice(0, 8)}`;
      if (state === 'success') status.timeline.add('slots', `Moved ${what}: ${movedKeys} keys`);
      else {
        const details = { isWarning: true, cause: message };
        status.timeline.add('slots', `Stopped moving ${what} after ${movedSlots}`, details);
      }
    }
  });
}
