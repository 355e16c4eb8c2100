import { asUnixMs, type UnixMs } from '../../../base/ids.ts';
import { OUTAGE_TEXTS } from '../../../base/protocol-texts.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import { hasUndeclaredKeys } from '../../../commands/cross-group/confined.ts';
import { CROSS_SLOT, movedTo } from '../../../commands/slots/errors.ts';
import { slotOfCommand } from '../../../commands/slots/slot-of.ts';
import { slotScan } from '../../../commands/slots/slot-scan.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { ErrorReply } from '../../../resp/reply.ts';
import { decodeCommand } from '../../../server/observe/carried.ts';
import type { PendingReply } from '../../../server/session/session.ts';
import type { Lock } from '../../../slots/commit/ledger.ts';
import { NO_SLOT, SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { policyOf } from '../keyspace/merging.ts';

/** Milliseconds for which a read that cannot wait may see a locked key beyond its deadline. */
const MAX_HELD_TIME = 1000;

const SLOTS_CHANGED = new ErrorReply(
  `TRYAGAIN ${OUTAGE_TEXTS.slotsChanged} while the command waited`,
);

/** Computes the slot of a read that arrived before the slot map or its rules, if possible. */
export function findSlot(table: CommandTable, slots: SlotView, read: PendingReply): void {
  const { command, sent, route, db } = read;
  if (read.rulesVersion !== slots.rulesVersion) {
    read.rulesVersion = slots.rulesVersion;
    read.predatesSlots ||= read.slot !== NO_SLOT;
  }
  if (!read.predatesSlots || command.kind === 'local') return;
  if (sent !== null) {
    const args = decodeCommand(sent);
    // It arrived when one group had all keys, so nobody has checked which ones it may use.
    const mayUseAnyKey =
      read.slot === NO_SLOT && read.session.mode.seesAllGroups && hasUndeclaredKeys(command, args);
    read.slot = mayUseAnyKey ? SEVERAL_SLOTS : slotOfCommand(table, command, args, slots, db);
  }
  // Without its arguments, only its first key is known.
  else if (command.hasSeveralKeys === true || command.runsOthers === true) return;
  else if (typeof route === 'string') read.slot = slots.slotOf(db, route);
  else if (command.keys !== undefined) {
    if (slots.rules !== null) return;
    read.slot = route;
  }
  read.predatesSlots = false;
}

/** Whether only a group that serves every slot can answer the read. {@link findSlot} comes first. */
export function needsAllSlots({ slot, predatesSlots, session, command }: PendingReply): boolean {
  if (predatesSlots || slot === SEVERAL_SLOTS) return true;
  if (command.kind === 'read' && command.usesIndex === 'contents')
    return session.mode.seesAllGroups;
  return slot === NO_SLOT && session.mode.seesAllGroups && policyOf(command) !== null;
}

/** Why this group's data cannot answer a read now, whatever held when it arrived; null: it can. */
export function slotRefusal(
  table: CommandTable,
  slots: SlotView,
  read: PendingReply,
): ErrorReply | null {
  findSlot(table, slots, read);
  const { slot, predatesSlots, session } = read;
  if (needsAllSlots(read)) {
    if (slots.servesAll) return null;
    return predatesSlots || session.mode.seesAllGroups ? SLOTS_CHANGED : CROSS_SLOT;
  }
  if (slot === NO_SLOT) return null;
  if (!slots.serves(slot)) return movedTo(slots, slot, session.isSecure);
  // Its keys may have left one by one.
  return slots.isOpen(slot) ? SLOTS_CHANGED : null;
}

/**
 * A lock from the entries up to `index` that a read must wait for: its transaction may have committed.
 * A leader holds a read of a locked slot at once, so this is for followers, elections, and reads of all keys.
 */
export function lockOf(
  { crossGroup: { ledger } }: Keyspace,
  read: PendingReply,
  index: number = Number.POSITIVE_INFINITY,
  time?: number,
): Lock | undefined {
  const { slot, command, session } = read;
  if (!ledger.hasLocks || (session.readOnly && read.barrier === 0)) return undefined;
  if (slot === NO_SLOT && policyOf(command) === null && command.name !== slotScan.name)
    return undefined;
  return ledger.conflict(
    { slots: slot < 0 ? 'all' : [slot], isShared: true },
    '',
    (lock) => lock.index <= index,
    time,
  );
}

/** For a read that can wait no longer. One that came before a lock may run ahead of its transaction. */
export function isLockedOut(keyspace: Keyspace, read: PendingReply): boolean {
  // On the main port DBSIZE and SCAN tell of one group, and must work while another is down.
  if (read.slot === NO_SLOT && read.session.remote?.isOfAnyGroup !== true) return false;
  const index = read.isFollowerRead && !read.hasWaited ? undefined : read.index;
  return lockOf(keyspace, read, index, keyspace.clock - MAX_HELD_TIME) !== undefined;
}

/**
 * A read that runs ahead of a transaction must not see the expiry of a key that the transaction has found.
 * Returns the last time before that, or null if no lock on the read's slot holds back a deadline.
 */
export function timeUnderLocks(
  { crossGroup, clock }: Keyspace,
  { slot }: PendingReply,
): UnixMs | null {
  const deadline = slot < 0 ? Number.POSITIVE_INFINITY : crossGroup.ledger.heldDeadline(slot);
  return deadline <= clock && clock < deadline + MAX_HELD_TIME ? asUnixMs(deadline - 1) : null;
}
