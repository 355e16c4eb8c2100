import type { VectorShape } from '../vectors.ts';
import { IdPool, type Meter } from './column.ts';
import {
  type KernelKind,
  MAX_SEGMENT_BYTES,
  newSegment,
  OFFSETS_AT,
  PAGE_BYTES,
  QUERY_AT,
  REGISTER_BYTES,
  type Segment,
  STREAMS,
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
    this.rowBytes = Math.ceil((dimensions * bits) / 8 / REGISTER_BYTES) * REGISTER_BYTES;
    this.#rowsPerSegment = Math.floor((MAX_SEGMENT_BYTES - QUERY_AT) / this.rowBytes) - 1;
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

  distances(query: readonly number[], rows: Int32Array): Float64Array {
    const distances = new Float64Array(rows.length);
    const places = new Int32Array(rows.length);
    for (const [number, segment] of this.#segments.entries()) {
      const before = number * this.#rowsPerSegment;
      let count = 0;
      for (let i = 0; i < rows.length; i++) {
        const row = (rows[i] as number) - before;
        if (row > 0 && row <= this.#rowsPerSegment) places[count++] = i;
      }
      this.#write(segment, QUERY_AT, query);
      this.#measure(segment, rows, places.subarray(0, count), distances);
    }
    return distances;
  }

  /** Each stream takes one stretch of `places`. Those that run out repeat the last. */
  #measure(segment: Segment, rows: Int32Array, places: Int32Array, distances: Float64Array): void {
    const { numbers } = segment;
    const offsets = new Int32Array(numbers.buffer, OFFSETS_AT, STREAMS);
    const current = new Int32Array(STREAMS);
    const lanes = REGISTER_BYTES / numbers.BYTES_PER_ELEMENT;
    const stretch = Math.ceil(places.length / STREAMS);
    for (let i = 0; i < stretch; i++) {
      for (let stream = 0; stream < STREAMS; stream++) {
        const place = places[Math.min(stream * stretch + i, places.length - 1)] as number;
        current[stream] = place;
        offsets[stream] = this.#offsetOf(rows[place] as number);
      }
      segment.sum(this.rowBytes);
      for (let stream = 0; stream < STREAMS; stream++) {
        let sum = 0;
        for (let lane = 0; lane < lanes; lane++) sum += numbers[stream * lanes + lane] as number;
        distances[current[stream] as number] = this.#distanceFor(sum);
      }
    }
  }

  /** As in Redis: the squared Euclidean distance, or 1 minus the inner product or the cosine. */
  #distanceFor(sum: number): number {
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
    return QUERY_AT + (((row - 1) % this.#rowsPerSegment) + 1) * this.rowBytes;
  }
}
