import type { Span } from '../../base/bytes.ts';
import type { ByteReader } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';

/*
 * A length below 128 is one byte both as a varint and in a packed string. So the fields of most small hashes
 * are the same bytes in a cell and in the record of `snapshot-form.ts`, and are copied without any object.
 */
const LONGEST = 127;
const LISTPACK = 0;
const NO_DEADLINES = 0;

/** Writes what follows the tag of a packed hash. Returns false, with nothing written, if it cannot. */
export function writePackedHash({ block, start, length }: Span, into: ByteWriter): boolean {
  const { bytes } = block;
  let elements = 0;
  for (let at = start; at < start + length; at += 1 + (bytes[at] as number), elements++) {
    if ((bytes[at] as number) > LONGEST) return false;
  }
  into.byte(LISTPACK);
  into.varint(elements / 2);
  into.rawFrom(block, start, length);
  into.byte(NO_DEADLINES);
  return true;
}

/**
 * Reads a hash with this tag as a packed text of at most `most` chars, and its number of fields. Returns
 * null, with nothing read, if the next value is anything else.
 */
export function readPackedHash(
  from: ByteReader,
  tag: number,
  most: number,
): { readonly text: Span; readonly size: number } | null {
  const size = from.peek(2);
  if (from.peek(0) !== tag || from.peek(1) !== LISTPACK || size < 0 || size > LONGEST) return null;
  const start = 3;
  let end = start;
  for (let left = 2 * size; left > 0; left--) {
    const length = from.peek(end);
    if (length < 0 || length > LONGEST) return null;
    end += 1 + length;
  }
  if (end - start > most || from.peek(end) !== NO_DEADLINES) return null;
  from.pass(start);
  const text = from.spanOf(end - start);
  from.pass(1);
  return { text, size };
}
