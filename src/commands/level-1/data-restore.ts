import { hasGoodFooter, holdsModuleValue, versionOf } from '../../keyspace/rdb/dump.ts';
import { RDB_VERSION_7_4 } from '../../keyspace/rdb/rdb-type.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import { BAD_DATA, BAD_FOOTER, parseOptions, parseTtl } from '../keys/dump.ts';
import { readRestored } from '../keys/restored.ts';

/** Level 1 reads payloads up to Redis 7.4, and checks them before it looks at the key. */
export function rejectsRestore(args: Args): ErrorReply | null {
  const options = parseOptions(args);
  if (isError(options)) return options;
  const ttl = parseTtl(args);
  if (isError(ttl)) return ttl;
  const payload = args.buffer.subarray(args.start(3), args.end(3));
  if (isTooNew(payload) || !hasGoodFooter(payload)) return BAD_FOOTER;
  return holdsModuleValue(payload) || readRestored(payload) === undefined ? BAD_DATA : null;
}

/** The same limit for libraries. */
export function rejectsFunctionRestore(args: Args): ErrorReply | null {
  return hasGoodPolicy(args) && isTooNew(args.bytes(2)) ? BAD_FOOTER : null;
}

/** Levels up to 4 read libraries up to Redis 8.8 and Valkey 9.0, and only with a checksum. */
export function rejectsNewerFunctions(args: Args): ErrorReply | null {
  return hasGoodPolicy(args) && !hasGoodFooter(args.bytes(2)) ? BAD_FOOTER : null;
}

/** Errors in the other arguments of FUNCTION RESTORE come before those of its payload. */
function hasGoodPolicy(args: Args): boolean {
  const hasPolicy =
    args.count === 4 && ['FLUSH', 'APPEND', 'REPLACE'].some((one) => args.is(3, one));
  return args.count === 3 || hasPolicy;
}

function isTooNew(payload: Buffer): boolean {
  return (versionOf(payload) ?? 0) > RDB_VERSION_7_4;
}
