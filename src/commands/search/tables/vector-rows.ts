import type { VectorShape } from '../vectors.ts';
import { IdPool, type Meter } from './column.ts';
import {
  type KernelKind,
  MAX_SEGMENT_BYTES,
  newSegment,
  PAGE_BYTES,
  ROUND_BYTES,
  type Segment,
} from './kernels.ts';

/** A full segment grows by this part. */
const GROWTH = 0.25;

/** The vectors of one field, side by side in the memory of the kernel that compares them. */
export class VectorRows {
  readonly #meter: Meter;
  readonly #ids: IdPool;
  readonly #kind: KernelKind;
  readonly #isCosine: boolean;
  readonly #segments: Segment[] = [];
  readonly #rowsPerSegment: number;
  readonly rowBytes: number;

  constructor(meter: Meter, { element, dimensions, metric }: VectorShape) {
    const bits = element === 'FLOAT64' ? 64 : 32;
    this.#meter = meter;
    this.#ids = new IdPool(meter);
    this.#kind = { bits, sums: metric === 'L2' ? 'squares' : 'products' };
    this.#isCosine = metric === 'COSINE';
    this.rowBytes = Math.ceil((dimensions * bits) / 8 / ROUND_BYTES) * ROUND_BYTES;
    this.#rowsPerSegment = Math.floor(MAX_SEGMENT_BYTES / this.rowBytes) - 1;
  }

  add(vector: readonly number[]): number {
    const row = this.#ids.take();
    if (row > this.#segments.length * this.#rowsPerSegment) {
      this.#segments.push(newSegment(this.#kind));
      this.#meter.bytes += PAGE_BYTES;
    }
    const segment = this.#segmentOf(row);
    const at = this.#offsetOf(row);
    while (at + this.rowBytes > segment.numbers.byteLength) {
      const { byteLength } = segment.numbers;
      const pages = Math.ceil(
        Math.min(byteLength * GROWTH, MAX_SEGMENT_BYTES - byteLength) / PAGE_BYTES,
      );
      segment.grow(pages);
      this.#meter.bytes += pages * PAGE_BYTES;
    }
    this.#write(segment, at, vector);
    return row;
  }

  remove(row: number): void {
    this.#ids.giveBack(row);
  }

  /** Sets what {@link distance} measures from. */
  setQuery(vector: readonly number[]): void {
    for (const segment of this.#segments) this.#write(segment, 0, vector);
  }

  /** As in Redis: the squared Euclidean distance, or 1 minus the inner product or the cosine. */
  distance(row: number): number {
    const sum = this.#segmentOf(row).sum(this.#offsetOf(row), this.rowBytes);
    if (Number.isNaN(sum)) return Number.POSITIVE_INFINITY;
    const rounded = this.#kind.bits === 32 ? Math.fround(sum) : sum;
    if (this.#kind.sums === 'squares') return rounded;
    return this.#kind.bits === 32 ? Math.fround(1 - rounded) : 1 - rounded;
  }

  #write({ numbers }: Segment, at: number, vector: readonly number[]): void {
    const length = this.#isCosine ? Math.sqrt(vector.reduce((sum, x) => sum + x * x, 0)) || 1 : 1;
    const first = at / numbers.BYTES_PER_ELEMENT;
    for (let i = 0; i < vector.length; i++) numbers[first + i] = (vector[i] as number) / length;
  }

  #segmentOf(row: number): Segment {
    return this.#segments[Math.floor((row - 1) / this.#rowsPerSegment)] as Segment;
  }

  #offsetOf(row: number): number {
    return (((row - 1) % this.#rowsPerSegment) + 1) * this.rowBytes;
  }
}
