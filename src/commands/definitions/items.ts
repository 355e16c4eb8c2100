import { type FeatureLevel, SECOND_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { functionKey } from '../../lua/functions.ts';
import type { Args } from '../../resp/args.ts';
import { storedText } from '../acl/stored-users.ts';
import { SETTING } from '../policy/settings.ts';
import { FUNCTION, LIBRARY, type Library, type StoredFunction } from '../scripting/libraries.ts';
import { hashOf, LOADED } from '../scripting/programs.ts';
import { isSearchItem, SEARCH_ITEM } from '../search/catalog.ts';
import {
  FLUSH_DELETIONS,
  FLUSH_LIBRARIES,
  FLUSH_SCRIPTS,
  isDeletion,
  isStamp,
  namesWith,
} from './stamps.ts';

export const USER = 'user:';
/** Shared so that an edit of the ACL file takes effect once, not once in each group. */
export const LINE_HISTORY = 'user-source:history:';
export const FLUSHES: readonly string[] = [FLUSH_LIBRARIES, FLUSH_SCRIPTS, FLUSH_DELETIONS];

/** One item as it travels between groups. */
export interface Definition {
  readonly item: string;
  readonly stamp: string;
  /** Empty for a deletion or a flush. */
  readonly value: string;
}

/** The items that exist here, with or without a stamp. */
export function presentItems(keyspace: Keyspace): string[] {
  return [USER, LINE_HISTORY, LIBRARY, LOADED, SETTING, SEARCH_ITEM].flatMap((prefix) =>
    namesWith(keyspace, prefix),
  );
}

export function functionsOf(keyspace: Keyspace, library: string): StoredFunction[] {
  return namesWith(keyspace, FUNCTION)
    .map((key): StoredFunction => JSON.parse(storedText(keyspace, key) ?? ''))
    .filter((one) => one.library === library);
}

/** A library travels with its functions, so that its code need not run again. */
export function valueOfItem(keyspace: Keyspace, item: string): string {
  const text = storedText(keyspace, item);
  if (text === undefined || !item.startsWith(LIBRARY)) return text ?? '';
  const name = item.slice(LIBRARY.length);
  return JSON.stringify({ name, code: text, functions: functionsOf(keyspace, name) });
}

function isLibrary(name: string, value: string): boolean {
  try {
    const { name: called, code, functions }: Library = JSON.parse(value);
    const texts = [code, ...functions.flatMap((one) => [one.description ?? '', ...one.flags])];
    const keys = new Set(functions.map((one) => functionKey(one.name)));
    const areTexts = texts.every((text) => typeof text === 'string');
    return called === name && areTexts && keys.size === functions.length;
  } catch {
    return false;
  }
}

function isWellFormed({ item, stamp, value }: Definition): boolean {
  if (!isStamp(stamp)) return false;
  if (item.startsWith(USER) || item.startsWith(LINE_HISTORY)) return true;
  if (item.startsWith(SEARCH_ITEM)) return isDeletion(stamp) || isSearchItem(item, value);
  if (item.startsWith(SETTING)) return !isDeletion(stamp);
  if (item.startsWith(LIBRARY))
    return isDeletion(stamp) || isLibrary(item.slice(LIBRARY.length), value);
  return !isDeletion(stamp) && (FLUSHES.includes(item) || item === LOADED + hashOf(value));
}

/** Reads items, stamps and values in turns. Null: one is malformed. */
export function readDefinitions(args: Args, from: number): Definition[] | null {
  if ((args.count - from) % 3 !== 0) return null;
  const found: Definition[] = [];
  for (let i = from; i < args.count; i += 3)
    found.push({ item: args.string(i), stamp: args.string(i + 1), value: args.string(i + 2) });
  return found.every(isWellFormed) ? found : null;
}

export function wordsOfDefinitions(definitions: readonly Definition[]): string[] {
  return definitions.flatMap(({ item, stamp, value }) => [item, stamp, value]);
}

/** Whether all members of a group at this level know the item. */
export function existsAt(level: FeatureLevel, item: string): boolean {
  return level > SECOND_LEVEL || !(item.startsWith(SETTING) || item.startsWith(SEARCH_ITEM));
}
