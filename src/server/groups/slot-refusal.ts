import { CROSS_SLOT, movedTo } from '../../commands/slots/errors.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { slotOfKey } from '../../slots/key-slot.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import type { Session } from '../session/session.ts';

/** For a local command: why this node does not serve these keys or shard channels; null: it does. */
export function slotRefusal(
  view: SlotView,
  session: Session,
  names: readonly string[],
  servesAllSlots: boolean,
): ErrorReply | null {
  const [slot = 0, ...others] = names.map((name) => slotOfKey(name));
  if (others.some((other) => other !== slot)) return CROSS_SLOT;
  return servesAllSlots || view.holder(slot) === view.state.self
    ? null
    : movedTo(view, slot, session.isSecure);
}
