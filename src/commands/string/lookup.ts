import type { Database } from '../../keyspace/database.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { lengthOf, replyOf, type StringValue } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import { STRING_TOO_LONG, WRONG_TYPE } from '../errors.ts';
import { limitsOf } from '../limits/stored.ts';

const RAW_BYTES = 400;

/** The string at `key` for a read. */
export function readString(context: RunContext, key: string): StringValue | undefined | ErrorReply {
  const value = context.db.lookupRead(key, context.now);
  return value === undefined || isString(value) ? value : WRONG_TYPE;
}

/**
 * A value as a reply: see {@link replyOf}. The bytes of a large value stay in memory as long as the
 * reply, even if the value is changed meanwhile.
 */
export function answerOf(
  { budget }: Pick<RunContext, 'budget'>,
  value: StringValue,
): string | Uint8Array {
  if (value instanceof RawString) budget.raw(value.length);
  return replyOf(value);
}

/** Charges for a string that grows to `length`, even if only by zeros. */
export function spendGrowth(
  { budget }: RunContext,
  old: StringValue | undefined,
  length: number,
): void {
  const before = old === undefined ? 0 : lengthOf(old);
  if (length <= before) return;
  budget.raw(length - before);
  // Becoming raw bytes creates objects beside them.
  if (!(old instanceof RawString)) budget.spendBytes(RAW_BYTES);
}

/** The string at `key` for a write. */
export function findString(db: Database, key: string): StringValue | undefined | ErrorReply {
  const value = db.lookupWrite(key);
  return value === undefined || isString(value) ? value : WRONG_TYPE;
}

/** What to store so that `key` has `value`: the key's own string, if that could take the content. */
export function storable(db: Database, key: string, value: StringValue): StringValue {
  // A journal charges an edit otherwise than a replacement, and nodes differ in which they would make.
  if (!(value instanceof RawString) || db.journal !== undefined) return value;
  const old = db.lookupWrite(key);
  return old instanceof RawString && old.takeContent(value) ? old : value;
}

export function checkLength({ keyspace }: RunContext, length: number): ErrorReply | null {
  return length > limitsOf(keyspace).protoMaxBulkLen ? STRING_TOO_LONG : null;
}
