/** The polynomial 0xad93d23594c935a9 (Jones), bit-reversed, as two halves. */
const POLYNOMIAL_HIGH = 0x95ac9329;
const POLYNOMIAL_LOW = 0xac4bc9b5;

/** Bytes processed per step. */
const SLICE = 8;

/**
 * At `k * 256 + b`: low and high halves of the effect on the checksum of byte `b` followed by `k`
 * zero bytes. With eight such tables, one step processes eight bytes.
 */
const LOW: Int32Array = new Int32Array(SLICE * 256);
const HIGH: Int32Array = new Int32Array(SLICE * 256);

fillTables();

function fillTables(): void {
  for (let byte = 0; byte < 256; byte++) {
    let low = byte;
    let high = 0;
    for (let bit = 0; bit < 8; bit++) {
      const carry = low & 1;
      low = (low >>> 1) | (high << 31);
      high >>>= 1;
      if (carry === 1) {
        low ^= POLYNOMIAL_LOW;
        high ^= POLYNOMIAL_HIGH;
      }
    }
    LOW[byte] = low;
    HIGH[byte] = high;
  }
  for (let i = 256; i < SLICE * 256; i++) {
    const low = LOW[i - 256] as number;
    const high = HIGH[i - 256] as number;
    LOW[i] = ((low >>> 8) | (high << 24)) ^ (LOW[low & 0xff] as number);
    HIGH[i] = (high >>> 8) ^ (HIGH[low & 0xff] as number);
  }
}

/** The two halves of a CRC-64, each signed. */
export interface Crc64 {
  readonly low: number;
  readonly high: number;
}

export const NO_BYTES: Crc64 = { low: 0, high: 0 };

/**
 * CRC-64 of bytes `start` to `end` with Redis's parameters: nothing inverted, initial value 0.
 * `before`: that of the bytes that precede them.
 */
export function crc64(
  bytes: Uint8Array,
  start: number,
  end: number,
  before: Crc64 = NO_BYTES,
): Crc64 {
  let { low, high } = before;
  let at = start;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (const last = end - SLICE; at <= last; at += SLICE) {
    const a = low ^ view.getInt32(at, true);
    const b = high ^ view.getInt32(at + 4, true);
    const i0 = 1792 + (a & 0xff);
    const i1 = 1536 + ((a >>> 8) & 0xff);
    const i2 = 1280 + ((a >>> 16) & 0xff);
    const i3 = 1024 + (a >>> 24);
    const i4 = 768 + (b & 0xff);
    const i5 = 512 + ((b >>> 8) & 0xff);
    const i6 = 256 + ((b >>> 16) & 0xff);
    const i7 = b >>> 24;
    low =
      (LOW[i0] as number) ^
      (LOW[i1] as number) ^
      (LOW[i2] as number) ^
      (LOW[i3] as number) ^
      (LOW[i4] as number) ^
      (LOW[i5] as number) ^
      (LOW[i6] as number) ^
      (LOW[i7] as number);
    high =
      (HIGH[i0] as number) ^
      (HIGH[i1] as number) ^
      (HIGH[i2] as number) ^
      (HIGH[i3] as number) ^
      (HIGH[i4] as number) ^
      (HIGH[i5] as number) ^
      (HIGH[i6] as number) ^
      (HIGH[i7] as number);
  }
  for (; at < end; at++) {
    const i = (low ^ (bytes[at] as number)) & 0xff;
    low = ((low >>> 8) | (high << 24)) ^ (LOW[i] as number);
    high = (high >>> 8) ^ (HIGH[i] as number);
  }
  return { low, high };
}
