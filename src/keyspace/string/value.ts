import { flat } from '../flat.ts';
import { MAX_INTEGER_CHARS, parseInteger } from '../integer-text.ts';
import { RawString } from './raw-string.ts';

/**
 * A string value in its cheapest form:
 * - a number or (beyond 2^53) a bigint for text that reads back as exactly that 64-bit integer,
 * - a latin1 string, one char per byte,
 * - a {@link RawString} for a value that is large or was edited in place.
 * `typeof` tells them apart. The form is unique only for values made by {@link stringOf} and never
 * edited: 10 and '10' are both possible (INCRBYFLOAT leaves text).
 */
export type StringValue = number | bigint | string | RawString;

/** Strings longer than this live outside V8's heap. */
export const LARGE_STRING_BYTES = 8192;

/** Most chars of a text that a slice keeps alive besides its own. */
const MAX_UNSEEN_CHARS = 512;

/** No string value may be longer: Redis's default `proto-max-bulk-len`. */
export const MAX_STRING_BYTES: number = 512 * 1024 * 1024;

/** The value for bytes as a client sent them. `text` has at most {@link LARGE_STRING_BYTES} chars. */
export function stringOf(text: string): StringValue {
  return parseInteger(text) ?? text;
}

/** The integer that a string value spells, as for {@link parseInteger}. */
export function integerOf(value: StringValue): number | bigint | undefined {
  switch (typeof value) {
    case 'number':
    case 'bigint':
      return value;
    case 'string':
      return parseInteger(value);
    default:
      return value.length > MAX_INTEGER_CHARS ? undefined : parseInteger(value.text());
  }
}

/** Length in bytes. */
export function lengthOf(value: StringValue): number {
  switch (typeof value) {
    case 'string':
      return value.length;
    case 'number':
    case 'bigint':
      return String(value).length;
    default:
      return rawLength(value);
  }
}

/**
 * Never read `length` of one variable both as a string and as an object, if it may also be a number. The
 * two reads share their type feedback, and Node 20's optimizer then moves the string's ahead of the type
 * check, which crashes the process on a small integer.
 */
function rawLength(raw: RawString): number {
  return raw.length;
}

/** The whole as latin1 text. Not for values that may be long: those do not fit in a JS string. */
export function textOf(value: StringValue): string {
  switch (typeof value) {
    case 'string':
      return value;
    case 'number':
    case 'bigint':
      return String(value);
    default:
      return value.text();
  }
}

/** The value as a bulk reply: text, or bytes that never change. */
export function replyOf(value: StringValue): string | Uint8Array {
  switch (typeof value) {
    case 'string':
      return value;
    case 'number':
    case 'bigint':
      return String(value);
    default:
      return value.share();
  }
}

/** Bytes `start` to `end` (exclusive) as a bulk reply. */
export function sliceOf(value: StringValue, start: number, end: number): string | Uint8Array {
  if (value instanceof RawString) return value.slice(start, end);
  const text = textOf(value);
  const slice = text.slice(start, end);
  // A view would keep alive the whole text, which may have been copied for this read.
  return text.length - slice.length > MAX_UNSEEN_CHARS ? flat(slice) : slice;
}
