/**
 * The keys that an index with SKIPINITIALSCAN leaves out: those last written before its definition. Versions
 * are replicated, so every node derives the same. A key that a slot move brings gets a new version, so the
 * target records which of those are still left out.
 */

import { HashValue } from '../keyspace/hash/value.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { withInitialScan } from './alter.ts';
import { INDEX } from './item-names.ts';

/** Before the name of an index: a hash of the keys that have arrived unscanned, with their versions then. */
const ARRIVED = 'unscanned:';

/** The write that has given this group the definition. */
export function definedAt({ programs }: Keyspace, name: string): number {
  return programs.stampOf(INDEX + name);
}

/** For an existing key of database 0. */
export function isUnscanned(keyspace: Keyspace, name: string, key: string): boolean {
  const stamp = keyspace.database(0).stampOf(key);
  if (stamp < definedAt(keyspace, name)) return true;
  const arrived = keyspace.programs.peek(ARRIVED + name);
  return arrived instanceof HashValue && Math.floor(stamp) <= Number(arrived.get(key) ?? 0);
}

/** The index has left out no key with a later stamp. */
export function lastUnscanned(keyspace: Keyspace, name: string, definition: string): number {
  if (withInitialScan(definition) === definition) return 0;
  return Math.max(definedAt(keyspace, name), keyspace.programs.version(ARRIVED + name) + 1);
}

/** A slot move, or the commit of a prepared transaction, has just written the key. */
export function noteArrival(
  keyspace: Keyspace,
  name: string,
  key: string,
  isLeftOut: boolean,
): void {
  const { programs, index } = keyspace;
  const known = programs.lookupWrite(ARRIVED + name);
  if (known === undefined && !isLeftOut) return;
  const arrived = known instanceof HashValue ? known : new HashValue(keyspace.hash);
  if (isLeftOut) arrived.set(key, `${index}`);
  else if (!arrived.delete(key)) return;
  if (arrived.size === 0) forgetArrivals(keyspace, name);
  else if (known === undefined) programs.set(ARRIVED + name, arrived, 0);
  else programs.touch(ARRIVED + name, 0);
}

export function forgetArrivals({ programs }: Keyspace, name: string): void {
  programs.delete(ARRIVED + name, 0);
}
