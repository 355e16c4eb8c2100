import { assert } from '../../base/assert.ts';
import { type Meter, NONE } from './column.ts';

const BLOCK_BITS = 9;
const BLOCK_IDS: number = 1 << BLOCK_BITS;
const BLOCK_MASK: number = BLOCK_IDS - 1;
const HALF: number = BLOCK_IDS / 2;
/** Each step of a search from a known position is so many times as long as the last. */
const GALLOP = 8;

/** The positions from `start` up to, but without, `end`. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

interface Block {
  readonly ids: Int32Array;
  /** Invariant: below {@link BLOCK_IDS}, and 0 only in a list's only block. */
  count: number;
}

/**
 * Ids in an order that the caller defines: a B-tree of two levels. A position is a block's number and an
 * offset in it. Positions compare as numbers, and are valid until the next change.
 */
export class SortedIds {
  readonly #meter: Meter;
  readonly #blocks: Block[] = [];
  size = 0;

  constructor(meter: Meter) {
    this.#meter = meter;
    this.#addBlock(0);
  }

  /** The position of the first id that is not before the wanted one. */
  seek(isBefore: (id: number) => boolean): number {
    return this.#seekAmong(0, this.#blocks.length - 1, isBefore);
  }

  /** Like {@link seek}, among the positions behind `from`. It is quick if the wanted one is near. */
  seekAfter(from: number, isBefore: (id: number) => boolean): number {
    const number = from >>> BLOCK_BITS;
    const { ids, count } = this.#block(number);
    for (let low = (from & BLOCK_MASK) + 1, stride = 1; low < count; stride *= GALLOP) {
      const high = Math.min(low + stride, count) - 1;
      if (!isBefore(ids[high] as number)) return this.#seekIn(number, low, high, isBefore);
      low = high + 1;
    }
    const last = this.#blocks.length - 1;
    for (let low = number + 1, stride = 1; low <= last; stride *= GALLOP) {
      const high = Math.min(low + stride - 1, last);
      if (high === last || !isBefore(this.#lastOf(high)))
        return this.#seekAmong(low, high, isBefore);
      low = high + 1;
    }
    return (number << BLOCK_BITS) | count;
  }

  /** Searches the blocks from `first` to `last`. */
  #seekAmong(first: number, last: number, isBefore: (id: number) => boolean): number {
    let number = first;
    for (let high = last; number < high; ) {
      const middle = (number + high) >>> 1;
      if (isBefore(this.#lastOf(middle))) number = middle + 1;
      else high = middle;
    }
    return this.#seekIn(number, 0, this.#block(number).count, isBefore);
  }

  /** Searches the offsets from `first` to `last` of one block. */
  #seekIn(number: number, first: number, last: number, isBefore: (id: number) => boolean): number {
    const { ids } = this.#block(number);
    let offset = first;
    for (let high = last; offset < high; ) {
      const middle = (offset + high) >>> 1;
      if (isBefore(ids[middle] as number)) offset = middle + 1;
      else high = middle;
    }
    return (number << BLOCK_BITS) | offset;
  }

  #lastOf(number: number): number {
    const { ids, count } = this.#block(number);
    return ids[count - 1] as number;
  }

  /** {@link NONE} at the end. */
  at(position: number): number {
    const { ids, count } = this.#block(position >>> BLOCK_BITS);
    return (position & BLOCK_MASK) < count ? (ids[position & BLOCK_MASK] as number) : NONE;
  }

  insert(position: number, id: number): void {
    const block = this.#block(position >>> BLOCK_BITS);
    const offset = position & BLOCK_MASK;
    block.ids.copyWithin(offset + 1, offset, block.count++);
    block.ids[offset] = id;
    this.size++;
    if (block.count < BLOCK_IDS) return;
    const next = this.#addBlock((position >>> BLOCK_BITS) + 1);
    next.ids.set(block.ids.subarray(HALF));
    next.count = HALF;
    block.count = HALF;
  }

  remove(position: number, id: number): void {
    assert(this.at(position) === id, 'an id is where its order puts it');
    const number = position >>> BLOCK_BITS;
    const block = this.#block(number);
    block.ids.copyWithin(position & BLOCK_MASK, (position & BLOCK_MASK) + 1, block.count--);
    this.size--;
    if (this.#blocks.length > 1) this.#joinIfSparse(Math.max(0, number - 1));
  }

  count({ start, end }: Span): number {
    if (end <= start) return 0;
    let count = (end & BLOCK_MASK) - (start & BLOCK_MASK);
    for (let number = start >>> BLOCK_BITS; number < end >>> BLOCK_BITS; number++)
      count += this.#block(number).count;
    return count;
  }

  /** Copies the ids of a span to `into`, from `at` on. Returns where they end. */
  copy({ start, end }: Span, into: Int32Array, at = 0): number {
    let filled = at;
    for (let position = start; position < end; position = (position | BLOCK_MASK) + 1) {
      const { ids, count } = this.#block(position >>> BLOCK_BITS);
      const stop = Math.min(count, end - (position & ~BLOCK_MASK));
      const piece = ids.subarray(position & BLOCK_MASK, stop);
      into.set(piece, filled);
      filled += piece.length;
    }
    return filled;
  }

  /** The id that has `rank` others before it, or after it; {@link NONE} if there are too few. */
  nth(rank: number, fromEnd: boolean): number {
    let left = rank;
    for (let i = 0; i < this.#blocks.length; i++) {
      const { ids, count } = this.#block(fromEnd ? this.#blocks.length - 1 - i : i);
      if (left < count) return ids[fromEnd ? count - 1 - left : left] as number;
      left -= count;
    }
    return NONE;
  }

  /** The first `limit` ids that pass the test. */
  first(limit: number, isWanted: (id: number) => boolean): number[] {
    const found: number[] = [];
    for (const { ids, count } of this.#blocks) {
      for (let i = 0; i < count; i++) {
        if (found.length === limit) return found;
        if (isWanted(ids[i] as number)) found.push(ids[i] as number);
      }
    }
    return found;
  }

  #block(number: number): Block {
    return this.#blocks[number] as Block;
  }

  #addBlock(number: number): Block {
    const block = { ids: new Int32Array(BLOCK_IDS), count: 0 };
    this.#blocks.splice(number, 0, block);
    this.#meter.bytes += block.ids.byteLength;
    return block;
  }

  #joinIfSparse(number: number): void {
    const left = this.#block(number);
    const right = this.#block(number + 1);
    if (left.count > 0 && right.count > 0 && left.count + right.count > HALF) return;
    left.ids.set(right.ids.subarray(0, right.count), left.count);
    left.count += right.count;
    this.#blocks.splice(number + 1, 1);
    this.#meter.bytes -= right.ids.byteLength;
  }
}
