/** Measured bytes of heap objects: of an index, of a field, and for each byte of empty tables. */
const INDEX_OBJECT_BYTES = 6000;
const FIELD_OBJECT_BYTES = 600;
const TABLE_OBJECT_FACTOR = 1.25;

/** The memory of one index, or of all indexes of a keyspace. */
export class IndexMemory {
  /** What the tables hold outside the heap. */
  bytes = 0;
  /** What counts towards `maxmemory`: tables and heap objects, without the space of deleted documents. */
  usedBytes = 0;
  /** The part of that for schemas and empty tables, which no deletion frees. */
  fixedBytes = 0;

  add({ bytes, usedBytes, fixedBytes }: IndexMemory, sign: 1 | -1): void {
    this.bytes += sign * bytes;
    this.usedBytes += sign * usedBytes;
    this.fixedBytes += sign * fixedBytes;
  }
}

/**
 * Keeps the memory of one index in a running total. Some tables never shrink, so eviction would delete key
 * after key in vain if all their bytes counted. What the documents took when they weighed most therefore
 * counts only in proportion to what they weigh now.
 */
export class Footprint extends IndexMemory {
  #total: IndexMemory | null = null;
  /** The weight of the documents: now, and at its highest. */
  #weight = 0;
  #peakWeight = 0;
  /** The bytes of the documents at that highest weight. */
  #peakBytes = 0;
  /** The part of {@link bytes} that empty tables take. */
  #emptyBytes = 0;
  /** The space that deleted documents have left for new ones. */
  reusableBytes = 0;

  constructor(definition: string, fields: number) {
    super();
    // The definition is kept whole, and as the names and prefixes of the schema.
    this.fixedBytes = INDEX_OBJECT_BYTES + fields * FIELD_OBJECT_BYTES + 2 * definition.length;
    this.usedBytes = this.fixedBytes;
  }

  /** Moves it to another total, or out of all. */
  countIn(total: IndexMemory | null): void {
    this.#total?.add(this, -1);
    this.#total = total;
    total?.add(this, 1);
  }

  /** The index has made empty tables of so many bytes. */
  addTables(bytes: number): void {
    const withObjects = bytes + Math.ceil(bytes * TABLE_OBJECT_FACTOR);
    this.#emptyBytes += bytes;
    this.#total?.add(this, -1);
    this.bytes += bytes;
    this.usedBytes += withObjects;
    this.fixedBytes += withObjects;
    this.#total?.add(this, 1);
  }

  /** The index now holds so many `bytes`, and its documents have this `weight`. */
  update(bytes: number, weight: number): void {
    const held = bytes - this.#emptyBytes;
    this.#weight = weight;
    if (weight >= this.#peakWeight) {
      this.#peakWeight = weight;
      this.#peakBytes = held;
    }
    const needed = Math.ceil((this.#peakBytes * weight) / Math.max(1, this.#peakWeight));
    this.reusableBytes = Math.max(0, Math.min(held, this.#peakBytes) - needed);
    this.#total?.add(this, -1);
    this.bytes = bytes;
    this.usedBytes = this.fixedBytes + held - this.reusableBytes;
    this.#total?.add(this, 1);
  }

  /** About how much {@link usedBytes} falls when a document of this weight is deleted. */
  shareOf(weight: number): number {
    return Math.ceil(((this.usedBytes - this.fixedBytes) * weight) / Math.max(1, this.#weight));
  }
}
