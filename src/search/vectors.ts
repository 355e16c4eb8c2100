export const ELEMENT_TYPES = [
  'FLOAT32',
  'FLOAT64',
  'FLOAT16',
  'BFLOAT16',
  'INT8',
  'UINT8',
] as const;
export const METRICS = ['L2', 'IP', 'COSINE'] as const;

export interface VectorShape {
  readonly element: (typeof ELEMENT_TYPES)[number];
  readonly dimensions: number;
  readonly metric: (typeof METRICS)[number];
}

type Format = readonly [bytes: number, read: (view: DataView, at: number) => number];

const scratch: DataView = new DataView(new ArrayBuffer(4));

const FORMATS: Readonly<Record<VectorShape['element'], Format>> = {
  FLOAT32: [4, (view, at) => view.getFloat32(at, true)],
  FLOAT64: [8, (view, at) => view.getFloat64(at, true)],
  FLOAT16: [2, (view, at) => halfFloat(view.getUint16(at, true))],
  BFLOAT16: [2, (view, at) => singleFloat(view.getUint16(at, true) << 16)],
  INT8: [1, (view, at) => view.getInt8(at)],
  UINT8: [1, (view, at) => view.getUint8(at)],
};

function singleFloat(bits: number): number {
  scratch.setInt32(0, bits);
  return scratch.getFloat32(0);
}

/** IEEE 754 binary16: a sign, 5 bits of exponent, 10 of fraction. Infinities become NaN. */
function halfFloat(bits: number): number {
  const exponent = (bits >> 10) & 31;
  const fraction = bits & 1023;
  if (exponent === 31) return Number.NaN;
  const units = exponent === 0 ? fraction : (1024 + fraction) * (1 << (exponent - 1));
  return (bits >> 15 === 1 ? -units : units) / (1 << 24);
}

export function blobBytes({ element, dimensions }: VectorShape): number {
  return dimensions * FORMATS[element][0];
}

/** Null: the blob has another size, or a number that is not finite. */
export function vectorIn(blob: string, shape: VectorShape): number[] | null {
  if (blob.length !== blobBytes(shape)) return null;
  const [width, read] = FORMATS[shape.element];
  const { buffer, byteOffset } = Buffer.from(blob, 'latin1');
  const view = new DataView(buffer, byteOffset);
  const vector: number[] = [];
  for (let at = 0; at < blob.length; at += width) {
    const number = read(view, at);
    if (!Number.isFinite(number)) return null;
    vector.push(number);
  }
  return vector;
}
