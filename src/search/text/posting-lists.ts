import { ByteLists, putVarint, varintBytes } from '../tables/byte-lists.ts';
import { Column, IdPool, type Meter, NONE } from '../tables/column.ts';
import { Records } from '../tables/records.ts';
import { Scratch } from '../tables/scratch.ts';
import type { Tally } from './tally.ts';

// The places of a term's record.
const LIVE = 0;
const DEAD = 1;
/** The revision of its last posting. */
const LAST = 2;

/** The lowest bits of a posting's second number hold its frequency, or 0 if that is too high for them. */
const FREQUENCY_BITS = 3;
const FREQUENCY_MASK: number = (1 << FREQUENCY_BITS) - 1;

/** A full list grows by a half while it is short, and then by a quarter. */
const SHORT_LIST_BYTES = 1024;

/** The documents that have a term, and how often. The arrays are valid until the next list is read. */
export interface Occurrences {
  readonly documents: Int32Array;
  readonly frequencies: Int32Array;
  /** Where {@link readPositions} finds the positions of each. */
  readonly offsets: Int32Array;
  readonly count: number;
}

const documentScratch: Scratch = new Scratch();
const frequencyScratch: Scratch = new Scratch();
const offsetScratch: Scratch = new Scratch();

/**
 * The inverted index. A posting names a revision of a document, so a change only appends, and retires the
 * old revision. A list drops its dead postings when they are a third of it, and the id of a revision is
 * used again once no list has it.
 *
 * A posting is varints: the signed distance from the previous revision, the bits of its fields above a low
 * frequency, a high frequency if it has one, the bytes of its positions, and the steps between those.
 */
export class PostingLists {
  readonly #lists: ByteLists;
  readonly #terms: Records;
  readonly #meter: Meter;
  /** By revision: its document, or {@link NONE} once it is retired. One array, which every posting reads. */
  #documents: Int32Array = new Int32Array(0);
  /** By revision: the lists that still have it. */
  readonly #postings: Column;
  readonly #revisionIds: IdPool;
  readonly #revisionOf: Column;
  /** The live postings of all terms. */
  size = 0;

  constructor(meter: Meter) {
    this.#lists = new ByteLists(meter);
    this.#terms = new Records(meter, LAST + 1);
    this.#meter = meter;
    this.#postings = new Column(meter);
    this.#revisionIds = new IdPool(meter);
    this.#revisionOf = new Column(meter);
  }

  /** The number of documents with this term. */
  count(term: number): number {
    return this.#terms.has(term) ? this.#terms.get(term, LIVE) : 0;
  }

  /**
   * Retires the document's revision, each of whose terms must be passed to {@link remove}. Returns the next
   * revision, for which so many postings must be added.
   */
  revise(document: number, postings: number): number {
    const old = this.#revisionOf.get(document);
    if (old !== NONE) this.#documents[old] = NONE;
    const revision = postings === 0 ? NONE : this.#revisionIds.take();
    this.#revisionOf.set(document, revision);
    if (revision === NONE) return NONE;
    if (revision >= this.#documents.length) {
      const full = this.#documents;
      this.#documents = new Int32Array(2 * revision);
      this.#documents.set(full);
      this.#meter.bytes += this.#documents.byteLength - full.byteLength;
    }
    this.#documents[revision] = document;
    this.#postings.set(revision, postings);
    return revision;
  }

  /** Adds the term at this place of a tally. Returns the new {@link count}, as does {@link remove}. */
  add(revision: number, tally: Tally, place: number): number {
    const term = tally.terms[place] as number;
    const frequency = tally.frequencies[place] as number;
    const size = tally.positionSizes[place] as number;
    const lists = this.#lists;
    this.#terms.reserve(term);
    const step = zigzag(revision - this.#terms.get(term, LAST));
    const isHigh = frequency > FREQUENCY_MASK;
    const flags = ((tally.fields[place] as number) << FREQUENCY_BITS) | (isHigh ? 0 : frequency);
    const old = lists.length(term);
    const head = varintBytes(step) + varintBytes(flags) + (isHigh ? varintBytes(frequency) : 0);
    const length = old + head + varintBytes(size) + size;
    if (length > lists.capacity(term))
      lists.resize(term, length + (length >> (length < SHORT_LIST_BYTES ? 1 : 2)));
    const bytes = lists.bytes(term);
    let at = putVarint(bytes, putVarint(bytes, lists.start(term) + old, step), flags);
    if (isHigh) at = putVarint(bytes, at, frequency);
    const end = tally.positionEnds[place] as number;
    copyBytes(tally.positions, end - size, end, bytes, putVarint(bytes, at, size));
    lists.setLength(term, length);
    this.#terms.set(term, LAST, revision);
    this.size++;
    return this.#terms.add(term, LIVE, 1);
  }

  remove(term: number): number {
    const live = this.#terms.add(term, LIVE, -1);
    if (2 * this.#terms.add(term, DEAD, 1) > live) this.#compact(term);
    this.size--;
    return live;
  }

  /** The documents that have the term in a field with one of these bits, in no order. */
  read(term: number, fields: number): Occurrences {
    const lists = this.#lists;
    const documentOf = this.#documents;
    const bytes = lists.bytes(term);
    const documents = documentScratch.take(this.count(term) + 1);
    const frequencies = frequencyScratch.take(this.count(term) + 1);
    const offsets = offsetScratch.take(this.count(term) + 1);
    let count = 0;
    let revision = 0;
    for (let at = lists.start(term), end = at + lists.length(term); at < end; ) {
      let step = bytes[at++] as number;
      if (step >= 0x80) {
        const high = bytes[at++] as number;
        step = (step & 0x7f) | (high << 7);
        if (high >= 0x80) {
          step = varintAt(bytes, at - 2);
          at += varintBytes(step) - 2;
        }
      }
      let flags = bytes[at++] as number;
      if (flags >= 0x80) {
        flags = varintAt(bytes, at - 1);
        at += varintBytes(flags) - 1;
      }
      let frequency = flags & FREQUENCY_MASK;
      if (frequency === 0) {
        frequency = varintAt(bytes, at);
        at += varintBytes(frequency);
      }
      offsets[count] = at;
      const size = bytes[at] as number;
      at = size < 0x80 ? at + 1 + size : endOfPositions(bytes, at);
      revision += unzigzag(step);
      const document = documentOf[revision] as number;
      documents[count] = document;
      frequencies[count] = frequency;
      if (document !== NONE && ((flags >> FREQUENCY_BITS) & fields) !== 0) count++;
    }
    return { documents, frequencies, offsets, count };
  }

  /** The memory that the offsets of a term refer to. Both are valid until any list changes. */
  bytes(term: number): Buffer {
    return this.#lists.bytes(term);
  }

  /** In place: the distance over two postings takes no more bytes than both did. */
  #compact(term: number): void {
    const lists = this.#lists;
    const bytes = lists.bytes(term);
    let at = lists.start(term);
    let last = 0;
    for (let next = at, end = at + lists.length(term), revision = 0; next < end; ) {
      const step = varintAt(bytes, next);
      const rest = next + varintBytes(step);
      const flags = varintAt(bytes, rest);
      next = rest + varintBytes(flags);
      if ((flags & FREQUENCY_MASK) === 0) next += varintBytes(varintAt(bytes, next));
      next = endOfPositions(bytes, next);
      revision += unzigzag(step);
      if (this.#documents[revision] === NONE) {
        this.#postings.set(revision, this.#postings.get(revision) - 1);
        if (this.#postings.get(revision) === 0) this.#revisionIds.giveBack(revision);
        continue;
      }
      at = copyBytes(bytes, rest, next, bytes, putVarint(bytes, at, zigzag(revision - last)));
      last = revision;
    }
    const length = at - lists.start(term);
    lists.setLength(term, length);
    if (3 * length < lists.capacity(term)) lists.resize(term, length + (length >> 1));
    this.#terms.set(term, LAST, last);
    this.#terms.set(term, DEAD, 0);
  }
}

/** The posting at this offset has at most so many positions. */
export function mostPositions(bytes: Buffer, offset: number): number {
  return varintAt(bytes, offset);
}

/** Writes the positions of the posting at this offset, ascending. Returns where they end. */
export function readPositions(
  bytes: Buffer,
  offset: number,
  into: Int32Array,
  start: number,
): number {
  const size = varintAt(bytes, offset);
  let filled = start;
  for (let at = offset + varintBytes(size), end = at + size, position = 0; at < end; ) {
    let byte = bytes[at++] as number;
    position += byte & 0x7f;
    for (let shift = 7; byte >= 0x80; shift += 7) {
      byte = bytes[at++] as number;
      position += (byte & 0x7f) << shift;
    }
    into[filled++] = position;
  }
  return filled;
}

/** Returns where they end. Most are so few that `Buffer.copy` would take longer to begin. */
function copyBytes(from: Buffer, start: number, end: number, into: Buffer, first: number): number {
  let at = first;
  for (let i = start; i < end; i++) into[at++] = from[i] as number;
  return at;
}

function endOfPositions(bytes: Buffer, offset: number): number {
  const size = varintAt(bytes, offset);
  return offset + varintBytes(size) + size;
}

function varintAt(bytes: Buffer, start: number): number {
  let byte = bytes[start] as number;
  let number = byte & 0x7f;
  for (let at = start + 1, shift = 7; byte >= 0x80; shift += 7) {
    byte = bytes[at++] as number;
    number |= (byte & 0x7f) << shift;
  }
  return number;
}

/** Small numbers of either sign become small positive ones. */
function zigzag(number: number): number {
  return (number << 1) ^ (number >> 31);
}

function unzigzag(number: number): number {
  return (number >>> 1) ^ -(number & 1);
}
