import { crc32c } from '../../../../raftlog/index.ts';
import { reseededCrc32c } from '../../../base/crc-reseed.ts';
import { RecordPlace } from '../../../keyspace/snapshot/writing.ts';
import type { SnapshotEntry, SnapshotRange } from '../../../world/snapshot-store.ts';

/**
 * How records are stored. Key: a tag, the generation (u32; a whole snapshot from another node is a
 * new one), then the place of the record: id (u48), part (u32), snapshot (u32) and piece (u16), all
 * big endian, so that the store sorts by these numbers. Value: CRC-32C (u32) of the key after the
 * generation and of the rest of the value, number of pieces (u16), bytes, little endian.
 */
export const RECORD_TAG = 2;
const GENERATION_AT = 1;
const PLACE_AT = 5;
const PART_AT: number = PLACE_AT + 6;
const SNAPSHOT_AT: number = PART_AT + 4;
const PIECE_AT: number = SNAPSHOT_AT + 4;
export const RECORD_KEY_BYTES: number = PIECE_AT + 2;
const SUM_BYTES = 4;
const VALUE_HEAD_BYTES = 6;

/** Records are split into pieces of this many bytes, so that a large value holds up nothing else. */
export const PIECE_BYTES: number = 128 * 1024;

export interface Piece {
  readonly place: RecordPlace;
  readonly piece: number;
  /** 0: a tombstone. */
  readonly pieces: number;
  /** CRC-32C of this piece. */
  readonly sum: number;
  /** A view of the value. */
  readonly bytes: Buffer;
}

function recordKey(generation: number, place: RecordPlace, piece: number): Buffer {
  const key = Buffer.allocUnsafe(RECORD_KEY_BYTES);
  key[0] = RECORD_TAG;
  key.writeUInt32BE(generation, GENERATION_AT);
  key.writeUIntBE(place.id, PLACE_AT, 6);
  key.writeUInt32BE(place.part, PART_AT);
  key.writeUInt32BE(place.snapshot, SNAPSHOT_AT);
  key.writeUInt16BE(piece, PIECE_AT);
  return key;
}

/**
 * Splits a record into the pieces to store. Returns its checksum: the sum of those of its pieces,
 * modulo 2^32. With `scratch`, from {@link pieceScratch}, each value is valid only until `put` returns.
 */
export function cutRecord(
  record: { readonly generation: number; readonly place: RecordPlace; readonly payload: Buffer },
  put: (key: Buffer, value: Buffer) => void,
  scratch?: Buffer,
): number {
  const { generation, place, payload } = record;
  const pieces = Math.max(1, Math.ceil(payload.length / PIECE_BYTES));
  let sum = 0;
  for (let piece = 0; piece < pieces; piece++) {
    const key = recordKey(generation, place, piece);
    const bytes =
      pieces === 1 ? payload : payload.subarray(piece * PIECE_BYTES, (piece + 1) * PIECE_BYTES);
    const length = VALUE_HEAD_BYTES + bytes.length;
    const value = scratch ?? Buffer.allocUnsafe(length);
    value.writeUInt16LE(pieces, SUM_BYTES);
    value.set(bytes, VALUE_HEAD_BYTES);
    const crc = sumOf(key, value, length);
    value.writeUInt32LE(crc, 0);
    sum = (sum + crc) >>> 0;
    put(key, scratch?.subarray(0, length) ?? value);
  }
  return sum;
}

/** Memory for any one piece. */
export function pieceScratch(): Buffer {
  return Buffer.allocUnsafeSlow(VALUE_HEAD_BYTES + PIECE_BYTES);
}

/** Marks a part that has no record in the newest snapshot: a record without pieces. */
export function tombstone(generation: number, place: RecordPlace): SnapshotEntry {
  const key = recordKey(generation, place, 0);
  const value = Buffer.alloc(VALUE_HEAD_BYTES);
  value.writeUInt32LE(sumOf(key, value), 0);
  return { key, value };
}

/** The keys of a record that has this many pieces. */
export function recordKeys(generation: number, place: RecordPlace, pieces: number): Buffer[] {
  const keys: Buffer[] = [];
  for (let piece = 0; piece < pieces; piece++) keys.push(recordKey(generation, place, piece));
  return keys;
}

function sumOf(key: Buffer, value: Buffer, length: number = value.length): number {
  return crc32c(value, SUM_BYTES, length, seedOf(key)) >>> 0;
}

function seedOf(key: Buffer): number {
  return crc32c(key, PLACE_AT, key.length, 0);
}

/** The CRC-32C of a piece's whole value, which follows from the checksum that it begins with. */
export function valueSumOf(key: Buffer, value: Buffer): number {
  const ofHead = crc32c(value, 0, SUM_BYTES, 0);
  return reseededCrc32c(value.readUInt32LE(0), value.length - SUM_BYTES, seedOf(key), ofHead);
}

/** Decodes an entry of the store, or says why it is invalid. */
export function readPiece({ key, value }: SnapshotEntry): Piece | string {
  if (key.length !== RECORD_KEY_BYTES || key[0] !== RECORD_TAG) return 'invalid record key';
  const id = key.readUIntBE(PLACE_AT, 6);
  const part = key.readUInt32BE(PART_AT);
  const snapshot = key.readUInt32BE(SNAPSHOT_AT);
  const piece = key.readUInt16BE(PIECE_AT);
  if (value.length < VALUE_HEAD_BYTES)
    return `record ${id}/${part} of snapshot ${snapshot} is truncated`;
  const sum = value.readUInt32LE(0);
  if (sum !== sumOf(key, value)) {
    return `record ${id}/${part} of snapshot ${snapshot} is damaged: its checksum does not match`;
  }
  const pieces = value.readUInt16LE(SUM_BYTES);
  const bytes = value.subarray(VALUE_HEAD_BYTES);
  return { place: new RecordPlace(id, part, snapshot), piece, pieces, sum, bytes };
}

/** All records of a generation, or those with ids from `firstId` on, before `endId`. */
export function recordRange(
  generation: number,
  firstId = 0,
  endId: number = 2 ** 48 - 1,
): SnapshotRange {
  return {
    from: recordKey(generation, new RecordPlace(firstId, 0, 0), 0),
    to: recordKey(generation, new RecordPlace(endId, 0, 0), 0),
  };
}

/** All records of older generations. */
export function olderRange(generation: number): SnapshotRange {
  const { from } = recordRange(0);
  return { from, to: recordRange(generation).from };
}

/** The key of the same record in another generation. */
export function withGeneration(key: Buffer, generation: number): Buffer {
  const moved = Buffer.from(key);
  moved.writeUInt32BE(generation, GENERATION_AT);
  return moved;
}
