import type { MonotonicMs } from '../../base/ids.ts';

/** Lines about clients that are logged per interval; the rest is only counted. */
const MAX_LINES = 10;
const INTERVAL_MS = 10_000;
/** Names that clients give themselves can be long, and made to move the cursor of who reads the log. */
const MAX_LENGTH = 500;
const UNPRINTABLE = /[^ -~\xa0-\uffff]/g;

/** Log lines about clients. Strangers can cause them, and must not be able to fill the disk. */
export class Complaints {
  readonly #now: () => MonotonicMs;
  readonly #log: (text: string) => void;
  #since: number = Number.NEGATIVE_INFINITY;
  #lines = 0;
  #leftOut = 0;

  constructor(now: () => MonotonicMs, log: (text: string) => void) {
    this.#now = now;
    this.#log = log;
  }

  add(text: string): void {
    const now = this.#now();
    if (now - this.#since >= INTERVAL_MS) {
      this.#since = now;
      this.#lines = 0;
    }
    if (++this.#lines > MAX_LINES) {
      this.#leftOut++;
      return;
    }
    if (this.#leftOut > 0) this.#log(`${this.#leftOut} log lines about clients suppressed`);
    this.#leftOut = 0;
    const more = text.length > MAX_LENGTH ? '...' : '';
    this.#log(text.slice(0, MAX_LENGTH).replace(UNPRINTABLE, '?') + more);
  }
}
