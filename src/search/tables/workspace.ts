/**
 * Memory for the large temporary arrays of one search, which the next search uses again. V8 answers new
 * buffers with collections of the whole heap, and with a million documents those cost more than searching.
 */

import { assert } from '../../base/assert.ts';

/** Smaller arrays are not worth it, and a search that needs more than the most gets the rest anew. */
const LEAST_BYTES = 1024;
const MAX_BYTES: number = 32 * 1024 ** 2;
const ALIGNMENT: number = Float64Array.BYTES_PER_ELEMENT;

interface ArrayType<T> {
  readonly BYTES_PER_ELEMENT: number;
  new (length: number): T;
  new (buffer: ArrayBuffer, offset: number, length: number): T;
}

const NO_MEMORY: ArrayBuffer = new ArrayBuffer(0);

/** The memory of the running search. Null: none is running. */
let memory: ArrayBuffer | null = null;
/** The bytes that it has asked for. */
let wanted = 0;

/** The indexes of a keyspace have one, which counts as their memory. */
export class Workspace {
  #memory: ArrayBuffer = NO_MEMORY;

  get bytes(): number {
    return this.#memory.byteLength;
  }

  /** Runs a search. No {@link temporary} array may outlive it. */
  run<T>(search: () => T): T {
    assert(memory === null, 'one search runs at a time');
    memory = this.#memory;
    wanted = 0;
    try {
      return search();
    } finally {
      memory = null;
      if (Math.min(wanted, MAX_BYTES) > this.bytes)
        this.#memory = new ArrayBuffer(Math.min(2 * wanted, MAX_BYTES));
    }
  }

  free(): void {
    this.#memory = NO_MEMORY;
  }
}

/** Returns an array of zeros, which is valid until the search ends. */
export function temporary<T extends Uint8Array | Int32Array | Float64Array>(
  type: ArrayType<T>,
  length: number,
): T {
  const array = reused(type, length);
  array?.fill(0);
  return array ?? new type(length);
}

/** Returns a temporary copy of the first `count` numbers. */
export function temporaryCopy(numbers: Int32Array, count: number = numbers.length): Int32Array {
  const copy = reused<Int32Array>(Int32Array, count);
  copy?.set(numbers.subarray(0, count));
  return copy ?? numbers.slice(0, count);
}

function reused<T>(type: ArrayType<T>, length: number): T | null {
  const bytes = Math.ceil((length * type.BYTES_PER_ELEMENT) / ALIGNMENT) * ALIGNMENT;
  if (memory === null || bytes < LEAST_BYTES) return null;
  wanted += bytes;
  return wanted > memory.byteLength ? null : new type(memory, wanted - bytes, length);
}
