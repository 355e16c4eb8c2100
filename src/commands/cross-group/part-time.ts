/** Applies the rules of slots/commit/time.ts to the keys of a part. */
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { type Span, timeOfPart } from '../../slots/commit/time.ts';
import type { RunContext } from '../command.ts';
import type { PartHead, PartRequest } from './format.ts';

/** Milliseconds for which a script that runs again may keep its time. */
const MAX_TIME_LAG = 1000;

/** Whether the part's coordinator and this group's feature level both have these rules. */
export function isTimed({ level }: Keyspace, head: PartHead): boolean {
  return head.isTimed === true && level >= FOURTH_LEVEL;
}

/** Returns the time of an earlier run of the part's script if that was recent, and otherwise `now`. */
export function earlierTime({ time }: PartHead, now: number): number {
  return time !== undefined && time < now && now - time < MAX_TIME_LAG ? time : now;
}

/** Returns the span of the part's keys from now on, if the part is timed. */
export function spanOf({ keyspace, now }: RunContext, part: PartRequest): Span | undefined {
  if (!isTimed(keyspace, part.head)) return undefined;
  const deadline = firstDeadline(keyspace, part);
  // Keys and fields that have expired and are not deleted yet hide the next deadline.
  const until = deadline > Number.MAX_SAFE_INTEGER / 2 ? undefined : Math.max(deadline, now + 1);
  return { time: now, until, timeOffset: keyspace.timeOffset || undefined };
}

function firstDeadline(keyspace: Keyspace, { head, keys }: PartRequest): number {
  let first = Number.POSITIVE_INFINITY;
  // A read of all slots is a search, whose index tells when a document has expired.
  if (head.ranges !== undefined && head.call !== 'read') return keyspace.nextDeadline() ?? first;
  for (const { db, key } of keys)
    if (db < keyspace.count) first = Math.min(first, keyspace.database(db).firstDeadlineOf(key));
  return first;
}

/** Returns the time at which the part runs, or why it cannot run. */
export function timeFor(
  { keyspace, now }: RunContext,
  { head: { call, id, timing } }: PartRequest,
  span: Span | undefined,
): number | 'busy' | 'expired' | 'fenced' {
  if (timing === undefined || span === undefined) return now;
  if (call === 'read') return timing.time;
  if (timing.isFixed !== true) return timeOfPart(timing, span);
  // Only the lock has kept the keys as they were at that time.
  const lock = keyspace.crossGroup.ledger.locks.get(id);
  if (lock === undefined || timing.time < lock.time) return 'fenced';
  return timeOfPart(timing, { time: now, until: lock.until });
}
