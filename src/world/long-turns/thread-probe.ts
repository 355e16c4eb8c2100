import { openSync, readSync } from 'node:fs';
import { type PerformanceEntry, PerformanceObserver, performance } from 'node:perf_hooks';
import type { ThreadProbe, ThreadTimes } from './turn-meter.ts';

const MAX_PAUSES = 256;
const ZERO = 0x30;

/** Asks Node.js and Linux how the calling thread has spent its time. */
export class RealThreadProbe implements ThreadProbe {
  readonly #text: Buffer = Buffer.alloc(80);
  readonly #observer = new PerformanceObserver((list) => this.#keep(list.getEntries()));
  readonly #pauses: PerformanceEntry[] = [];
  #schedstat: number | null = null;

  start(): void {
    this.#observer.observe({ entryTypes: ['gc'] });
    try {
      this.#schedstat = openSync('/proc/thread-self/schedstat', 'r');
    } catch {
      // Without it, a wait for a CPU counts as part of the work that it interrupts.
    }
  }

  now(): number {
    return performance.now();
  }

  times(): ThreadTimes {
    const [running = 0, waitingForCpu = 0] = this.#readSchedstat();
    return { idle: performance.nodeTiming.idleTime, running, waitingForCpu };
  }

  #readSchedstat(): number[] {
    if (this.#schedstat === null) return [];
    try {
      const length = readSync(this.#schedstat, this.#text, 0, this.#text.length, 0);
      const times = [0, 0];
      // Splitting a string would cost more than the system call. The file has nanoseconds.
      for (let at = 0, field = 0; at < length && field < 2; at++) {
        const digit = (this.#text[at] ?? 0) - ZERO;
        if (digit < 0) field++;
        else times[field] = 10 * (times[field] ?? 0) + digit / 1e6;
      }
      return times;
    } catch {
      return [];
    }
  }

  collecting(from: number, to: number): number {
    this.#keep(this.#observer.takeRecords());
    return this.#pauses
      .filter(({ startTime }) => startTime >= from && startTime < to)
      .reduce((sum, { duration }) => sum + duration, 0);
  }

  #keep(pauses: readonly PerformanceEntry[]): void {
    for (const pause of pauses) if (this.#pauses.push(pause) > MAX_PAUSES) this.#pauses.shift();
  }
}
