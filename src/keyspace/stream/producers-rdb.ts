import { Allowance, demand } from '../rdb/malformed.ts';
import { readId } from '../rdb/packed-id.ts';
import { Reader } from '../rdb/reader.ts';
import type { Writer } from '../rdb/writer.ts';
import type { Costs } from '../types/costs.ts';
import { compareIds, MIN_ID, type StreamId } from './id.ts';
import {
  areValidFacts,
  HIGHEST_PRODUCER_LIMITS,
  MAX_PRODUCERS,
  Producers,
  type Receipt,
  receiptBytes,
  UNUSED_FACTS,
} from './producers.ts';

// From Redis 8.6 on, a stream ends with its limits, the receipts of each producer, and two counters.

/** Of building or writing one receipt. */
export const RECEIPT_STEPS = 3000;

export function encodeProducers(producers: Producers | undefined, writer: Writer): void {
  const { duration, maxSize, added, duplicates } = producers?.facts ?? UNUSED_FACTS;
  const all = producers?.byProducer() ?? [];
  for (const number of [duration, maxSize, all.length]) writer.length(number);
  for (const [producer, receipts] of all) {
    writer.text(producer);
    writer.length(receipts.length);
    for (const { message, id } of receipts) {
      writer.text(message);
      writer.length(id.ms);
      writer.length(id.seq);
    }
  }
  writer.length(added);
  writer.length(duplicates);
}

/** Copies their bytes, and checks only the framing: the feature level decides what becomes of them. */
export function takeProducers(reader: Reader): Buffer {
  const bytes = reader.rest();
  reader.unsigned();
  reader.unsigned();
  for (let producers = reader.count(2); producers > 0; producers--) {
    reader.bytes();
    for (let receipts = reader.count(3); receipts > 0; receipts--) {
      reader.bytes();
      readId(reader);
    }
  }
  reader.unsigned();
  reader.unsigned();
  return Buffer.from(bytes.subarray(0, bytes.length - reader.remaining));
}

/** Builds what {@link takeProducers} has returned. Throws `Malformed`. */
export function buildProducers(
  bytes: Buffer,
  costs?: Pick<Costs, 'spendSteps' | 'spendBytes'>,
): Producers {
  const reader = new Reader(bytes, 0, bytes.length, new Allowance());
  const duration = reader.length();
  const maxSize = reader.length();
  const count = reader.length();
  demand(count <= MAX_PRODUCERS, 'too many producers');
  const names = new Set<string>();
  const dated: { readonly receipt: Receipt; readonly latest: StreamId }[] = [];
  while (names.size < count) {
    const producer = reader.text();
    demand(!names.has(producer), 'a producer twice');
    names.add(producer);
    let latest = MIN_ID;
    let left = reader.length();
    demand(left <= HIGHEST_PRODUCER_LIMITS.maxSize, 'too many ids of one producer');
    for (; left > 0; left--) {
      const receipt = { producer, message: reader.text(), id: readId(reader) };
      costs?.spendSteps(RECEIPT_STEPS);
      costs?.spendBytes(2 * receiptBytes(receipt));
      if (compareIds(latest, receipt.id) < 0) latest = receipt.id;
      dated.push({ receipt, latest });
    }
  }
  const facts = { duration, maxSize, added: reader.length(), duplicates: reader.length() };
  demand(areValidFacts(facts), 'limits of producers that are out of range');
  // The oldest come first, as they expire first. Each producer's receipts keep their order.
  dated.sort((a, b) => compareIds(a.latest, b.latest));
  const producers = Producers.of(
    facts,
    dated.map(({ receipt }) => receipt),
  );
  demand(producers.size === dated.length, 'an idempotent id twice');
  return producers;
}
