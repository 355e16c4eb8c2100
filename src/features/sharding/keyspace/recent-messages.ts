import { Queue } from '../../../base/queue.ts';
import { MESSAGE_BYTES, type Message } from '../../../keyspace/outbox.ts';
import { follows } from '../../../server/pubsub/direct-messages.ts';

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
  #droppedAt: number = Number.NEGATIVE_INFINITY;

  add(batch: Batch): void {
    this.#batches.push(batch);
    this.#bytes += bytesOf(batch);
    while (this.#bytes > MAX_KEPT_BYTES) {
      const oldest = this.#batches.shift() as Batch;
      this.#bytes -= bytesOf(oldest);
      this.lacks(oldest.position, oldest.at);
    }
  }

  /** Messages up to this position and time may be missing here. */
  lacks(position: Position, at: number): void {
    if (follows(position, this.#lastDropped)) this.#lastDropped = position;
    this.#droppedAt = Math.max(this.#droppedAt, at);
  }

  /** Whether {@link after} may leave a message out. */
  hasDroppedAfter(known: Position, since: number): boolean {
    return known[0] === 0 ? this.#droppedAt >= since : follows(this.#lastDropped, known);
  }

  /** A node without a position gets those from `since` on. */
  after(known: Position, since: number): Batch[] {
    return this.#batches
      .toArray()
      .filter(({ position, at }) => (known[0] === 0 ? at >= since : follows(position, known)));
  }
}

function bytesOf({ messages }: Batch): number {
  return messages.reduce(
    (sum, { channel, text }) => sum + MESSAGE_BYTES + channel.length + text.length,
    MESSAGE_BYTES,
  );
}
