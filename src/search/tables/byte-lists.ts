import { type CellOwners, Cells, cellBytes, OWNER_BYTES } from '../../keyspace/tables/cells.ts';
import type { Meter } from './column.ts';
import { Records } from './records.ts';

// The places of a list's record.
const SLAB = 0;
const START = 1;
const LENGTH = 2;
const CAPACITY = 3;

/** A longer list has a buffer of its own. */
const MAX_CELL_BYTES = 8192;
const OWN_BUFFER = -1;
/** What V8 needs for a buffer besides its bytes. */
const BUFFER_BYTES = 200;
const NO_BYTES: Buffer = Buffer.alloc(0);

/** A list of bytes for each id, outside the heap. A list moves when any list changes its capacity. */
export class ByteLists implements CellOwners {
  readonly #meter: Meter;
  readonly #records: Records;
  readonly #cells: Cells = new Cells(this);
  readonly #buffers: Map<number, Buffer> = new Map();

  constructor(meter: Meter) {
    this.#meter = meter;
    this.#records = new Records(meter, CAPACITY + 1);
  }

  placed(id: number, slab: number, at: number): void {
    this.#records.set(id, SLAB, slab);
    this.#records.set(id, START, at + OWNER_BYTES);
  }

  /** The memory in which the list begins at {@link start}. */
  bytes(id: number): Buffer {
    if (this.capacity(id) === 0) return NO_BYTES;
    const slab = this.#records.get(id, SLAB);
    return slab === OWN_BUFFER ? (this.#buffers.get(id) as Buffer) : this.#cells.slab(slab).bytes;
  }

  start(id: number): number {
    return this.#records.has(id) ? this.#records.get(id, START) : 0;
  }

  length(id: number): number {
    return this.#records.has(id) ? this.#records.get(id, LENGTH) : 0;
  }

  capacity(id: number): number {
    return this.#records.has(id) ? this.#records.get(id, CAPACITY) : 0;
  }

  /** The list must have that capacity. */
  setLength(id: number, length: number): void {
    this.#records.set(id, LENGTH, length);
  }

  /** Moves the list to room for at least so many bytes, and keeps as many of its own. 0 frees it. */
  resize(id: number, wanted: number): void {
    const records = this.#records;
    records.reserve(id);
    const old = { bytes: this.bytes(id), start: this.start(id), capacity: this.capacity(id) };
    const oldSlab = records.get(id, SLAB);
    const length = Math.min(this.length(id), wanted);
    const capacity = this.#allocate(id, wanted);
    records.set(id, CAPACITY, capacity);
    records.set(id, LENGTH, length);
    if (length > 0) old.bytes.copy(this.bytes(id), this.start(id), old.start, old.start + length);
    if (old.capacity === 0) return;
    this.#meter.bytes -= old.capacity + (oldSlab === OWN_BUFFER ? BUFFER_BYTES : OWNER_BYTES);
    if (oldSlab !== OWN_BUFFER)
      this.#cells.free(this.#cells.slab(oldSlab), old.start - OWNER_BYTES);
    else if (wanted <= MAX_CELL_BYTES) this.#buffers.delete(id);
  }

  /** Returns the capacity. */
  #allocate(id: number, wanted: number): number {
    if (wanted === 0) return 0;
    if (wanted > MAX_CELL_BYTES) {
      this.#buffers.set(id, Buffer.allocUnsafeSlow(wanted));
      this.placed(id, OWN_BUFFER, -OWNER_BYTES);
      this.#meter.bytes += wanted + BUFFER_BYTES;
      return wanted;
    }
    const size = cellBytes(OWNER_BYTES + wanted);
    this.#cells.allocate(id, size);
    this.#meter.bytes += size;
    return size - OWNER_BYTES;
  }
}

/** Writes a number below 2³², seven bits to a byte and the lowest first. Returns where it ends. */
export function putVarint(bytes: Buffer, start: number, number: number): number {
  let at = start;
  let rest = number;
  for (; rest >>> 7 !== 0; rest >>>= 7) bytes[at++] = rest | 0x80;
  bytes[at] = rest;
  return at + 1;
}

export function varintBytes(number: number): number {
  return number < 0x80 ? 1 : number < 0x4000 ? 2 : ((38 - Math.clz32(number)) / 7) | 0;
}

/** Reads all numbers of a list into an array that is long enough. Returns their count. */
export function readVarints(lists: ByteLists, id: number, into: Int32Array): number {
  const bytes = lists.bytes(id);
  let count = 0;
  for (let at = lists.start(id), end = at + lists.length(id); at < end; ) {
    let byte = bytes[at++] as number;
    let number = byte & 0x7f;
    for (let shift = 7; byte >= 0x80; shift += 7) {
      byte = bytes[at++] as number;
      number |= (byte & 0x7f) << shift;
    }
    into[count++] = number;
  }
  return count;
}
