import { versionOf } from '../keyspace/rdb/dump.ts';
import { moduleName } from '../keyspace/rdb/module.ts';
import { RDB_MODULE } from '../keyspace/rdb/rdb-type.ts';
import { missingRdbType } from '../keyspace/rdb/versions.ts';
import { typeOfModule } from '../keyspace/types/registry.ts';
import type { Args } from '../resp/args.ts';

/** A type's name for people, its name in files and lists of skipped keys, and the names of its commands. */
type MissingType = readonly [name: string, id: string, commands: RegExp];

/** The data types of Redis 8 and Valkey 9 that balsa lacks. */
const TYPES: readonly MissingType[] = [
  [
    'array',
    'array',
    /^ar(count|del|delrange|get|getrange|grep|info|insert|lastitems|len|mget|mset|next|op|ring|scan|seek|set)$/i,
  ],
  [
    'vector set',
    'vectorset',
    /^v(add|card|dim|emb|getattr|info|ismember|links|randmember|range|rem|setattr|sim)$/i,
  ],
  ['time series', 'TSDB-TYPE', /^ts\./i],
  ['cuckoo filter', 'MBbloomCF', /^cf\./i],
  ['count-min sketch', 'CMSk-TYPE', /^cms\./i],
  ['top-k', 'TopK-TYPE', /^topk\./i],
  ['t-digest', 'TDIS-TYPE', /^tdigest\./i],
  ['suggestion dictionary', 'trietype0', /^ft\.sug(add|del|get|len)$/i],
  ['path hash', 'path-hash', /^ph(m?set|m?get|getall|del\w*)$/i],
];

/** A module's value begins with its first byte, the mark of a 64-bit number, and the id of its type. */
const MODULE_ID_AT = 2;

function typeWith(commandName: string): MissingType | undefined {
  return TYPES.find(([, , commands]) => commands.test(commandName));
}

/** The name of the missing type that this command, in any case, belongs to. Null for any other. */
export function missingTypeOf(commandName: string): string | null {
  return typeWith(commandName)?.[0] ?? null;
}

/**
 * For a write that a source has sent: the id of the missing type that its first argument, a key, has
 * afterwards. Further keys of such a write already have that type. Null for any other write.
 */
export function missingTypeWrittenBy(args: Args): string | null {
  if (args.count < 2) return null;
  const isRestore = args.count > 3 && (args.is(0, 'RESTORE') || args.is(0, 'RESTORE-ASKING'));
  if (!isRestore) return typeWith(args.string(0))?.[1] ?? null;
  const payload = args.buffer.subarray(args.start(3), args.end(3));
  const version = versionOf(payload);
  if (version === undefined) return null;
  if (payload[0] !== RDB_MODULE) return missingRdbType(payload[0] ?? 0, version) ?? null;
  const name = moduleName(payload.readBigUInt64BE(MODULE_ID_AT));
  return typeOfModule(name) === undefined ? name : null;
}

/** What the sender of such a command is told. Null for any other command. */
export function missingTypeReason(commandName: string): string | null {
  const type = missingTypeOf(commandName);
  if (type === null) return null;
  return `Not supported: balsa has no ${type} type. See "Missing data types" in docs/commands.md.`;
}
