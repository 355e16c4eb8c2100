import type { DataCommand } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { getKeys } from '../../commands/key-positions.ts';
import { CROSS_SLOT, movedTo } from '../../commands/slots/errors.ts';
import { slotOfCommand } from '../../commands/slots/slot-of.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Lock } from '../../slots/commit/ledger.ts';
import { keySlot, NO_SLOT, SEVERAL_SLOTS } from '../../slots/key-slot.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { PendingReply } from '../session/session.ts';

const SLOTS_CHANGED = new ErrorReply('TRYAGAIN slots began to move while the command waited');

/** The slot is hardly ever needed. If the request is just the key, that is kept in its place. */
export function routeOf(command: DataCommand, args: Args, request: unknown): PendingReply['route'] {
  const isKey = typeof request === 'string' && command.arity === 2 && command.keys !== undefined;
  return isKey ? request : firstKeySlot(command, args);
}

/** The cluster slot that MOVED names for a read. */
export function slotOf({ route, slot }: PendingReply): number {
  if (slot >= 0) return slot;
  return typeof route === 'number' ? route : keySlot(Buffer.from(route, 'latin1'), 0, route.length);
}

/** The cluster slot of the first key; 0 if there is none. */
export function firstKeySlot(command: DataCommand, args: Args): number {
  const spec = command.keys?.[0];
  const first =
    spec !== undefined && 'first' in spec ? spec.first : (getKeys(command, args)[0] ?? args.count);
  return first < args.count ? keySlot(args.buffer, args.start(first), args.end(first)) : 0;
}

/** Computes the slot of a read that arrived before the slot map or its rules, if possible. */
export function findSlot(table: CommandTable, slots: SlotView, read: PendingReply): void {
  const { command, sent, route, db } = read;
  if (read.rulesVersion !== slots.rulesVersion) {
    read.rulesVersion = slots.rulesVersion;
    read.predatesSlots ||= read.slot !== NO_SLOT;
  }
  if (!read.predatesSlots || command.kind === 'local') return;
  if (sent !== null) read.slot = slotOfCommand(table, command, decodeCommand(sent), slots, db);
  // Without its arguments, only its first key is known.
  else if (command.hasSeveralKeys === true || command.runsOthers === true) return;
  else if (typeof route === 'string') read.slot = slots.slotOf(db, route);
  else if (command.keys !== undefined) {
    if (slots.rules !== null) return;
    read.slot = route;
  }
  read.predatesSlots = false;
}

/** Why this group's data cannot answer a read now, whatever held when it arrived; null: it can. */
export function slotRefusal(
  table: CommandTable,
  slots: SlotView,
  read: PendingReply,
): ErrorReply | null {
  findSlot(table, slots, read);
  const { slot, predatesSlots, session } = read;
  if (predatesSlots) return slots.servesAll ? null : SLOTS_CHANGED;
  if (slot === NO_SLOT) return null;
  if (slot === SEVERAL_SLOTS) return slots.servesAll ? null : CROSS_SLOT;
  if (!slots.serves(slot)) return movedTo(slots, slot, session.isSecure);
  // Its keys may have left one by one.
  return slots.isOpen(slot) ? SLOTS_CHANGED : null;
}

/**
 * The lock that a read must wait for, because its transaction may have committed in other groups. A leader
 * holds such reads when they arrive, so this is for those of followers, and those that have met an election.
 */
export function lockOf({ crossGroup: { ledger } }: Keyspace, read: PendingReply): Lock | undefined {
  if (!ledger.hasLocks || read.slot === NO_SLOT || (read.session.readOnly && read.barrier === 0))
    return undefined;
  return ledger.conflict({ slots: read.slot < 0 ? 'all' : [read.slot], isShared: true });
}
