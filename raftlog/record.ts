import { crc32c, getU32, getU64, putU32, putU64, recordCrc32c } from './bytes.ts';

/**
 * One entry as bytes (FORMAT.md, "Record"): a header of 32 bytes, then the payload. Records are the
 * same on every node of a cluster: one node encodes them, the others check them and append them
 * unchanged.
 */
export const RECORD_HEADER_BYTES = 32;
/** A record must fit in an unsigned 32-bit length, header included. */
export const MAX_PAYLOAD_BYTES: number = 0xffffffff - RECORD_HEADER_BYTES;

const LENGTH = 0;
const HEADER_CRC = 4;
const CHAIN = 8;
const KIND = 12;
const FLAGS = 13;
const INDEX = 16;
const TERM = 24;

/**
 * Writes the header of a record whose payload is already at `target[at + 32 .. at + 32 + payloadBytes)`.
 * Takes the previous entry's `chain`, and returns this one's. An argument object would cost an allocation per
 * entry.
 */
export function sealRecord(
  target: Uint8Array,
  at: number,
  index: number,
  term: number,
  kind: number,
  payloadBytes: number,
  chain: number,
): number {
  putU32(target, at + LENGTH, payloadBytes);
  target[at + KIND] = kind;
  target[at + FLAGS] = 0;
  target[at + FLAGS + 1] = 0;
  target[at + FLAGS + 2] = 0;
  putU64(target, at + INDEX, index);
  putU64(target, at + TERM, term);
  const next = chainOver(target, at, at + RECORD_HEADER_BYTES + payloadBytes, chain | 0);
  putU32(target, at + CHAIN, next);
  putU32(target, at + HEADER_CRC, headerCrc(target, at));
  return next >>> 0;
}

/** Length of the whole record, header included. */
export function recordBytes(buffer: Uint8Array, at: number): number {
  return RECORD_HEADER_BYTES + getU32(buffer, at + LENGTH);
}

export function recordIndex(buffer: Uint8Array, at: number): number {
  return getU64(buffer, at + INDEX);
}

export function recordTerm(buffer: Uint8Array, at: number): number {
  return getU64(buffer, at + TERM);
}

export function recordKind(buffer: Uint8Array, at: number): number {
  return buffer[at + KIND] as number;
}

/** The stored chain: CRC-32C over this entry and all before it. */
export function recordChain(buffer: Uint8Array, at: number): number {
  return getU32(buffer, at + CHAIN);
}

/** Start of the payload of the record at `at`; it ends at `at + recordBytes(buffer, at)`. */
export function payloadStart(at: number): number {
  return at + RECORD_HEADER_BYTES;
}

/**
 * Checks the record at `at`, which must not extend beyond `end`, as the successor of an entry with chain
 * `chain`. Returns its own chain, or -1 if it is damaged, cut short, or follows another entry.
 */
export function checkRecord(buffer: Uint8Array, at: number, end: number, chain: number): number {
  if (end - at < RECORD_HEADER_BYTES || !checkRecordHeader(buffer, at)) return -1;
  const recordEnd = at + recordBytes(buffer, at);
  if (recordEnd > end) return -1;
  const next = chainOver(buffer, at, recordEnd, chain | 0) >>> 0;
  return next === recordChain(buffer, at) ? next : -1;
}

/** Runs of this many records or more are checked at once, if they average at most `MAX_MEAN_BYTES`. */
const MIN_JOINED_RECORDS = 8;
const MAX_MEAN_BYTES = 512;
const MAX_JOINED_BYTES: number = 512 * 1024;
/** Scratch space of {@link joinedChain}. */
let joined: Uint8Array | null = null;

/**
 * Checks that `buffer` holds exactly `count` intact records, which follow an entry with chain `chain`.
 * Returns where each begins, or null.
 */
export function checkRecords(buffer: Uint8Array, count: number, chain: number): number[] | null {
  const end = buffer.length;
  if (count * RECORD_HEADER_BYTES > end) return null;
  const isJoined =
    count >= MIN_JOINED_RECORDS && end <= Math.min(count * MAX_MEAN_BYTES, MAX_JOINED_BYTES);
  const starts = new Array<number>(count);
  let next = chain;
  let at = 0;
  for (let i = 0; i < count; i++) {
    if (!isJoined) next = checkRecord(buffer, at, end, next);
    else if (end - at < RECORD_HEADER_BYTES || !checkRecordHeader(buffer, at)) return null;
    if (next < 0) return null;
    starts[i] = at;
    at += recordBytes(buffer, at);
  }
  if (at !== end) return null;
  if (!isJoined) return starts;
  const last = recordChain(buffer, starts[count - 1] as number);
  return joinedChain(buffer, starts, chain) === last ? starts : null;
}

/**
 * Computes a run's last chain in one pass. A chain covers all of a record but its two checksums, so copying
 * the run without those makes one range, long enough for the processor's CRC instruction.
 */
function joinedChain(buffer: Uint8Array, starts: readonly number[], chain: number): number {
  joined ??= new Uint8Array(MAX_JOINED_BYTES);
  joined.set(buffer);
  let length = HEADER_CRC;
  for (let i = 0; i < starts.length; i++) {
    const from = (starts[i] as number) + KIND;
    const to = i + 1 < starts.length ? (starts[i + 1] as number) + HEADER_CRC : buffer.length;
    joined.copyWithin(length, from, to);
    length += to - from;
  }
  return crc32c(joined, 0, length, chain);
}

/** Whether the 32 bytes at `at` are a record header. Does not check the payload. */
export function checkRecordHeader(buffer: Uint8Array, at: number): boolean {
  return (
    getU32(buffer, at + HEADER_CRC) === headerCrc(buffer, at) >>> 0 &&
    buffer[at + FLAGS] === 0 &&
    buffer[at + FLAGS + 1] === 0 &&
    buffer[at + FLAGS + 2] === 0 &&
    Number.isSafeInteger(recordIndex(buffer, at)) &&
    Number.isSafeInteger(recordTerm(buffer, at))
  );
}

/** The chain over the header at `at` only; readers of long payloads continue from it. */
export function chainOverHeader(buffer: Uint8Array, at: number, chain: number): number {
  return chainOver(buffer, at, at + RECORD_HEADER_BYTES, chain | 0) >>> 0;
}

/** The chain covers the length and everything from the kind on, so neither of the two checksums. */
function chainOver(buffer: Uint8Array, at: number, end: number, chain: number): number {
  return recordCrc32c(buffer, at + LENGTH, at + KIND, end, chain);
}

function headerCrc(buffer: Uint8Array, at: number): number {
  return recordCrc32c(buffer, at + LENGTH, at + CHAIN, at + RECORD_HEADER_BYTES, 0);
}
