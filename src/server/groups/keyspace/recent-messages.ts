import { Queue } from '../../../base/queue.ts';
import { MESSAGE_BYTES, type Message } from '../../../keyspace/outbox.ts';

const MAX_KEPT_BYTES: number = 4 * 1024 * 1024;

/** An entry's index and 0. Messages without an entry have the applied index, and a rising number. */
export type Position = readonly [index: number, number: number];

export interface Batch {
  readonly position: Position;
  /** By the monotonic clock; minus infinity for a replayed entry. */
  readonly at: number;
  readonly messages: readonly Message[];
}

/** The latest messages of a group, which every member keeps for nodes whose link to the leader breaks. */
export class RecentMessages {
  readonly #batches: Queue<Batch> = new Queue();
  #bytes = 0;
  #lastDropped: Position = [0, 0];

  add(batch: Batch): void {
    this.#batches.push(batch);
    this.#bytes += bytesOf(batch);
    while (this.#bytes > MAX_KEPT_BYTES) {
      const oldest = this.#batches.shift() as Batch;
      this.#bytes -= bytesOf(oldest);
      this.#lastDropped = oldest.position;
    }
  }

  hasDroppedAfter(known: Position): boolean {
    return known[0] > 0 && follows(this.#lastDropped, known);
  }

  /** A node without a position gets those from `since` on. */
  after(known: Position, since: number): Batch[] {
    return this.#batches
      .toArray()
      .filter(({ position, at }) => (known[0] === 0 ? at >= since : follows(position, known)));
  }
}

function follows(a: Position, b: Position): boolean {
  return (a[0] - b[0] || a[1] - b[1]) > 0;
}

function bytesOf({ messages }: Batch): number {
  return messages.reduce(
    (sum, { channel, text }) => sum + MESSAGE_BYTES + channel.length + text.length,
    MESSAGE_BYTES,
  );
}
