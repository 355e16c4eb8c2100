import type { VectorShape } from '../vectors.ts';
import { IdPool, type Meter } from './column.ts';
import {
  type KernelKind,
  MAX_SEGMENT_BYTES,
  newSegment,
  numbersIn,
  OFFSETS_AT,
  PAGE_BYTES,
  QUERY_AT,
  REGISTER_BYTES,
  type Segment,
  STREAMS,
  sharedSegment,
} from './kernels.ts';

/** A full segment grows by this part. */
const GROWTH = 0.25;
/**
 * A field with more bytes of vectors gets segments of its own. Each reserves gigabytes of addresses, so a
 * process can have only some thousands.
 */
export const MAX_SMALL_BYTES: number = 1024 * 1024;

/**
 * The vectors of one field, side by side in the memory of the kernel that compares them. A small field keeps
 * them in a plain buffer, and copies them to a shared kernel for each search.
 */
export class VectorRows {
  readonly #meter: Meter;
  readonly #ids: IdPool;
  readonly #kind: KernelKind;
  readonly #isCosine: boolean;
  readonly #segments: Segment[] = [];
  /** The rows while there is no segment. */
  #small: Segment['numbers'] | null = null;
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

  /** With the rows of removed vectors. */
  get bytes(): number {
    return this.#ids.last * this.rowBytes;
  }

  add(vector: readonly number[]): number {
    const { last } = this.#ids;
    const row = this.#ids.take();
    // The system provides the memory beyond the last row only when it is written.
    if (row > last) this.#meter.bytes += this.rowBytes;
    if (this.#segments.length === 0 && row * this.rowBytes <= MAX_SMALL_BYTES) {
      this.#write(this.#smallWith(row), (row - 1) * this.rowBytes, vector);
      return row;
    }
    if (row > this.#segments.length * this.#rowsPerSegment) {
      this.#segments.push(this.#withSmallRows(newSegment(this.#kind)));
      this.#small = null;
    }
    const segment = this.#segmentOf(row);
    const at = this.#offsetOf(row);
    reserve(segment, at + this.rowBytes);
    this.#write(segment.numbers, at, vector);
    return row;
  }

  /** The plain buffer, enlarged if it has no place for this row. */
  #smallWith(row: number): Segment['numbers'] {
    const old = this.#small;
    if (old !== null && row * this.rowBytes <= old.byteLength) return old;
    const bytes = Math.min(Math.floor(row * (1 + GROWTH)) * this.rowBytes, MAX_SMALL_BYTES);
    this.#small = numbersIn(this.#kind, new ArrayBuffer(bytes));
    if (old !== null) this.#small.set(old);
    return this.#small;
  }

  /** Copies the rows of the plain buffer, if there is one, to their places in a first segment. */
  #withSmallRows(segment: Segment): Segment {
    if (this.#small === null) return segment;
    const at = this.#offsetOf(1);
    reserve(segment, at + this.#small.byteLength);
    segment.numbers.set(this.#small, at / this.#small.BYTES_PER_ELEMENT);
    return segment;
  }

  remove(row: number): void {
    this.#ids.giveBack(row);
  }

  distances(query: readonly number[], rows: Int32Array): Float64Array {
    const distances = new Float64Array(rows.length);
    const places = new Int32Array(rows.length);
    const segments =
      this.#small === null ? this.#segments : [this.#withSmallRows(sharedSegment(this.#kind))];
    for (const [number, segment] of segments.entries()) {
      const before = number * this.#rowsPerSegment;
      let count = 0;
      for (let i = 0; i < rows.length; i++) {
        const row = (rows[i] as number) - before;
        if (row > 0 && row <= this.#rowsPerSegment) places[count++] = i;
      }
      this.#write(segment.numbers, QUERY_AT, query);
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

  #write(numbers: Segment['numbers'], at: number, vector: readonly number[]): void {
    const length = this.#isCosine ? Math.sqrt(vector.reduce((sum, x) => sum + x * x, 0)) || 1 : 1;
    const first = at / numbers.BYTES_PER_ELEMENT;
    for (let i = 0; i < vector.length; i++) numbers[first + i] = (vector[i] as number) / length;
    // In a shared segment, another field may have left numbers in the padding.
    numbers.fill(0, first + vector.length, first + this.rowBytes / numbers.BYTES_PER_ELEMENT);
  }

  #segmentOf(row: number): Segment {
    return this.#segments[Math.floor((row - 1) / this.#rowsPerSegment)] as Segment;
  }

  #offsetOf(row: number): number {
    return QUERY_AT + (((row - 1) % this.#rowsPerSegment) + 1) * this.rowBytes;
  }
}

/** Grows a segment until it has so many bytes. */
function reserve(segment: Segment, bytes: number): void {
  while (bytes > segment.numbers.byteLength) {
    const { byteLength } = segment.numbers;
    const more = Math.min(byteLength * GROWTH, MAX_SEGMENT_BYTES - byteLength);
    segment.grow(Math.ceil(more / PAGE_BYTES));
  }
}
