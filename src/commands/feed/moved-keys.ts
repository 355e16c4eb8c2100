/**
 * The keys of a move in the feed, from level 4 on. Replicas of one group need them all. Consumers of the
 * whole cluster have them already, and need only those that may expire on the way, which no group reports.
 */
import { HashValue } from '../../keyspace/hash/value.ts';
import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import type { MoveMark } from './marks.ts';
import type { Recorder } from './recorder.ts';
import { changedSlots, MAX_MOVED_KEYS, sendMovedKey, sendSlotChanges } from './slot-effects.ts';

/** In ms. A key is *expiring* if its deadline is so near at the release. */
const HORIZON = 30_000;
/** Covers the error with which a move translates times. */
const MARGIN = 5000;

interface Expiring {
  /** By database, sorted. */
  readonly keys: ReadonlyMap<Database, ReadonlySet<string>>;
  readonly count: number;
  /** A hash may lose a field on the way, after which its target cannot tell it from others. */
  readonly hasFields: boolean;
}

function expiringIn(keyspace: Keyspace, slots: readonly number[], until: number): Expiring {
  const keys = new Map<Database, Set<string>>();
  let [count, hasFields] = [0, false];
  for (const db of keyspace.databases()) {
    if (db.size === 0 || db.nextDeadline() > until) continue;
    const all = slots.flatMap((slot) => db.slotKeys.names(slot, db.size));
    const due = all.filter((key) => !db.has(key) || (db.deadline(key) ?? until + 1) <= until);
    const losesField = (key: string): boolean => {
      const value = db.peek(key);
      return value instanceof HashValue && value.nextDeadline() <= until;
    };
    hasFields ||= db.hasFieldDeadlines && all.some(losesField);
    count += due.length;
    keys.set(db, new Set(due.sort()));
  }
  return { keys, count, hasFields };
}

/**
 * Sends the expiring keys, and then the others if they fit. Returns what the mark must say of that.
 * `releasedAt` is by this group's clock, and undefined at the release itself.
 */
export function sendMovedKeys(
  { keyspace, out }: Recorder,
  before: SlotView | null,
  releasedAt: number | undefined,
): Pick<MoveMark, 'expiring' | 'isAbridged'> {
  const { clock } = keyspace;
  const until = releasedAt === undefined ? clock + HORIZON : releasedAt + HORIZON + MARGIN;
  const { keys, count, hasFields } = expiringIn(keyspace, changedSlots(keyspace, before), until);
  out.isLost ||= count > MAX_MOVED_KEYS;
  for (const [db, names] of keys) for (const key of names) sendMovedKey(out, db, key);
  const suffice = releasedAt === undefined ? !hasFields : clock - releasedAt < HORIZON - MARGIN;
  const rewind = out.mark();
  sendSlotChanges(out, keyspace, before, (db, key) => keys.get(db)?.has(key) === true);
  const isAbridged = suffice && out.isLost;
  if (isAbridged) rewind();
  return { expiring: suffice ? count : undefined, isAbridged };
}
