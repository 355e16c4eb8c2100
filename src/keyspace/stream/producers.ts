import type { DigestSink } from '../collection.ts';
import { feedId, type StreamId } from './id.ts';

/** The entry that a producer's message has become. */
export interface Receipt {
  readonly producer: string;
  /** The producer's own name for the message: its idempotent id. */
  readonly message: string;
  readonly id: StreamId;
}

/** A receipt that a stream holds. Places grow in the order of arrival; only that order is replicated. */
export interface HeldReceipt extends Receipt {
  readonly place: number;
}

/** For how many seconds receipts are kept, and how many of each producer. */
export interface ProducerLimits {
  readonly duration: number;
  readonly maxSize: number;
}

/** Besides the limits: how many receipts were ever made, and how many duplicates were found. */
export interface ProducerFacts extends ProducerLimits {
  readonly added: number;
  readonly duplicates: number;
}

/** Redis's defaults. */
export const UNUSED_FACTS: ProducerFacts = { duration: 100, maxSize: 100, added: 0, duplicates: 0 };
export const HIGHEST_PRODUCER_LIMITS: ProducerLimits = { duration: 86_400, maxSize: 10_000 };
/** Well below the most entries of a `Map`, whose removed ones count for a while. */
export const MAX_PRODUCERS: number = 2 ** 22;

/** Approximate memory of each of these, besides their names. */
const EMPTY_BYTES = 600;
const PRODUCER_BYTES = 250;
const RECEIPT_BYTES = 220;

export const PAGE_PLACES = 64;

/** The receipts that are left of {@link PAGE_PLACES} places. It is one part in snapshots. */
export class ReceiptPage {
  part = 0;
  readonly start: number;
  readonly receipts: HeldReceipt[] = [];

  constructor(start: number) {
    this.start = start;
  }
}

/** Snapshots are told of changes in advance. A removed page does not change afterwards. */
export interface PageWatch {
  before(part: number): void;
  add(page: ReceiptPage): void;
  remove(page: ReceiptPage): void;
}

/** Rollbacks, slot moves and the feed learn what is removed. What is added they find by its place. */
export type RemovalListener = (receipt: HeldReceipt) => void;

export function receiptBytes({ producer, message }: Receipt): number {
  return RECEIPT_BYTES + producer.length + message.length;
}

export function areValidFacts({ duration, maxSize, added, duplicates }: ProducerFacts): boolean {
  return (
    [duration, maxSize, added, duplicates].every((one) => Number.isSafeInteger(one) && one >= 0) &&
    duration >= 1 &&
    duration <= HIGHEST_PRODUCER_LIMITS.duration &&
    maxSize >= 1 &&
    maxSize <= HIGHEST_PRODUCER_LIMITS.maxSize
  );
}

/**
 * What a stream remembers for `XADD IDMP`. A receipt expires with the age of its entry's id. From
 * then on it counts as gone, and later writes remove it.
 */
export class Producers {
  facts: ProducerFacts;
  /** Number of receipts, with the expired ones. */
  size = 0;
  /** Receipts that are added from now on have at least this place. */
  nextPlace = 0;
  parts: PageWatch | undefined = undefined;
  readonly listeners: Set<RemovalListener> = new Set();
  /** By producer, then by message in the order of arrival. */
  readonly #receipts: Map<string, Map<string, HeldReceipt>> = new Map();
  /** In order, and none is empty. */
  readonly #pages: ReceiptPage[] = [];
  #bytes = 0;

  constructor(facts: ProducerFacts) {
    this.facts = facts;
  }

  static of(facts: ProducerFacts, receipts: Iterable<Receipt>): Producers {
    const producers = new Producers(facts);
    for (const receipt of receipts) producers.put(receipt);
    return producers;
  }

  get pages(): readonly ReceiptPage[] {
    return this.#pages;
  }

  /** Whether it says nothing that a stream without producers does not say. */
  get isBlank(): boolean {
    const { duration, maxSize, added, duplicates } = this.facts;
    const hasDefaults = duration === UNUSED_FACTS.duration && maxSize === UNUSED_FACTS.maxSize;
    return hasDefaults && added + duplicates + this.size === 0;
  }

  /** The receipts of each producer in the order of arrival. Producers are in name order. */
  byProducer(): [string, HeldReceipt[]][] {
    return [...this.#receipts]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([producer, receipts]) => [producer, [...receipts.values()]]);
  }

  /** All receipts from a place on, in order. Nothing may change meanwhile. */
  *from(place: number): Generator<HeldReceipt, void> {
    for (let i = Math.max(0, this.#pageAt(place)); i < this.#pages.length; i++) {
      for (const receipt of (this.#pages[i] as ReceiptPage).receipts)
        if (receipt.place >= place) yield receipt;
    }
  }

  /** The receipt for a message, unless it has expired by `now`. */
  find(producer: string, message: string, now: number): Receipt | undefined {
    const receipt = this.#receipts.get(producer)?.get(message);
    return receipt === undefined || this.#isExpired(receipt, now) ? undefined : receipt;
  }

  hasRoomFor(producer: string): boolean {
    return this.#receipts.size < MAX_PRODUCERS || this.#receipts.has(producer);
  }

  /** Counts a new receipt, which displaces its producer's oldest if that has too many. */
  remember(receipt: Receipt): void {
    const receipts = this.put(receipt);
    for (const oldest of receipts.values()) {
      if (receipts.size <= this.facts.maxSize) break;
      this.#remove(oldest);
    }
    this.facts = { ...this.facts, added: counted(this.facts.added) };
  }

  countDuplicate(): void {
    this.facts = { ...this.facts, duplicates: counted(this.facts.duplicates) };
  }

  /** Stores a receipt as the latest, in place of any for its message. Returns its producer's. */
  put({ producer, message, id }: Receipt): ReadonlyMap<string, HeldReceipt> {
    this.forget(producer, message);
    let page = this.#pages.at(-1);
    if (page !== undefined && this.nextPlace < page.start + PAGE_PLACES) {
      this.parts?.before(page.part);
    } else {
      page = new ReceiptPage(this.nextPlace);
      this.parts?.add(page);
      this.#pages.push(page);
    }
    const held = { producer, message, id, place: this.nextPlace++ };
    page.receipts.push(held);
    const receipts = this.#receipts.get(producer) ?? new Map<string, HeldReceipt>();
    if (receipts.size === 0) {
      this.#receipts.set(producer, receipts);
      this.#bytes += PRODUCER_BYTES;
    }
    this.size++;
    this.#bytes += receiptBytes(held);
    return receipts.set(message, held);
  }

  forget(producer: string, message: string): void {
    const receipt = this.#receipts.get(producer)?.get(message);
    if (receipt !== undefined) this.#remove(receipt);
  }

  /** Removes up to `limit` of the first receipts that have expired by `now`. Returns how many. */
  expire(now: number, limit: number): number {
    for (let removed = 0; removed < limit; removed++) {
      const first = this.#pages[0]?.receipts[0];
      if (first === undefined || !this.#isExpired(first, now)) return removed;
      this.#remove(first);
    }
    return limit;
  }

  clear(): void {
    for (const receipt of [...this.from(0)].reverse()) this.#remove(receipt);
  }

  /** How many producers and receipts would be left if {@link expire} had no limit. */
  tracked(now: number): { readonly producers: number; readonly receipts: number } {
    const expired = new Map<string, number>();
    let producers = this.#receipts.size;
    let receipts = this.size;
    for (const receipt of this.from(0)) {
      if (!this.#isExpired(receipt, now)) break;
      const count = (expired.get(receipt.producer) ?? 0) + 1;
      expired.set(receipt.producer, count);
      if (count === this.#receipts.get(receipt.producer)?.size) producers--;
      receipts--;
    }
    return { producers, receipts };
  }

  memory(): number {
    return EMPTY_BYTES + this.#bytes;
  }

  copy(): Producers {
    return Producers.of(this.facts, this.from(0));
  }

  feed(sink: DigestSink): void {
    if (this.isBlank) return;
    const { duration, maxSize, added, duplicates } = this.facts;
    for (const number of [duration, maxSize, added, duplicates, this.size]) sink.number(number);
    for (const [producer, receipts] of this.byProducer()) {
      for (const { message, id } of receipts) {
        sink.text(producer);
        sink.text(message);
        feedId(sink, id);
      }
    }
  }

  #isExpired({ id }: Receipt, now: number): boolean {
    return id.ms <= now - this.facts.duration * 1000;
  }

  #remove(receipt: HeldReceipt): void {
    for (const listener of this.listeners) listener(receipt);
    const at = this.#pageAt(receipt.place);
    const page = this.#pages[at] as ReceiptPage;
    if (page.receipts.length === 1) {
      this.parts?.remove(page);
      this.#pages.splice(at, 1);
    } else {
      this.parts?.before(page.part);
      page.receipts.splice(page.receipts.indexOf(receipt), 1);
    }
    const receipts = this.#receipts.get(receipt.producer);
    receipts?.delete(receipt.message);
    if (receipts?.size === 0) {
      this.#receipts.delete(receipt.producer);
      this.#bytes -= PRODUCER_BYTES;
    }
    this.size--;
    this.#bytes -= receiptBytes(receipt);
  }

  /** Index of the last page that starts at or before a place; -1 if there is none. */
  #pageAt(place: number): number {
    let low = 0;
    let high = this.#pages.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#pages[middle] as ReceiptPage).start <= place) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}

function counted(count: number): number {
  return Math.min(count + 1, Number.MAX_SAFE_INTEGER);
}
