/** RDB files and DUMP payloads that are put together byte by byte. */
import { crc64 } from '../../src/keyspace/rdb/crc64.ts';
import { ListpackWriter } from '../../src/keyspace/rdb/listpack-writer.ts';
import { Writer } from '../../src/keyspace/rdb/writer.ts';

/** Numbers are bytes, texts are strings of the format, and buffers are copied. */
export type Item = number | string | Buffer;

function encoded(...items: readonly Item[]): Buffer {
  const writer = new Writer();
  for (const item of items) {
    if (typeof item === 'number') writer.byte(item);
    else if (typeof item === 'string') writer.text(item);
    else writer.rawBytes(item);
  }
  return writer.written();
}

/** A file without a checksum. */
export function file(header: string, ...items: readonly Item[]): Buffer {
  return encoded(Buffer.from(header), ...items, 255, Buffer.alloc(8));
}

/** A payload as latin1 text, with its checksum or with zero in its place. */
export function payload(version: number, items: readonly Item[], hasChecksum = true): string {
  const bytes = encoded(...items, version & 0xff, version >> 8, Buffer.alloc(8));
  const { low, high } = crc64(bytes, 0, bytes.length - 8);
  if (hasChecksum) {
    bytes.writeInt32LE(low, bytes.length - 8);
    bytes.writeInt32LE(high, bytes.length - 4);
  }
  return bytes.toString('latin1');
}

export function int64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(value));
  return bytes;
}

export function length(value: number | bigint): Buffer {
  const writer = new Writer();
  writer.length(value);
  return writer.written();
}

/** A listpack, as the content of a string. */
export function listpack(...elements: readonly (string | number)[]): string {
  const writer = new ListpackWriter();
  for (const element of elements) {
    if (typeof element === 'number') writer.integer(element);
    else writer.text(Buffer.from(element, 'latin1'), 0, element.length);
  }
  return writer.finish().toString('latin1');
}
