import { NEVER_EQUAL } from '../../keyspace/history.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { WATCHED_EPOCHS } from '../../slots/rule-changes.ts';

// A key's version is a position in one group's log, and means nothing once its slot has moved. So the
// version that WATCH keeps also has the slot's epoch, above the bits of the position.
const POSITIONS = NEVER_EQUAL / WATCHED_EPOCHS;

/** 0 in the first epoch, as in a group that has never been sharded. */
function markOf(keyspace: Keyspace, db: number, key: string): number {
  const slots = keyspace.slots ?? keyspace.formerSlots;
  if (slots === null) return 0;
  const epoch = slots.epoch(slots.slotOf(db, key)) + (slots.state.placement?.epochShift ?? 0);
  return ((epoch + WATCHED_EPOCHS - 1) % WATCHED_EPOCHS) * POSITIONS;
}

export function withEpoch(keyspace: Keyspace, db: number, key: string, version: number): number {
  if (version === NEVER_EQUAL) return version;
  return version > 0 ? version + markOf(keyspace, db, key) : version - markOf(keyspace, db, key);
}

/** Null: the slot has moved, or the placement rules have changed, since the key was watched. */
export function withoutEpoch(
  keyspace: Keyspace,
  db: number,
  key: string,
  version: number,
): number | null {
  if (keyspace.slots === null && keyspace.formerSlots === null) return version;
  const position = Math.abs(version) - markOf(keyspace, db, key);
  return position >= 0 && position < POSITIONS ? Math.sign(version) * position : null;
}
