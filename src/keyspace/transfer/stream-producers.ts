import { Ring } from '../list/ring.ts';
import type { ByteReader } from '../snapshot/byte-reader.ts';
import type { HeldReceipt, ProducerFacts, Producers, Receipt } from '../stream/producers.ts';
import {
  decodeProducerFacts,
  decodeReceipt,
  encodeProducerFacts,
  encodeReceipt,
} from '../stream/snapshot-producers.ts';
import type { Stream } from '../stream/stream.ts';
import { demand, MAX_CHANGE_BYTES, MAX_CHANGES, type PatchWriter, type Sender } from './patch.ts';

/** Operations, from level 5 on. These numbers are in logs forever. */
export const PRODUCER_FACTS = 13;
export const PUT_RECEIPT = 14;
export const REMOVE_RECEIPT = 15;

/** Cost of an operation besides its names. */
const COST = 128;

function costOf({ producer, message }: Receipt): number {
  return COST + producer.length + message.length;
}

/** Receipts are only added at the end, so apart from removals the target has all up to one place. */
export class ProducersSender implements Sender {
  isValid = true;
  readonly #stream: Stream;
  #sentFacts: ProducerFacts | undefined = undefined;
  #nextPlace = 0;
  /** Receipts that the target has, and should keep. */
  #sent = 0;
  #removed: Ring<Receipt> = new Ring<Receipt>([]);
  #removedCost = 0;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  get backlog(): number {
    const { producers } = this.#stream;
    if (producers === undefined) return 0;
    const facts = producers.facts === this.#sentFacts ? 0 : COST;
    const unsent = (producers.size - this.#sent) / Math.max(1, producers.size);
    return facts + this.#removedCost + Math.ceil(unsent * producers.memory());
  }

  write(patch: PatchWriter): void {
    const { producers } = this.#stream;
    if (producers === undefined) return;
    // The facts come first, because they make the target's producers.
    if (this.#sentFacts === undefined && !this.#writeFacts(producers, patch)) return;
    producers.listeners.add(this.#noteRemoval);
    if (this.#writeRemoved(patch) && this.#writeAdded(producers, patch))
      this.#writeFacts(producers, patch);
  }

  close(): void {
    this.isValid = false;
    this.#stream.producers?.listeners.delete(this.#noteRemoval);
    this.#removed = new Ring<Receipt>([]);
  }

  readonly #noteRemoval = (receipt: HeldReceipt): void => {
    if (receipt.place >= this.#nextPlace) return;
    this.#sent--;
    this.#removed.pushTail(receipt);
    this.#removedCost += costOf(receipt);
    if (this.#removed.size > MAX_CHANGES || this.#removedCost > MAX_CHANGE_BYTES) this.close();
  };

  #writeFacts({ facts }: Producers, patch: PatchWriter): boolean {
    if (facts === this.#sentFacts) return true;
    if (!patch.begin(PRODUCER_FACTS, COST)) return false;
    encodeProducerFacts(facts, patch.into);
    this.#sentFacts = facts;
    return true;
  }

  #writeRemoved(patch: PatchWriter): boolean {
    while (this.#removed.size > 0) {
      const cost = costOf(this.#removed.at(0));
      if (!patch.begin(REMOVE_RECEIPT, cost)) return false;
      const { producer, message } = this.#removed.popHead();
      patch.into.text(producer);
      patch.into.text(message);
      this.#removedCost -= cost;
    }
    return true;
  }

  #writeAdded(producers: Producers, patch: PatchWriter): boolean {
    for (const receipt of producers.from(this.#nextPlace)) {
      if (!patch.begin(PUT_RECEIPT, costOf(receipt))) return false;
      encodeReceipt(receipt, patch.into);
      this.#nextPlace = receipt.place + 1;
      this.#sent++;
    }
    return true;
  }
}

/** Applies one of the three operations. */
export function patchProducers(stream: Stream, operation: number, from: ByteReader): void {
  if (operation === PRODUCER_FACTS) {
    const facts = decodeProducerFacts(from);
    stream.useProducers(facts).facts = facts;
    return;
  }
  const { producers } = stream;
  demand(producers !== undefined, 'a receipt without the facts of producers');
  if (operation === PUT_RECEIPT) producers.put(decodeReceipt(from));
  else producers.forget(from.text(), from.text());
}
