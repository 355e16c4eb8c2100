import { CROSS_SLOT, movedTo } from '../../commands/slots/errors.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { Session } from '../../server/session/session.ts';
import type { SlotView } from '../../slots/slot-view.ts';

/** For a local command: why this node does not serve the slots of its keys or channels; null: it does. */
export function slotRefusal(
  view: SlotView,
  session: Session,
  slots: readonly number[],
  servesAllSlots: boolean,
): ErrorReply | null {
  const [slot = 0, ...others] = slots;
  if (others.some((other) => other !== slot)) return CROSS_SLOT;
  return servesAllSlots || view.holder(slot) === view.state.self
    ? null
    : movedTo(view, slot, session.isSecure);
}
