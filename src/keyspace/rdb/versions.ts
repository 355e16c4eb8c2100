/**
 * What the versions of the RDB format add. A later version keeps the records of the earlier ones, so
 * balsa reads any version, and refuses only a record that it does not know.
 */
import * as rdb from './rdb-type.ts';

/** Valkey counts its versions from 80, and numbers its types from 22 on independently of Redis. */
export function isOfValkey(version: number): boolean {
  return version >= rdb.RDB_VERSION_VALKEY_9;
}

/** The version under which the decoders, and every feature level, read the records that they know. */
export function decodedVersion(version: number): number {
  return isOfValkey(version) ? rdb.RDB_VERSION_VALKEY_9 : Math.min(version, rdb.RDB_VERSION_8_8);
}

/** Whether this version can have hashes that share their field names. */
export function hasTemplates(version: number): boolean {
  return version >= rdb.RDB_VERSION_8_10 && !isOfValkey(version);
}

/** The types that Redis and Valkey have without a module, and that balsa lacks. */
export type MissingRdbType = 'array' | 'bitmap' | 'expiring-set' | 'gcra' | 'path-hash';

const REDIS_TYPES: ReadonlyMap<number, readonly [since: number, type: MissingRdbType]> = new Map([
  [rdb.RDB_ARRAY, [rdb.RDB_VERSION_8_8, 'array']],
  [rdb.RDB_BITMAP, [rdb.RDB_VERSION_8_12, 'bitmap']],
  [rdb.RDB_SET_DEADLINES_LISTPACK, [rdb.RDB_VERSION_8_12, 'expiring-set']],
  [rdb.RDB_SET_DEADLINES, [rdb.RDB_VERSION_8_12, 'expiring-set']],
  [rdb.RDB_GCRA, [rdb.RDB_VERSION_8_12, 'gcra']],
]);

/** The missing type of a value with this first byte. Undefined: balsa has it, or does not know it. */
export function missingRdbType(type: number, version: number): MissingRdbType | undefined {
  if (isOfValkey(version))
    return type === rdb.RDB_VALKEY_PATH_HASH && version >= rdb.RDB_VERSION_VALKEY_9_2
      ? 'path-hash'
      : undefined;
  const [since, missing] = REDIS_TYPES.get(type) ?? [];
  return since !== undefined && version >= since ? missing : undefined;
}

/** How messages name a value of each. */
export const MISSING_VALUES: Readonly<Record<MissingRdbType, string>> = {
  array: 'an array',
  bitmap: 'a compressed bitmap',
  'expiring-set': 'a set whose members expire',
  gcra: 'a rate limiter',
  'path-hash': 'a path hash',
};
