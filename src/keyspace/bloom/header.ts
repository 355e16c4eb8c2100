import { Writer } from '../rdb/writer.ts';
import { ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import { type Layout, MAX_HALVINGS, problemOf, type SubFilter, total } from './layout.ts';

/**
 * A header is a layout as the first chunk of BF.SCANDUMP has it. Snapshots and patches use it too. All is
 * little-endian: items (u64); sub-filters, options, expansion (u32); then for each sub-filter bytes, bits,
 * items (u64); error rate, bits per item (f64); hashes (u32), capacity (u64), power (u8).
 */
const START_BYTES = 20;
const SUB_FILTER_BYTES = 53;

export function encodeHeader(layout: Layout): Buffer {
  const { options, expansion, subFilters } = layout;
  const length = START_BYTES + subFilters.length * SUB_FILTER_BYTES;
  const into = new Writer(length, length);
  into.int64(total(layout, 'items'));
  for (const number of [subFilters.length, options, expansion]) into.uint32(number);
  for (const sub of subFilters) {
    for (const number of [sub.bytes, 8 * sub.bytes, sub.items]) into.int64(number);
    into.double(sub.errorRate);
    into.double(sub.bitsPerItem);
    into.uint32(sub.hashes);
    into.int64(sub.capacity);
    into.byte(sub.power);
  }
  return into.written();
}

/** Undefined if it is not the header of a filter that balsa can hold. */
export function decodeHeader(header: Buffer): Layout | undefined {
  const count = (header.length - START_BYTES) / SUB_FILTER_BYTES;
  if (count < 1 || count > MAX_HALVINGS) return undefined;
  const from = new ByteReader(header);
  const uint64 = (): number => from.uint32() + from.uint32() * 0x1_0000_0000;
  const items = uint64();
  if (from.uint32() !== count) return undefined;
  const subFilters: SubFilter[] = [];
  const layout = { options: from.uint32(), expansion: from.uint32(), subFilters };
  while (from.remaining > 0) {
    const [bytes, bits, items] = [uint64(), uint64(), uint64()];
    if (bits !== 8 * bytes) return undefined;
    const [errorRate, bitsPerItem] = [from.double(), from.double()];
    const [hashes, capacity, power] = [from.uint32(), uint64(), from.byte()];
    subFilters.push({ capacity, errorRate, hashes, bitsPerItem, bytes, power, items });
  }
  return problemOf(layout, items) === null ? layout : undefined;
}

/** Writes the header's length, then the header. */
export function writeLayout(layout: Layout, into: ByteWriter): void {
  const header = encodeHeader(layout);
  into.varint(header.length);
  into.raw(header);
}

export function readLayout(from: ByteReader): Layout {
  const layout = decodeHeader(from.raw(from.varint()));
  if (layout === undefined) throw new Malformed('a Bloom filter with a bad header');
  return layout;
}
