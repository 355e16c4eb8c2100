import type { Pointer } from './pointer.ts';

/** Reading this many bytes of garbage costs less than another call, which takes three trips to a thread. */
export const MAX_GAP_BYTES: number = 256 * 1024;
/** All reads put the bytes between values here, also at the same time. Nobody looks at them. */
const GAP: Buffer = Buffer.allocUnsafeSlow(MAX_GAP_BYTES);

/** Values that lie close together in a blob file, and are read with one call. */
export interface Extent {
  readonly file: number;
  readonly start: number;
  end: number;
  /** The values in the order of the file, each with its place among those that were asked for. */
  readonly members: (readonly [place: number, pointer: Pointer])[];
}

export function extentsOf(pointers: readonly Pointer[]): Extent[] {
  const sorted = [...pointers.entries()].sort(
    ([, a], [, b]) => a.file - b.file || a.offset - b.offset,
  );
  const extents: Extent[] = [];
  for (const member of sorted) {
    const [, { file, offset, length }] = member;
    const last = extents.at(-1);
    if (last?.file === file && offset >= last.end && offset - last.end <= MAX_GAP_BYTES) {
      last.end = offset + length;
      last.members.push(member);
    } else extents.push({ file, start: offset, end: offset + length, members: [member] });
  }
  return extents;
}

/** Puts memory for the extent's values at their places in `values`. Returns the buffers to read it into. */
export function allocate({ start, members }: Extent, values: Buffer[]): Buffer[] {
  let free = Buffer.allocUnsafe(members.reduce((sum, [, { length }]) => sum + length, 0));
  const buffers: Buffer[] = [];
  let position = start;
  for (const [place, { offset, length }] of members) {
    const value = free.subarray(0, length);
    free = free.subarray(length);
    values[place] = value;
    if (offset > position) buffers.push(GAP.subarray(0, offset - position));
    buffers.push(value);
    position = offset + length;
  }
  return buffers;
}
