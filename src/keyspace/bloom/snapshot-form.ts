import { type ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import type { Changes } from '../snapshot/changes.ts';
import type { LoadContext, ValueForm, ValueLoader } from '../snapshot/value-form.ts';
import { ValueParts } from '../snapshot/value-parts.ts';
import type { RawStringWatch } from '../string/raw-string.ts';
import { BloomFilter } from './filter.ts';
import { readLayout, writeLayout } from './header.ts';

const KIND_BLOOM = 10;
/** Smaller than the parts of a string, because every item changes several, far apart. */
const PAGE_BYTES = 4096;

/** The bits of a large filter in snapshots, page by page. The header is its layout. */
class BloomParts extends ValueParts implements RawStringWatch {
  readonly kind: number = KIND_BLOOM;
  readonly #filter: BloomFilter;

  constructor(changes: Changes, filter: BloomFilter, id?: number) {
    super(changes, id);
    this.#filter = filter;
    filter.bits.parts = this;
  }

  /** Adds the whole filter to the snapshot being written, the first that holds it. */
  enlist(): this {
    this.freezeAll(pagesOf(this.#filter));
    this.changes.enlist(this);
    return this;
  }

  beforeBytes(start: number, end: number): void {
    for (let page = Math.floor(start / PAGE_BYTES); page * PAGE_BYTES < end; page++)
      this.before(page);
  }

  header(into: ByteWriter): void {
    writeLayout(this.#filter.layout, into);
  }

  encode(page: number, into: ByteWriter): boolean {
    if (page >= pagesOf(this.#filter)) return false;
    into.raw(pageOf(this.#filter, page));
    return true;
  }
}

function pagesOf({ bits }: BloomFilter): number {
  return Math.ceil(bits.length / PAGE_BYTES);
}

function pageOf({ bits }: BloomFilter, page: number): Buffer {
  return bits.view().subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES);
}

function attached({ bits: { parts } }: BloomFilter): BloomParts | undefined {
  return parts instanceof BloomParts ? parts : undefined;
}

function load(id: number, header: ByteReader, { changes }: LoadContext): ValueLoader {
  const filter = new BloomFilter(readLayout(header));
  let next = 0;
  const expect = (page: number): void => {
    if (page !== next) throw new Malformed(`value ${id} lacks its page ${next}`);
  };
  return {
    parts: new BloomParts(changes, filter, id),
    part(page, from) {
      if (page >= pagesOf(filter)) return false;
      expect(page);
      const bytes = pageOf(filter, next++);
      bytes.set(from.raw(bytes.length));
      from.end();
      return true;
    },
    finish() {
      expect(pagesOf(filter));
      return filter;
    },
  };
}

export const bloomForm: ValueForm<BloomFilter> = {
  kind: KIND_BLOOM,
  parts: (filter, changes) =>
    attached(filter) ??
    (pagesOf(filter) > 1 ? new BloomParts(changes, filter).enlist() : undefined),
  attached,
  encode({ layout, bits }, into) {
    writeLayout(layout, into);
    into.raw(bits.view());
  },
  decode(from) {
    const filter = new BloomFilter(readLayout(from));
    filter.write(0, from.raw(filter.bits.length));
    return filter;
  },
  load,
};
