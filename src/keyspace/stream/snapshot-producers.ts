import { type ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import {
  areValidFacts,
  PAGE_PLACES,
  type ProducerFacts,
  Producers,
  type Receipt,
  type ReceiptPage,
} from './producers.ts';
import { decodeId, decodeUint64, encodeId, encodeUint64 } from './snapshot-records.ts';

export function encodeProducerFacts(facts: ProducerFacts, into: ByteWriter): void {
  into.varint(facts.duration);
  into.varint(facts.maxSize);
  encodeUint64(facts.added, into);
  encodeUint64(facts.duplicates, into);
}

export function decodeProducerFacts(from: ByteReader): ProducerFacts {
  const facts = {
    duration: from.varint(),
    maxSize: from.varint(),
    added: Number(decodeUint64(from)),
    duplicates: Number(decodeUint64(from)),
  };
  if (!areValidFacts(facts)) throw new Malformed('limits of producers that are out of range');
  return facts;
}

export function encodeReceipt({ producer, message, id }: Receipt, into: ByteWriter): void {
  into.text(producer);
  into.text(message);
  encodeId(id, into);
}

export function decodeReceipt(from: ByteReader): Receipt {
  return { producer: from.text(), message: from.text(), id: decodeId(from) };
}

/** Writes the first place of the page, then its receipts. */
export function encodeReceiptPage({ start, receipts }: ReceiptPage, into: ByteWriter): void {
  encodeUint64(start, into);
  for (const receipt of receipts) encodeReceipt(receipt, into);
}

export interface LoadedReceipts {
  readonly part: number;
  readonly start: number;
  readonly receipts: readonly Receipt[];
}

export function decodeReceiptPage(part: number, from: ByteReader): LoadedReceipts {
  const start = Number(decodeUint64(from));
  const receipts: Receipt[] = [];
  while (from.remaining > 0) receipts.push(decodeReceipt(from));
  if (receipts.length === 0 || receipts.length > PAGE_PLACES)
    throw new Malformed(`a page of ${receipts.length} receipts`);
  return { part, start, receipts };
}

/** Builds producers with the pages that they had, and tells `attach` the part number of each. */
export function makeProducers(
  facts: ProducerFacts,
  pages: readonly LoadedReceipts[],
  attach: (part: number, page: ReceiptPage) => void,
): Producers {
  const producers = new Producers(facts);
  for (const { part, start, receipts } of pages.toSorted((a, b) => a.start - b.start)) {
    if (start < producers.nextPlace) throw new Malformed('pages of receipts that overlap');
    producers.nextPlace = start;
    for (const receipt of receipts) producers.put(receipt);
    attach(part, producers.pages.at(-1) as ReceiptPage);
    producers.nextPlace = start + PAGE_PLACES;
  }
  return producers;
}
