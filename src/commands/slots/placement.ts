import { ErrorReply } from '../../resp/reply.ts';
import type { SlotView } from '../../slots/slot-view.ts';

/** Why SWAPDB cannot exchange these databases: their keys would change slots. Null: it can. */
export function swapRefusal({ rules }: SlotView, a: number, b: number): ErrorReply | null {
  if (rules === null || rules.slotOfDatabase(a) === rules.slotOfDatabase(b)) return null;
  return new ErrorReply(
    `ERR cannot swap databases ${a} and ${b}: their placement rules differ. Keep both in one slot, or neither`,
  );
}
