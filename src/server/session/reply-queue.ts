import { Queue } from '../../base/queue.ts';
import { REPLY_OF_READ, REPLY_OF_WRITE } from './reply-state.ts';

/** The search for reads before a write passes at most so many other commands. */
const MAX_PLACES_BETWEEN = 1024;

interface Place {
  order: number;
  readonly state: number;
}

/** A session's unanswered commands, numbered from 1 without gaps, and the waiting reads among them. */
export class ReplyQueue<T extends Place> {
  readonly #queue = new Queue<T>();
  #nextOrder = 1;
  /** Invariant: every waiting read has an order in this range. Searches move its start forward. */
  #readsFrom = 1;
  #readsTo = 0;

  get length(): number {
    return this.#queue.length;
  }

  get first(): T | undefined {
    return this.#queue.first;
  }

  push(place: T): void {
    place.order = this.#nextOrder++;
    this.#queue.push(place);
    if (place.state === REPLY_OF_READ) this.noteRead(place);
  }

  shift(): void {
    this.#queue.shift();
  }

  /** A command in the queue has become a waiting read. */
  noteRead({ order }: T): void {
    if (order < this.#readsFrom || this.#readsFrom > this.#readsTo) this.#readsFrom = order;
    if (order > this.#readsTo) this.#readsTo = order;
  }

  firstRead(): T | undefined {
    const firstOrder = this.#nextOrder - this.length;
    if (this.#readsFrom < firstOrder) this.#readsFrom = firstOrder;
    for (; this.#readsFrom <= this.#readsTo; this.#readsFrom++) {
      const place = this.#queue.at(this.#readsFrom - firstOrder);
      if (place.state === REPLY_OF_READ) return place;
    }
    return undefined;
  }

  /** Whether the waiting reads behind the last write cost more than `limit` together. */
  lastReadsExceed(limit: number, costOf: (read: T) => number): boolean {
    let cost = 0;
    for (let i = this.length - 1; i >= 0 && cost <= limit; i--) {
      const place = this.#queue.at(i);
      if (place.state === REPLY_OF_WRITE) break;
      // Other places count too, so that a series of refused writes does not search the queue again and again.
      cost += isRead(place) ? costOf(place) : limit / MAX_PLACES_BETWEEN;
    }
    return cost > limit;
  }

  reads(): T[] {
    return this.#queue.toArray().filter(isRead);
  }

  hasOwnBefore({ order }: T): boolean {
    const isOwn = (place: T): boolean => isRead(place) || place.state === REPLY_OF_WRITE;
    return this.#queue.toArray().some((place) => place.order < order && isOwn(place));
  }

  readsAfterLastWrite(): T[] {
    const all = this.#queue.toArray();
    return all.slice(all.findLastIndex(({ state }) => state === REPLY_OF_WRITE) + 1).filter(isRead);
  }
}

function isRead({ state }: Place): boolean {
  return state === REPLY_OF_READ;
}
