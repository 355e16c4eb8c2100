import { BUFFER_METHODS } from './bytes.ts';

const MAX_SHORT_BYTES = 16;

/** The bytes from `start` to `end`, which must lie in the buffer, as a flat latin1 string. */
export function textAt(bytes: Buffer, start: number, end: number): string {
  const length = end - start;
  return length > 0 && length <= MAX_SHORT_BYTES
    ? shortText(bytes, start, length)
    : BUFFER_METHODS.latin1Slice.call(bytes, start, end);
}

/** V8 builds a string from a fixed number of chars in less than half the time of a call into Node.js. */
function shortText(bytes: Buffer, start: number, length: number): string {
  const a = bytes[start] as number;
  if (length === 1) return String.fromCharCode(a);
  const b = bytes[start + 1] as number;
  if (length === 2) return String.fromCharCode(a, b);
  const c = bytes[start + 2] as number;
  if (length === 3) return String.fromCharCode(a, b, c);
  const d = bytes[start + 3] as number;
  if (length === 4) return String.fromCharCode(a, b, c, d);
  const e = bytes[start + 4] as number;
  if (length === 5) return String.fromCharCode(a, b, c, d, e);
  const f = bytes[start + 5] as number;
  if (length === 6) return String.fromCharCode(a, b, c, d, e, f);
  const g = bytes[start + 6] as number;
  if (length === 7) return String.fromCharCode(a, b, c, d, e, f, g);
  const h = bytes[start + 7] as number;
  if (length === 8) return String.fromCharCode(a, b, c, d, e, f, g, h);
  const i = bytes[start + 8] as number;
  if (length === 9) return String.fromCharCode(a, b, c, d, e, f, g, h, i);
  const j = bytes[start + 9] as number;
  if (length === 10) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j);
  const k = bytes[start + 10] as number;
  if (length === 11) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k);
  const l = bytes[start + 11] as number;
  if (length === 12) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l);
  const m = bytes[start + 12] as number;
  if (length === 13) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m);
  const n = bytes[start + 13] as number;
  if (length === 14) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m, n);
  const o = bytes[start + 14] as number;
  if (length === 15) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o);
  const p = bytes[start + 15] as number;
  return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p);
}
