/** Changes the definitions of indexes and their aliases. */

import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { isError } from '../../resp/reply.ts';
import { catalogItems, ITEMS } from '../../search/catalog.ts';
import { refuse, replying } from '../../search/errors.ts';
import { ALIAS, INDEX, SEARCH_ITEM } from '../../search/item-names.ts';
import { readSchema } from '../../search/schema.ts';
import { forgetArrivals } from '../../search/unscanned.ts';
import { keepText, storedText } from '../acl/stored-users.ts';
import { scopeOf } from '../cross-group/scope.ts';
import { areTexts } from '../cross-group/terms-check.ts';
import { noteChange } from '../definitions/stamps.ts';
import { noteDefinition } from './births.ts';
import { setIdle } from './expired.ts';

export { catalogVersion, hasIndexes, namesOf, resolveIndex } from '../../search/catalog.ts';
export { ALIAS, catalogItems, INDEX, SEARCH_ITEM };

/** Of indexes, and of aliases. Every write is compared with the prefixes of each index. */
const MAX_NAMES = 1024;
const MAX_NAME_BYTES = 512;
/** The list of all names is rewritten. */
export const CHANGE_STEPS = 500_000;

/** Refuses a name that is too long, or one too many beside the existing `names`. */
export function checkName(name: string, names: readonly string[], kind: string = INDEX): void {
  if (name.length > MAX_NAME_BYTES)
    refuse(`ERR the name of an index or alias is limited to ${MAX_NAME_BYTES} bytes`);
  if (names.filter((other) => other !== name).length >= MAX_NAMES)
    refuse(
      `ERR there are already ${MAX_NAMES} ${kind === INDEX ? 'indexes' : 'aliases'}. Drop one first`,
    );
}

/** Sets or deletes an item without stamping it. */
export function putSearchItem(keyspace: Keyspace, item: string, text: string | undefined): void {
  if (item.startsWith(INDEX)) noteDefinition(keyspace, item.slice(INDEX.length), text);
  if (keyspace.level >= FIFTH_LEVEL && item.startsWith(INDEX)) {
    // The version of a definition says where SKIPINITIALSCAN begins, and groups may repeat one.
    if (text !== undefined && storedText(keyspace, item) === text) return;
    setIdle(keyspace, item.slice(INDEX.length), 0);
    forgetArrivals(keyspace, item.slice(INDEX.length));
    // The writes of one entry have an order only while there is a catalog.
    if (!keyspace.programs.has(ITEMS)) keepText(keyspace, ITEMS, '[]', 0);
  }
  const list = catalogItems(keyspace).filter((other) => other !== item);
  if (text === undefined) keyspace.programs.delete(item);
  else {
    keepText(keyspace, item, text);
    list.push(item);
  }
  if (list.length === 0) keyspace.programs.delete(ITEMS, 0);
  else keepText(keyspace, ITEMS, JSON.stringify(list.sort()), 0);
}

/** The same for a client, so that the other groups follow. */
export function changeItem(keyspace: Keyspace, item: string, text: string | undefined): void {
  putSearchItem(keyspace, item, text);
  noteChange(keyspace, item, text === undefined);
}

/** As in Redis, a flush takes the indexes along. Not so that of a followed server. */
export function dropAllIndexes(keyspace: Keyspace): void {
  if (keyspace.isFollowing || keyspace.isImporting) return;
  // Across groups the home decides, or the others would drop what its transaction goes on to create.
  if (scopeOf(keyspace)?.isPrepared === true) return;
  const all = catalogItems(keyspace);
  keyspace.programs.delete(ITEMS, 0);
  for (const item of all) changeItem(keyspace, item, undefined);
}

/** Checks what another group has sent. */
export function isSearchItem(item: string, text: string, level?: FeatureLevel): boolean {
  if (!item.startsWith(INDEX)) return item.startsWith(ALIAS);
  try {
    const words: string[] = JSON.parse(text);
    return areTexts(words) && !isError(replying(() => readSchema(words, level)));
  } catch {
    return false;
  }
}
