/** The definitions of indexes and their aliases: keys of the system keyspace, which all groups share. */

import type { Keyspace } from '../../keyspace/keyspace.ts';
import { isError } from '../../resp/reply.ts';
import { keepText, storedText } from '../acl/stored-users.ts';
import { scopeOf } from '../cross-group/scope.ts';
import { areTexts } from '../cross-group/terms-check.ts';
import { noteChange } from '../definitions/stamps.ts';
import { replying } from './errors.ts';
import { readSchema } from './schema.ts';

export const SEARCH_ITEM = 'search:';
/** Holds the arguments of FT.CREATE after the name, as a JSON array. */
export const INDEX = 'search:index:';
/** Holds the name of an index. */
export const ALIAS = 'search:alias:';
/** Lists the keys above, sorted, as a JSON array. Absent if there are none. */
const ITEMS = 'search-items';

function items(keyspace: Keyspace): string[] {
  return JSON.parse(storedText(keyspace, ITEMS) ?? '[]');
}

export function hasIndexes({ programs }: Keyspace): boolean {
  return programs.has(ITEMS);
}

/** The last entry that has changed a definition or an alias; 0 if none exists. */
export function catalogVersion({ programs }: Keyspace): number {
  return Math.max(0, programs.version(ITEMS));
}

export function namesOf(keyspace: Keyspace, kind: typeof INDEX | typeof ALIAS): string[] {
  return items(keyspace)
    .filter((item) => item.startsWith(kind))
    .map((item) => item.slice(kind.length));
}

/** The name of the index with this name or alias. */
export function resolveIndex(keyspace: Keyspace, name: string): string | undefined {
  if (keyspace.programs.has(INDEX + name)) return name;
  const target = storedText(keyspace, ALIAS + name);
  return target !== undefined && keyspace.programs.has(INDEX + target) ? target : undefined;
}

/** Sets or deletes an item without stamping it. */
export function putSearchItem(keyspace: Keyspace, item: string, text: string | undefined): void {
  const list = items(keyspace).filter((other) => other !== item);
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

/** As in Redis, a flush takes the indexes along. That of a followed server does not know of them. */
export function dropAllIndexes(keyspace: Keyspace): void {
  if (keyspace.isFollowing || keyspace.isImporting) return;
  // Across groups the home decides, or the others would drop what its transaction goes on to create.
  if (scopeOf(keyspace)?.isPrepared === true) return;
  const all = items(keyspace);
  keyspace.programs.delete(ITEMS, 0);
  for (const item of all) changeItem(keyspace, item, undefined);
}

/** Checks what another group has sent. */
export function isSearchItem(item: string, text: string): boolean {
  if (!item.startsWith(INDEX)) return item.startsWith(ALIAS);
  try {
    const words: string[] = JSON.parse(text);
    return areTexts(words) && !isError(replying(() => readSchema(words)));
  } catch {
    return false;
  }
}
