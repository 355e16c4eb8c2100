/** What a group remembers of temporary indexes, so that it deletes only their old documents. */

import type { Database } from '../../keyspace/database.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { INDEX } from '../../search/item-names.ts';
import { lastUnscanned } from '../../search/unscanned.ts';
import { keepText, storedText } from '../acl/stored-users.ts';

/** Before the name of an index: the entry up to which it had not been used for a lifetime. */
const IDLE = 'search-idle:';
/** A JSON array of {@link Expired}. Absent if it is empty. */
const EXPIRED = 'search-expired';

/** An index that is gone, and whose documents this group has yet to delete. */
export interface Expired {
  readonly name: string;
  readonly definition: string;
  /** SKIPINITIALSCAN may have left out the keys with stamps up to this one. */
  readonly after: number;
  /** Keys that a later entry has written stay. */
  readonly upTo: number;
}

/** 0: the index has no mark. */
export function idleUpTo(keyspace: Keyspace, name: string): number {
  return Number.parseInt(storedText(keyspace, IDLE + name) ?? '0', 10);
}

/** Whether this group has agreed that the index may expire. A copy's indexes go by its source alone. */
export function isMarkedIdle({ programs, isFollowing }: Keyspace, name: string): boolean {
  return !isFollowing && programs.has(IDLE + name);
}

export function setIdle(keyspace: Keyspace, name: string, upTo: number): void {
  if (upTo === 0) keyspace.programs.delete(IDLE + name, 0);
  else keepText(keyspace, IDLE + name, `${upTo} entries`, 0);
}

export function hasExpired({ programs }: Keyspace): boolean {
  return programs.has(EXPIRED);
}

export function expiredIndexes(keyspace: Keyspace): Expired[] {
  return JSON.parse(storedText(keyspace, EXPIRED) ?? '[]');
}

export function setExpired(keyspace: Keyspace, all: readonly Expired[]): void {
  if (all.length === 0) keyspace.programs.delete(EXPIRED, 0);
  else keepText(keyspace, EXPIRED, JSON.stringify(all), 0);
}

/** Whether the key is this group's, and as it was at that entry. SWAPDB brings other keys with old stamps. */
export function isUnchangedSince(db: Database, key: string, entry: number): boolean {
  if (db.history.swappedAt > entry || !db.has(key) || db.isForeign(key)) return false;
  return Math.floor(db.stampOf(key)) <= entry;
}

/** Call before an expired index is deleted. The documents that are not newer than `upTo` are to follow. */
export function noteExpiry(keyspace: Keyspace, name: string, upTo: number): void {
  const definition = storedText(keyspace, INDEX + name);
  if (upTo === 0 || definition === undefined) return;
  const after = lastUnscanned(keyspace, name, definition);
  setExpired(keyspace, [...expiredIndexes(keyspace), { name, definition, after, upTo }]);
}
