import type { LogIndex, MonotonicMs } from '../base/ids.ts';
import type { RaftOptions } from './setup.ts';

/** This many appends may always be in flight: one is stored while the next travels. */
const MIN_APPENDS = 2;
/** The window holds this many round trips, so that it can grow until the link is full. */
const ROUND_TRIPS = 2;
/** With more bytes in flight, an answer may be late because of the window itself. */
const UNQUEUED_BYTES: number = 64 * 1024;
/** The round trip is the shortest time that an answer has taken in a period of this many ms. */
const SAMPLING_PERIOD = 200;

interface Inflight {
  readonly last: LogIndex;
  readonly bytes: number;
  readonly sentAt: MonotonicMs;
  /** The bytes in flight when it left, its own included. */
  readonly queued: number;
}

/** The appends in flight to one node, and how many its link can hold (SPEC, R9). */
export class AppendWindow {
  #inflight: Inflight[] = [];
  #bytes = 0;
  /** In ms, including the node's sync; infinite until an append has been answered. */
  #roundTrip = Number.POSITIVE_INFINITY;
  #shortestInPeriod = Number.POSITIVE_INFINITY;
  #periodEnd = 0;
  /** The bytes that the link has lately delivered in a round trip. */
  #delivered = 0;

  get count(): number {
    return this.#inflight.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** For how many ms the oldest append has been in flight; 0 if there is none. */
  age(now: MonotonicMs): number {
    return this.count === 0 ? 0 : now - (this.#inflight[0] as Inflight).sentAt;
  }

  isFull({ maxInflightAppends, maxAppendBytes }: RaftOptions): boolean {
    if (this.count >= maxInflightAppends) return true;
    const capacity = Math.max(MIN_APPENDS * maxAppendBytes, ROUND_TRIPS * this.#delivered);
    return this.count >= MIN_APPENDS && this.#bytes >= capacity;
  }

  /** Whether distance does not explain the missing answers, so that more appends would only queue up. */
  isOverdue(now: MonotonicMs): boolean {
    return this.count >= MIN_APPENDS && this.age(now) > ROUND_TRIPS * this.#roundTrip;
  }

  sent(last: LogIndex, bytes: number, now: MonotonicMs): void {
    this.#bytes += bytes;
    this.#inflight.push({ last, bytes, sentAt: now, queued: this.#bytes });
  }

  /** Returns how many ms the newest append up to `match` has taken; null if none was in flight. */
  acknowledged(match: LogIndex, now: MonotonicMs): number | null {
    let newest: Inflight | null = null;
    while (this.count > 0 && (this.#inflight[0] as Inflight).last <= match) {
      newest = this.#inflight.shift() as Inflight;
      this.#bytes -= newest.bytes;
    }
    if (newest === null) return null;
    this.#measure(newest, now);
    return now - newest.sentAt;
  }

  #measure({ sentAt, queued }: Inflight, now: MonotonicMs): void {
    const took = now - sentAt;
    this.#roundTrip = Math.min(this.#roundTrip, took);
    this.#delivered = took > 0 ? (queued * this.#roundTrip) / took : queued;
    if (queued > UNQUEUED_BYTES) return;
    this.#shortestInPeriod = Math.min(this.#shortestInPeriod, took);
    if (now < this.#periodEnd) return;
    this.#roundTrip = this.#shortestInPeriod;
    this.#shortestInPeriod = Number.POSITIVE_INFINITY;
    this.#periodEnd = now + SAMPLING_PERIOD;
  }

  /** What is in flight is lost, or will be refused. */
  clear(): void {
    this.#inflight = [];
    this.#bytes = 0;
    this.#delivered = 0;
  }
}
