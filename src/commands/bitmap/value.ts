import { RawString } from '../../keyspace/string/raw-string.ts';
import { type StringValue, textOf } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';
import { parseInteger } from '../../resp/numbers.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import { limitsOf } from '../limits/stored.ts';

/** Bits a string can have; every bit offset is below this. */
export const MAX_BITS: number = 2 ** 32;

export const BIT_OFFSET_ERROR: ErrorReply = new ErrorReply(
  'ERR bit offset is not an integer or out of range',
);

/** A string value that can be read byte by byte; bytes past its end are 0. */
export type Readable = string | RawString;

export function readableOf(value: StringValue | undefined): Readable {
  if (value === undefined) return '';
  return value instanceof RawString ? value : textOf(value);
}

export function byteOrZero(value: Readable, i: number): number {
  if (i >= value.length) return 0;
  return typeof value === 'string' ? value.charCodeAt(i) : value.byteAt(i);
}

/** All bytes of a value, for immediate use: do not keep them. */
export function bytesOf(value: StringValue): Buffer {
  return value instanceof RawString ? value.view() : Buffer.from(textOf(value), 'latin1');
}

/** The value in editable form: a new one unless it already is. */
export function editable(value: StringValue | undefined): RawString {
  if (value instanceof RawString) return value;
  return RawString.ofText(value === undefined ? '' : textOf(value));
}

/** Records a change to `raw`, which {@link editable} made from `old`. */
export function noteEdit(
  context: RunContext,
  key: string,
  { old, raw }: { readonly old: StringValue | undefined; readonly raw: RawString },
  changes = 1,
): void {
  if (raw === old) context.db.touch(key, changes);
  else context.db.update(key, raw, changes);
}

/** Argument `i` as a bit offset. */
export function readBitOffset(args: Args, i: number): number | ErrorReply {
  const offset = Number(parseInteger(args.buffer, args.start(i), args.end(i)) ?? -1);
  return offset < 0 || offset >= MAX_BITS ? BIT_OFFSET_ERROR : offset;
}

/** Whether a bit lies past `proto-max-bulk-len`. */
export function isPastLimit({ keyspace }: RunContext, offset: number): boolean {
  return offset >= 8 * limitsOf(keyspace).protoMaxBulkLen;
}
