/** Keeps the documents of indexes with SKIPINITIALSCAN the same when a write reaches a group late. */

import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { applyMovedKeys } from '../../keyspace/transfer/moved-keys.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import { definedAt, isUnscanned, noteArrival } from '../../search/unscanned.ts';
import type { KeyName } from '../cross-group/format.ts';
import { limitsOf } from '../limits/stored.ts';
import { INDEX, namesOf } from './catalog.ts';

export function skippingIndexes(keyspace: Keyspace): SearchIndex[] {
  if (keyspace.level < FIFTH_LEVEL) return [];
  return namesOf(keyspace, INDEX)
    .flatMap((name) => indexesOf(keyspace).find(name) ?? [])
    .filter(({ schema }) => schema.skipsAt.length > 0);
}

/** At the source: the names of those `indexes` that have seen a write of this key of database 0. */
export function indexesThatSaw(
  keyspace: Keyspace,
  indexes: readonly SearchIndex[],
  key: string,
): string[] {
  return indexes
    .filter(({ name, prefixes }) => prefixes.covers(key) && !isUnscanned(keyspace, name, key))
    .map(({ name }) => name);
}

/**
 * At the target: {@link applyMovedKeys}. An index leaves a key out unless the piece says that it has seen it.
 * So does one that the source has yet to hear of.
 */
export function applyPiece(
  keyspace: Keyspace,
  bytes: Buffer,
  accepts: (key: string, db: number) => boolean,
): boolean {
  const indexes = skippingIndexes(keyspace);
  const arrived = new Map<string, string[]>();
  const meets = (key: string, db: number): boolean => {
    if (indexes.length > 0 && db === 0 && !arrived.has(key)) arrived.set(key, []);
    return accepts(key, db);
  };
  const seenBy = (key: string, name: string): unknown => arrived.get(key)?.push(name);
  if (!applyMovedKeys(keyspace, bytes, limitsOf(keyspace), meets, keyspace.clock, seenBy))
    return false;
  for (const index of indexes)
    for (const [key, names] of arrived) {
      if (!index.prefixes.covers(key)) continue;
      noteArrival(keyspace, index.name, key, index.db.has(key) && !names.includes(index.name));
      index.noteChange(key);
    }
  return true;
}

/**
 * A transaction across groups has just written some of `keys`, which it had locked at entry `lockedAt`. It
 * may have been acknowledged at any time since, so an index that was defined meanwhile leaves them out.
 */
export function leaveOutPrepared(
  keyspace: Keyspace,
  keys: readonly KeyName[],
  lockedAt: number,
): void {
  for (const index of skippingIndexes(keyspace)) {
    const definedIn = Math.floor(definedAt(keyspace, index.name));
    if (definedIn < lockedAt || definedIn === keyspace.index) continue;
    for (const { db, key } of keys) {
      if (db !== 0 || !index.prefixes.covers(key) || !index.db.has(key)) continue;
      if (index.db.stampOf(key) < keyspace.index) continue;
      noteArrival(keyspace, index.name, key, true);
      index.noteChange(key);
    }
  }
}
