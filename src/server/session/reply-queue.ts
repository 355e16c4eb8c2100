import { Queue } from '../../base/queue.ts';
import { REPLY_OF_READ, REPLY_OF_WRITE, REPLY_READY } from './reply-state.ts';

/** The search for reads before a write skips at most this many other commands. */
const MAX_COMMANDS_BETWEEN = 1024;

interface Queued {
  order: number;
  readonly state: number;
  readonly earlyReply?: unknown;
}

/** A session's unanswered commands, numbered from 1 without gaps, and the waiting reads among them. */
export class ReplyQueue<T extends Queued> {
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

  push(command: T): void {
    command.order = this.#nextOrder++;
    this.#queue.push(command);
    if (command.state === REPLY_OF_READ) this.noteRead(command);
  }

  shift(): T | undefined {
    return this.#queue.shift();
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
      const command = this.#queue.at(this.#readsFrom - firstOrder);
      if (command.state === REPLY_OF_READ) return command;
    }
    return undefined;
  }

  /** Whether the reads that have yet to run behind the last write cost more than `limit` together. */
  lastReadsExceed(limit: number, costOf: (read: T) => number): boolean {
    let cost = 0;
    for (let i = this.length - 1; i >= 0 && cost <= limit; i--) {
      const command = this.#queue.at(i);
      if (command.state === REPLY_OF_WRITE || command.earlyReply !== undefined) break;
      // Other commands count too, so that a series of refused writes does not keep searching the queue.
      cost += isRead(command) ? costOf(command) : limit / MAX_COMMANDS_BETWEEN;
    }
    return cost > limit;
  }

  /** The commands behind the last one that has run early, or all if there is none. */
  behindEarlyReply(): T[] {
    const tail: T[] = [];
    for (let i = this.length - 1; i >= 0 && this.#queue.at(i).earlyReply === undefined; i--)
      tail.push(this.#queue.at(i));
    return tail.reverse();
  }

  reads(): T[] {
    return this.#queue.toArray().filter(isRead);
  }

  lastUnfinished(): T | undefined {
    for (let i = this.length - 1; i >= 0; i--)
      if (this.#queue.at(i).state !== REPLY_READY) return this.#queue.at(i);
    return undefined;
  }

  hasOwnBefore({ order }: T): boolean {
    const isOwn = (command: T): boolean => isRead(command) || command.state === REPLY_OF_WRITE;
    return this.#queue.toArray().some((command) => command.order < order && isOwn(command));
  }

  readsAfterLastWrite(): T[] {
    const all = this.#queue.toArray();
    return all.slice(all.findLastIndex(({ state }) => state === REPLY_OF_WRITE) + 1).filter(isRead);
  }
}

function isRead({ state }: Queued): boolean {
  return state === REPLY_OF_READ;
}
