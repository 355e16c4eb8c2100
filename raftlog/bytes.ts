/** Little-endian integers in byte arrays. No bounds checks: those are up to the caller. */

export function getU32(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24)) >>>
    0
  );
}

/** Exact up to 2^53; larger values are rounded, which {@link Number.isSafeInteger} detects. */
export function getU64(bytes: Uint8Array, at: number): number {
  const high = getU32(bytes, at + 4);
  return high === 0 ? getU32(bytes, at) : getU32(bytes, at) + high * 4294967296;
}

export function putU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

/** `value` must be a non-negative safe integer. */
export function putU64(bytes: Uint8Array, at: number, value: number): void {
  putU32(bytes, at, value >>> 0);
  putU32(bytes, at + 4, Math.floor(value / 4294967296));
}

/**
 * CRC-32C (Castagnoli, reflected polynomial 0x82f63b78), sixteen bytes per step. Sixteen tables of 256,
 * one per distance from the end of the step, make the lookups of a step independent of each other.
 */
const TABLES: Int32Array = makeTables();

/** Making a view takes about as long as this many bytes do without one. */
const VIEW_WORTH_BYTES = 256;
/** A larger buffer must not be kept alive for the sake of its view. */
const MAX_REMEMBERED_BYTES = 8 * 1024 * 1024;

/** The last buffer, and a view that reads four of its bytes at once: records come many to a buffer. */
const remembered: { bytes: Uint8Array; view: DataView } = {
  bytes: new Uint8Array(0),
  view: new DataView(new ArrayBuffer(0)),
};

/** The CRC-32C of all `bytes`, after bytes whose CRC is `seed`. Both are unsigned. */
export type Crc32c = (bytes: Uint8Array, seed: number) => number;

/** A call out of JavaScript takes about as long as this many bytes do here. */
const CALL_WORTH_BYTES = 512;
let accelerated: Crc32c | null = null;

/**
 * Has long ranges checksummed by `faster` in this thread, if that agrees with the built-in code on a sample.
 * Returns whether it does.
 */
export function accelerateCrc32c(faster: Crc32c): boolean {
  const sample = new Uint8Array(TABLES.buffer, 3, 5001);
  const seed = 0xfedcba98;
  if (faster(sample, seed) !== ~advance(~seed, sample, 0, sample.length) >>> 0) return false;
  accelerated = faster;
  return true;
}

/**
 * CRC-32C of `bytes[from .. to)`, as an unsigned 32-bit number. `seed` is the CRC of the preceding
 * bytes, or 0 to start.
 */
export function crc32c(bytes: Uint8Array, from: number, to: number, seed: number): number {
  if (to - from > CALL_WORTH_BYTES && accelerated !== null) {
    return accelerated(bytes.subarray(from, to), seed >>> 0);
  }
  // The state is signed inside, because V8 would box half of all unsigned values in a call.
  return ~advance(~seed, bytes, from, to) >>> 0;
}

/**
 * CRC-32C of the four bytes at `lengthAt`, then `bytes[from .. to)`, as records need it. The result is
 * signed, so that V8 need not box it. A view of the buffer is kept for the records that follow.
 */
export function recordCrc32c(
  bytes: Uint8Array,
  lengthAt: number,
  from: number,
  to: number,
  seed: number,
): number {
  const state = fold(getU32(bytes, lengthAt) ^ ~seed, 0);
  if (to - from > CALL_WORTH_BYTES) return crc32c(bytes, from, to, ~state) | 0;
  if (bytes !== remembered.bytes && isWorthView(bytes)) viewOf(bytes);
  return ~advance(state, bytes, from, to);
}

function isWorthView({ length }: Uint8Array): boolean {
  return length > VIEW_WORTH_BYTES && length <= MAX_REMEMBERED_BYTES;
}

function advance(state: number, bytes: Uint8Array, from: number, to: number): number {
  let c = state;
  let i = from;
  if (bytes === remembered.bytes || to - from > VIEW_WORTH_BYTES) {
    const view = bytes === remembered.bytes ? remembered.view : viewOf(bytes);
    for (; i + 16 <= to; i += 16) {
      c =
        fold(view.getInt32(i + 12, true), 0) ^
        fold(view.getInt32(i + 8, true), 4) ^
        fold(view.getInt32(i + 4, true), 8) ^
        fold(view.getInt32(i, true) ^ c, 12);
    }
    for (; i + 4 <= to; i += 4) c = fold(view.getInt32(i, true) ^ c, 0);
  }
  for (; i + 4 <= to; i += 4) c = fold(getU32(bytes, i) ^ c, 0);
  for (; i < to; i++) c = (TABLES[(c ^ (bytes[i] as number)) & 255] as number) ^ (c >>> 8);
  return c;
}

/** Returns what four bytes add to the CRC if they are `distance` bytes before the end of a step. */
function fold(word: number, distance: number): number {
  const at = distance << 8;
  return (
    (TABLES[at + 768 + (word & 255)] as number) ^
    (TABLES[at + 512 + ((word >>> 8) & 255)] as number) ^
    (TABLES[at + 256 + ((word >>> 16) & 255)] as number) ^
    (TABLES[at + (word >>> 24)] as number)
  );
}

function viewOf(bytes: Uint8Array): DataView {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (view.buffer.byteLength <= MAX_REMEMBERED_BYTES) {
    remembered.bytes = bytes;
    remembered.view = view;
  }
  return view;
}

function makeTables(): Int32Array {
  const tables = new Int32Array(16 * 256);
  for (let i = 0; i < tables.length; i++) {
    let c = i < 256 ? i : (tables[i - 256] as number);
    for (let bit = 0; bit < 8; bit++) c = c & 1 ? (c >>> 1) ^ 0x82f63b78 : c >>> 1;
    tables[i] = c;
  }
  return tables;
}
