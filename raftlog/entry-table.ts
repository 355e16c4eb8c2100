import type { Base } from './layout.ts';

const PAGE_BITS = 12;
const PAGE_ENTRIES: number = 1 << PAGE_BITS;
const PAGE_MASK: number = PAGE_ENTRIES - 1;

/** The table grows by pages: doubling it would stop all nodes of a cluster at the same entry. */
class Page {
  readonly offsets: Float64Array = new Float64Array(PAGE_ENTRIES);
  readonly lengths: Uint32Array = new Uint32Array(PAGE_ENTRIES);
  readonly chains: Uint32Array = new Uint32Array(PAGE_ENTRIES);
}

/**
 * Offset, length, chain and term of every entry in the log. Takes 16 bytes of memory per entry,
 * plus two numbers per change of term.
 */
export class EntryTable {
  base: Base;
  /** The entry before the first one of the first page. `#count` counts from there. */
  #origin: number;
  #count = 0;
  readonly #pages: Page[] = [];
  /** Entries from `#runFirst[i]` on have term `#runTerm[i]`, up to the next run. */
  readonly #runFirst: number[];
  readonly #runTerm: number[];

  constructor(base: Base) {
    this.base = base;
    this.#origin = base.index;
    this.#runFirst = [base.index];
    this.#runTerm = [base.term];
  }

  get last(): number {
    return this.#origin + this.#count;
  }

  get lastTerm(): number {
    return this.#runTerm[this.#runTerm.length - 1] as number;
  }

  get lastChain(): number {
    return this.chain(this.last);
  }

  /** Whether entry `index` exists; the base does not count. */
  has(index: number): boolean {
    return index > this.base.index && index <= this.last;
  }

  /** Position of the record of `index`: in a single file, its offset. */
  offset(index: number): number {
    const row = index - this.#origin - 1;
    return this.#page(row).offsets[row & PAGE_MASK] as number;
  }

  /** Length of the record in bytes, header included. */
  bytes(index: number): number {
    const row = index - this.#origin - 1;
    return this.#page(row).lengths[row & PAGE_MASK] as number;
  }

  chain(index: number): number {
    if (index === this.base.index) return this.base.chain;
    const row = index - this.#origin - 1;
    return this.#page(row).chains[row & PAGE_MASK] as number;
  }

  term(index: number): number {
    let low = 0;
    let high = this.#runFirst.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#runFirst[middle] as number) <= index) low = middle;
      else high = middle - 1;
    }
    return this.#runTerm[low] as number;
  }

  /** First index and term of each run of equal terms, starting with the base's. */
  termRuns(): { readonly first: number; readonly term: number }[] {
    return this.#runFirst.map((first, i) => ({ first, term: this.#runTerm[i] as number }));
  }

  push(offset: number, bytes: number, chain: number, term: number): void {
    if (this.#count >>> PAGE_BITS === this.#pages.length) this.#pages.push(new Page());
    const page = this.#page(this.#count);
    const at = this.#count & PAGE_MASK;
    page.offsets[at] = offset;
    page.lengths[at] = bytes;
    page.chains[at] = chain;
    if (term !== this.lastTerm) {
      this.#runFirst.push(this.#origin + this.#count + 1);
      this.#runTerm.push(term);
    }
    this.#count++;
  }

  /** Adds the entries of `other` that follow this table's last one, `shift` bytes further on. */
  append(other: EntryTable, shift: number): void {
    for (let index = this.last + 1; index <= other.last; index++) {
      const offset = other.offset(index) + shift;
      this.push(offset, other.bytes(index), other.chain(index), other.term(index));
    }
  }

  /** Drops the entries from `from` on; `from` must be above the base. */
  truncate(from: number): void {
    if (from > this.last) return;
    this.#count = from - this.#origin - 1;
    while ((this.#runFirst[this.#runFirst.length - 1] as number) >= from) {
      this.#runFirst.pop();
      this.#runTerm.pop();
    }
  }

  baseAt(index: number): Base {
    return { index, term: this.term(index), chain: this.chain(index) };
  }

  /** Makes `index` the base. Returns where its record ended, or 0 if it was the base already. */
  dropThrough(index: number): number {
    if (index === this.base.index) return 0;
    const end = this.offset(index) + this.bytes(index);
    this.base = this.baseAt(index);
    const runs = this.#runFirst.findLastIndex((first) => first <= index);
    this.#runFirst.splice(0, runs + 1, index);
    this.#runTerm.splice(0, runs);
    const pages = (index - this.#origin) >>> PAGE_BITS;
    this.#pages.splice(0, pages);
    this.#origin += pages * PAGE_ENTRIES;
    this.#count -= pages * PAGE_ENTRIES;
    return end;
  }

  #page(row: number): Page {
    return this.#pages[row >>> PAGE_BITS] as Page;
  }
}
