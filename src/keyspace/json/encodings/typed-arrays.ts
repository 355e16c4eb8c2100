/** The tags of CBOR under which Redis stores arrays of numbers (RFC 8746). All are little-endian. */

export interface ElementType {
  readonly bytes: number;
  readonly isFloat: boolean;
  read(from: Buffer, at: number): number | bigint;
}

/** RFC 8746 has no tag for bfloat16, so Redis uses this one. */
const BFLOAT16_TAG = 65536;

const HALF_FRACTIONS = 1024;
const HALF_TOP_EXPONENT = 31;
/** The least positive half float, 2^-24. */
const HALF_UNIT: number = 1 / 16777216;

const single: DataView = new DataView(new ArrayBuffer(4));

/** The value of the 16 bits of an IEEE 754 half float. */
export function halfFloat(bits: number): number {
  const exponent = (bits >> 10) & HALF_TOP_EXPONENT;
  const fraction = bits % HALF_FRACTIONS;
  const sign = bits < 0x8000 ? 1 : -1;
  if (exponent === HALF_TOP_EXPONENT) return fraction === 0 ? sign * Infinity : Number.NaN;
  const units = exponent === 0 ? fraction : (HALF_FRACTIONS + fraction) * (1 << (exponent - 1));
  return sign * units * HALF_UNIT;
}

/** A bfloat16 is the upper half of a single float. */
function brainFloat(bits: number): number {
  single.setInt32(0, bits << 16);
  return single.getFloat32(0);
}

function integers(bytes: number, read: ElementType['read']): ElementType {
  return { bytes, isFloat: false, read };
}

function floats(bytes: number, read: ElementType['read']): ElementType {
  return { bytes, isFloat: true, read };
}

export const TYPED_ARRAYS: ReadonlyMap<number | bigint, ElementType> = new Map([
  [64, integers(1, (from, at) => from.readUInt8(at))],
  [69, integers(2, (from, at) => from.readUInt16LE(at))],
  [70, integers(4, (from, at) => from.readUInt32LE(at))],
  [71, integers(8, (from, at) => from.readBigUInt64LE(at))],
  [72, integers(1, (from, at) => from.readInt8(at))],
  [77, integers(2, (from, at) => from.readInt16LE(at))],
  [78, integers(4, (from, at) => from.readInt32LE(at))],
  [79, integers(8, (from, at) => from.readBigInt64LE(at))],
  [84, floats(2, (from, at) => halfFloat(from.readUInt16LE(at)))],
  [85, floats(4, (from, at) => from.readFloatLE(at))],
  [86, floats(8, (from, at) => from.readDoubleLE(at))],
  [BFLOAT16_TAG, floats(2, (from, at) => brainFloat(from.readUInt16LE(at)))],
]);
