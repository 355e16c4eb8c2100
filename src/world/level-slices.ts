import type { SnapshotRange } from './snapshot-store.ts';

/** A slice has at most this many bytes on disk, and at least half as many unless it is the last. */
const SLICE_BYTES: number = 128 * 1024 * 1024;
/** Keys are told apart by so many of their first bytes. */
const KEY_BYTES = 24;

interface Measurable {
  approximateSize(from: Buffer, to: Buffer): Promise<number>;
}

/** The key at which the first slice of a range ends, found by bisection. */
export async function endOfSlice(
  database: Measurable,
  { from, to }: SnapshotRange,
  most: number = SLICE_BYTES,
): Promise<Buffer> {
  if ((await database.approximateSize(from, to)) <= most) return to;
  let end = to;
  let low = numberOf(from);
  let high = numberOf(to);
  while (high - low > 1n) {
    const middle = (low + high) / 2n;
    const key = Buffer.from(middle.toString(16).padStart(2 * KEY_BYTES, '0'), 'hex');
    const bytes = await database.approximateSize(from, key);
    if (bytes < most / 2) {
      low = middle;
      continue;
    }
    end = key;
    high = middle;
    if (bytes <= most) break;
  }
  return end;
}

function numberOf(key: Buffer): bigint {
  return BigInt(`0x${key.toString('hex', 0, KEY_BYTES).padEnd(2 * KEY_BYTES, '0')}`);
}
