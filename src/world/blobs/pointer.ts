import { crc32c } from '../../../raftlog/index.ts';

/** Where a large value is. The index holds this in its place. */
export interface Pointer {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
  /** CRC-32C of the value. */
  readonly sum: number;
}

/** No record of a snapshot begins like this: it would have 65,535 pieces. */
const MAGIC: Buffer = Buffer.from('blob\xff\xff', 'latin1');
const FILE_AT = 6;
const OFFSET_AT = 12;
const LENGTH_AT = 16;
const SUM_AT = 20;
const CHECK_AT = 24;
const POINTER_BYTES = 28;

/** Whether a value of the index is meant as a pointer. It may still be damaged. */
export function isPointer(value: Buffer): boolean {
  return value.length === POINTER_BYTES && MAGIC.compare(value, 0, FILE_AT) === 0;
}

export function packPointer(key: Buffer, { file, offset, length, sum }: Pointer): Buffer {
  const bytes = Buffer.allocUnsafe(POINTER_BYTES);
  bytes.set(MAGIC);
  bytes.writeUIntLE(file, FILE_AT, 6);
  bytes.writeUInt32LE(offset, OFFSET_AT);
  bytes.writeUInt32LE(length, LENGTH_AT);
  bytes.writeUInt32LE(sum, SUM_AT);
  bytes.writeUInt32LE(crc32c(bytes, 0, CHECK_AT, sumOf(key)), CHECK_AT);
  return bytes;
}

/** Null unless `bytes` are an intact pointer for this key. */
export function unpackPointer(key: Buffer, bytes: Buffer): Pointer | null {
  if (!isPointer(bytes)) return null;
  if (bytes.readUInt32LE(CHECK_AT) !== crc32c(bytes, 0, CHECK_AT, sumOf(key))) return null;
  return {
    file: bytes.readUIntLE(FILE_AT, 6),
    offset: bytes.readUInt32LE(OFFSET_AT),
    length: bytes.readUInt32LE(LENGTH_AT),
    sum: bytes.readUInt32LE(SUM_AT),
  };
}

export function sumOf(bytes: Buffer): number {
  return crc32c(bytes, 0, bytes.length, 0);
}
