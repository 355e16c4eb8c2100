import { assert, fail } from '../../base/assert.ts';
import type { Collection, DigestSink } from '../collection.ts';
import { RawString } from '../string/raw-string.ts';
import type { UndoLog } from '../undo/undoable.ts';
import { encodeHeader } from './header.ts';
import type { ItemHashes } from './item-hashes.ts';
import { expanded, isScaling, type Layout, type SubFilter, total, usedBits } from './layout.ts';

/** Bytes of the objects of a filter, and of each sub-filter. */
export const FILTER_BYTES = 400;
const SUB_FILTER_BYTES = 120;
/** Bytes that it takes to undo the setting of a bit. */
const UNDO_BYTES = 12;

/** `present`: it was probably added before. `full`: it is new, and the filter does not scale. */
export type Addition = 'added' | 'present' | 'full';

/**
 * A scalable Bloom filter (Almeida and others, 2007) with the same bits as in Redis. Items go into the last
 * of its sub-filters, and when that is full it gets a larger one.
 */
export class BloomFilter implements Collection {
  readonly type = 'MBbloom--';
  /** The sub-filters, one after another. A string tells snapshots and moves which bytes change. */
  readonly bits: RawString;
  /** Its last sub-filter lacks the `#added` latest items. */
  #layout: Layout;
  #added = 0;
  #undo: UndoLog | undefined = undefined;
  /** The bits that the latest undo record clears, if it is such a record. */
  #newBits: number[] | undefined = undefined;

  /** No bit is set. */
  constructor(layout: Layout) {
    this.#layout = layout;
    this.bits = RawString.ofBuffer(Buffer.alloc(total(layout, 'bytes')));
  }

  /** It does not change with the filter. */
  get layout(): Layout {
    if (this.#added > 0) {
      const last = { ...this.#last, items: this.#last.items + this.#added };
      this.#layout = { ...this.#layout, subFilters: this.#layout.subFilters.with(-1, last) };
      this.#added = 0;
    }
    return this.#layout;
  }

  /** Cuts the bits, or adds zeros. */
  set layout(layout: Layout) {
    this.bits.resize(total(layout, 'bytes'));
    this.#layout = layout;
    this.#added = 0;
  }

  /** Number of sub-filters. */
  get size(): number {
    return this.#layout.subFilters.length;
  }

  /** Items that the last sub-filter still takes. */
  get room(): number {
    return Math.max(0, this.#last.capacity - this.#last.items - this.#added);
  }

  /** The most bits that a lookup reads. */
  get probes(): number {
    return total(this.#layout, 'hashes');
  }

  get #last(): SubFilter {
    return this.#layout.subFilters[this.size - 1] as SubFilter;
  }

  has(hashes: ItemHashes, item: number): boolean {
    let start = this.bits.length;
    for (let i = this.size - 1; i >= 0; i--) {
      const sub = this.#layout.subFilters[i] as SubFilter;
      const bits = usedBits(sub);
      start -= sub.bytes;
      let n = 0;
      while (n < sub.hashes && this.#isSet(8 * start + hashes.bit(item, n, bits))) n++;
      if (n === sub.hashes) return true;
    }
    return false;
  }

  /** The caller has made sure that a scaling filter can grow as far as it must. */
  add(hashes: ItemHashes, item: number): Addition {
    if (this.has(hashes, item)) return 'present';
    if (this.room === 0) {
      if (!isScaling(this.#layout)) return 'full';
      this.layout = expanded(this.layout) ?? fail('a Bloom filter cannot grow');
    }
    const last = this.#last;
    const first = 8 * (this.bits.length - last.bytes);
    for (let n = 0; n < last.hashes; n++) this.#set(first + hashes.bit(item, n, usedBits(last)));
    this.#added++;
    return 'added';
  }

  /** Overwrites some of the bits. */
  write(offset: number, bytes: Buffer): void {
    assert(offset + bytes.length <= this.bits.length, 'a chunk lies inside its filter');
    if (this.#undo !== undefined) {
      const old = Buffer.from(this.bits.view().subarray(offset, offset + bytes.length));
      this.#undo.record(old.length, () => this.bits.write(offset, old));
      this.#newBits = undefined;
    }
    this.bits.write(offset, bytes);
  }

  encoding(): string {
    return 'raw';
  }

  memory(): number {
    return FILTER_BYTES + this.size * SUB_FILTER_BYTES + this.bits.length;
  }

  copy(): BloomFilter {
    const copy = new BloomFilter(this.layout);
    this.bits.copyTo(copy.bits.view());
    return copy;
  }

  feed(sink: DigestSink): void {
    sink.bytes(encodeHeader(this.layout));
    this.bits.feed(sink);
  }

  track(log: UndoLog): () => BloomFilter {
    const { layout } = this;
    log.record(0, () => {
      this.layout = layout;
    });
    this.#undo = log;
    this.#newBits = undefined;
    return () => this;
  }

  untrack(): void {
    this.#undo = undefined;
    this.#newBits = undefined;
  }

  #isSet(bit: number): boolean {
    return (this.bits.byteAt(bit >>> 3) & (1 << (bit & 7))) !== 0;
  }

  #flip(bit: number): void {
    this.bits.setByte(bit >>> 3, this.bits.byteAt(bit >>> 3) ^ (1 << (bit & 7)));
  }

  #set(bit: number): void {
    if (this.#isSet(bit)) return;
    this.#flip(bit);
    if (this.#undo === undefined) return;
    this.#newBits ??= this.#recordBits(this.#undo);
    this.#newBits.push(bit);
    this.#undo.retain(UNDO_BYTES);
  }

  /** One record for many bits, since a record takes ten times the memory of a number. */
  #recordBits(log: UndoLog): number[] {
    const bits: number[] = [];
    log.record(0, () => {
      for (const bit of bits) this.#flip(bit);
    });
    return bits;
  }
}
