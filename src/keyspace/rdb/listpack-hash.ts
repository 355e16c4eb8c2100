import { MAX_PACKED_CHARS } from '../hash/packed.ts';
import { HashValue } from '../hash/value.ts';
import { DEFAULT_LIMITS } from '../limits.ts';
import { MAX_PACKED_ELEMENT } from '../tables/packed.ts';
import { buildValue } from './build.ts';
import type { BuildContext, Built } from './codec.ts';
import { ListpackReader, readListpack } from './listpack.ts';
import { type Allowance, demand } from './malformed.ts';
import type { Reader } from './reader.ts';

const packed: Buffer = Buffer.allocUnsafeSlow(MAX_PACKED_CHARS);
/** Of the fields so far. */
const fingerprints: Int32Array = new Int32Array(MAX_PACKED_CHARS);

/**
 * Reads and builds a hash that is a listpack. Most files are full of small ones, so those become their
 * packed string without a string for each element. Throws `Malformed`.
 */
export function buildListpackHash(reader: Reader, context: BuildContext): Built {
  const bytes = reader.bytes();
  const value = smallHash(bytes, reader.allowance, context);
  if (value !== null) return { kind: 'value', value };
  const pairs = readListpack(bytes, reader.allowance);
  demand(pairs.length > 0 && pairs.length % 2 === 0, 'an empty hash, or half a pair');
  return buildValue({ type: 'hash', pairs, deadlines: undefined }, context);
}

/** Null: it is too large, or may have a field twice. */
function smallHash(bytes: Buffer, allowance: Allowance, context: BuildContext): HashValue | null {
  const { hashMaxListpackEntries, hashMaxListpackValue } = context.limits ?? DEFAULT_LIMITS;
  const longest = Math.min(hashMaxListpackValue, MAX_PACKED_ELEMENT);
  const elements = new ListpackReader(bytes, allowance);
  let size = 0;
  let fields = 0;
  while (elements.more) {
    elements.advance();
    const digits = elements.isText ? '' : String(elements.integer);
    const length = elements.isText ? elements.end - elements.start : digits.length;
    if (length > longest || size + 1 + length > MAX_PACKED_CHARS) return null;
    packed[size++] = length;
    if (digits !== '') for (let i = 0; i < length; i++) packed[size + i] = digits.charCodeAt(i);
    else
      for (let i = 0, at = elements.start; i < length; i++)
        packed[size + i] = bytes[at + i] as number;
    const isField = elements.count % 2 === 1;
    if (isField && (fields === hashMaxListpackEntries || !isNew(size, length, fields++)))
      return null;
    size += length;
  }
  demand(fields > 0 && elements.count === 2 * fields, 'an empty hash, or half a pair');
  return HashValue.ofPacked(context.hash, packed.latin1Slice(0, size), fields);
}

/** Notes the fingerprint of field number `index`. False if an earlier one has the same. */
function isNew(start: number, length: number, index: number): boolean {
  let print = length;
  for (let i = 0; i < length; i++)
    print = Math.imul(print ^ (packed[start + i] as number), 0x01000193);
  for (let i = 0; i < index; i++) if (fingerprints[i] === print) return false;
  fingerprints[index] = print;
  return true;
}
