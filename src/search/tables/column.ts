const CHUNK_BITS = 14;
const CHUNK_LENGTH: number = 1 << CHUNK_BITS;
const CHUNK_MASK: number = CHUNK_LENGTH - 1;
const FIRST_LENGTH = 16;

/** Ids begin at 1, so a new column holds this everywhere. */
export const NONE = 0;

/** Adds up the memory of the tables of one index. */
export interface Meter {
  bytes: number;
}

/** A number for each id, outside the heap. It grows by chunks, so it never copies much. */
export class Column {
  readonly #type: Int32ArrayConstructor | Float64ArrayConstructor;
  readonly #meter: Meter;
  readonly #chunks: (Int32Array | Float64Array)[];
  #length: number = FIRST_LENGTH;

  constructor(meter: Meter, type: Int32ArrayConstructor | Float64ArrayConstructor = Int32Array) {
    this.#type = type;
    this.#meter = meter;
    this.#chunks = [new type(FIRST_LENGTH)];
  }

  get(id: number): number {
    if (id >= this.#length) return 0;
    return (this.#chunks[id >>> CHUNK_BITS] as Float64Array)[id & CHUNK_MASK] as number;
  }

  set(id: number, value: number): void {
    if (value === 0 && id >= this.#length) return;
    while (id >= this.#length) this.#grow();
    (this.#chunks[id >>> CHUNK_BITS] as Float64Array)[id & CHUNK_MASK] = value;
  }

  /** Like {@link get} for many ids, at a fraction of the time. `into` may be `ids`. */
  gather<Values extends Int32Array | Float64Array>(ids: Int32Array, into: Values): Values {
    const chunks = this.#chunks;
    const length = this.#length;
    for (let i = 0; i < ids.length; i++) {
      const id = ids[i] as number;
      into[i] =
        id < length ? ((chunks[id >>> CHUNK_BITS] as Values)[id & CHUNK_MASK] as number) : 0;
    }
    return into;
  }

  /** The ids that hold anything but 0, of which there are `count`, ascending. */
  usedIds(count: number): Int32Array {
    const ids = new Int32Array(count);
    for (let number = 0, filled = 0; filled < count; number++) {
      const chunk = this.#chunks[number] as Int32Array;
      for (let i = 0; i < chunk.length; i++)
        if (chunk[i] !== 0) ids[filled++] = (number << CHUNK_BITS) | i;
    }
    return ids;
  }

  #grow(): void {
    const added = Math.min(this.#length, CHUNK_LENGTH);
    const chunk = new this.#type(Math.min(2 * added, CHUNK_LENGTH));
    if (added < CHUNK_LENGTH) chunk.set(this.#chunks.pop() ?? []);
    this.#chunks.push(chunk);
    this.#length += added;
    this.#meter.bytes += added * chunk.BYTES_PER_ELEMENT;
  }
}

/** Hands out ids from 1 on, and reuses those that are given back. */
export class IdPool {
  readonly #free: Column;
  #freeCount = 0;
  /** The highest id so far. */
  last = 0;

  constructor(meter: Meter) {
    this.#free = new Column(meter);
  }

  take(): number {
    return this.#freeCount > 0 ? this.#free.get(--this.#freeCount) : ++this.last;
  }

  giveBack(id: number): void {
    this.#free.set(this.#freeCount++, id);
  }
}
