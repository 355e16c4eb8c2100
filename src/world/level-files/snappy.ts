/** Snappy never does better than three bytes for 64. */
const BEST_RATIO = 64;
/** Copies move four bytes at a time, and may write so many beyond their end. */
const OVERSHOOT = 3;
/** A longer literal is worth a call into the engine. */
const LOOP_BYTES = 64;

/**
 * Decompresses Snappy data; null if it is malformed. The result lies at the start of memory from
 * `allocate`, which may return more than it is asked for.
 */
export function unsnap(
  packed: Buffer,
  allocate: (bytes: number) => Buffer = Buffer.alloc,
): Buffer | null {
  let length = 0;
  let at = 0;
  for (let factor = 1; at === 0 || (packed[at - 1] as number) >= 128; factor *= 128) {
    length += ((packed[at++] ?? 0) % 128) * factor;
  }
  if (!(length <= packed.length * BEST_RATIO)) return null;
  const into = allocate(length + OVERSHOOT);
  return expand(packed, at, into, length) ? into.subarray(0, length) : null;
}

/** Whether the elements from `start` on give exactly `length` bytes. */
function expand(packed: Buffer, start: number, into: Buffer, length: number): boolean {
  const source = viewOf(packed);
  const target = viewOf(into);
  const end = packed.length;
  let at = start;
  let to = 0;
  while (at < end) {
    const tag = packed[at++] as number;
    const more = bytesAfter(tag);
    if (at + more > end) return false;
    const number = numberAt(packed, at, more);
    const count = countOf(tag, number);
    at += more;
    if (to + count > length) return false;
    if ((tag & 3) !== 0) {
      const back = (tag & 3) === 1 ? ((tag >>> 5) << 8) | number : number;
      if (back === 0 || back > to) return false;
      repeat(target, to, back, count);
    } else if (at + count > end) return false;
    else {
      if (count > LOOP_BYTES || at + count + OVERSHOOT > end) packed.copy(into, to, at, at + count);
      else
        for (let i = 0; i < count; i += 4)
          target.setInt32(to + i, source.getInt32(at + i, true), true);
      at += count;
    }
    to += count;
  }
  return at === end && to === length;
}

/** Copies what lies `back` bytes before `to`, which may overlap with what the copy writes. */
function repeat(target: DataView, to: number, back: number, count: number): void {
  const end = to + count;
  if (back < 4) for (let i = to; i < end; i++) target.setUint8(i, target.getUint8(i - back));
  else for (let i = to; i < end; i += 4) target.setInt32(i, target.getInt32(i - back, true), true);
}

/** Size of the number that follows an element's tag: the length of a literal, or the distance of a copy. */
function bytesAfter(tag: number): number {
  const kind = tag & 3;
  if (kind === 0) return tag >>> 2 < 60 ? 0 : (tag >>> 2) - 59;
  return kind === 3 ? 4 : kind;
}

function numberAt(bytes: Buffer, at: number, size: number): number {
  if (size === 0) return 0;
  if (size === 1) return bytes[at] as number;
  if (size === 2) return (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
  return bytes.readUIntLE(at, size);
}

/** Number of bytes an element expands to; `number` is what follows its tag. */
function countOf(tag: number, number: number): number {
  switch (tag & 3) {
    case 0:
      return (tag >>> 2 < 60 ? tag >>> 2 : number) + 1;
    case 1:
      return ((tag >>> 2) & 7) + 4;
    default:
      return (tag >>> 2) + 1;
  }
}

function viewOf({ buffer, byteOffset, length }: Buffer): DataView {
  return new DataView(buffer, byteOffset, length);
}
