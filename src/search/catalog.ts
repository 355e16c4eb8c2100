/** Reads the definitions of indexes and aliases: keys of the system keyspace, which all groups share. */

import type { Keyspace } from '../keyspace/keyspace.ts';
import { storedText } from '../keyspace/string/stored-text.ts';
import { SEARCH_ITEMS_KEY } from '../keyspace/tables/write-order.ts';
import { ALIAS, INDEX } from './item-names.ts';

/** Lists those keys, sorted, as a JSON array. Absent if there are none. */
export const ITEMS: string = SEARCH_ITEMS_KEY;

export function catalogItems(keyspace: Keyspace): string[] {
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
  return catalogItems(keyspace)
    .filter((item) => item.startsWith(kind))
    .map((item) => item.slice(kind.length));
}

/** The name of the index with this name or alias. */
export function resolveIndex(keyspace: Keyspace, name: string): string | undefined {
  if (keyspace.programs.has(INDEX + name)) return name;
  const target = storedText(keyspace, ALIAS + name);
  return target !== undefined && keyspace.programs.has(INDEX + target) ? target : undefined;
}
