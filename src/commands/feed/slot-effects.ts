import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import type { EffectWriter } from './effect-writer.ts';
import { sendKey } from './key-effects.ts';

/** All nodes pause while one entry's keys are sent. Beyond this the group's replicas start over. */
export const MAX_MOVED_KEYS = 100_000;
const MAX_MOVED_BYTES: number = 32 * 1024 * 1024;

/** Replicas have the keys of served slots only, so a slot's keys come and go when its owner changes. */
export function sendSlotChanges(
  out: EffectWriter,
  keyspace: Keyspace,
  before: SlotView | null,
  isSent: (db: Database, key: string) => boolean = () => false,
): void {
  const changed = changedSlots(keyspace, before);
  if (changed.length === 0) return;
  let count = 0;
  for (const db of keyspace.databases()) {
    if (db.size === 0) continue;
    const { slotKeys } = db;
    for (const slot of changed) count += slotKeys.count(slot);
    if (count > MAX_MOVED_KEYS) out.isLost = true;
    if (out.isLost) return;
    // Nodes order the keys of a slot differently.
    for (const key of changed.flatMap((slot) => slotKeys.names(slot, count)).sort()) {
      if (!isSent(db, key)) sendMovedKey(out, db, key);
    }
  }
}

export function changedSlots(keyspace: Keyspace, before: SlotView | null): number[] {
  const { slots } = keyspace;
  const changed: number[] = [];
  for (let slot = 0; slot < SLOTS; slot++) {
    if ((before?.serves(slot) ?? true) !== (slots?.serves(slot) ?? true)) changed.push(slot);
  }
  return changed;
}

export function sendMovedKey(out: EffectWriter, db: Database, key: string): void {
  if (out.length > MAX_MOVED_BYTES) out.isLost = true;
  else if (db.isForeign(key)) out.command(db.index, ['DEL', key]);
  else sendKey(out, db, key);
}
