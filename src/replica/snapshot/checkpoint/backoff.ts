const FIRST_MS = 1000;
const LONGEST_MS = 30_000;

/** When to try again after failed snapshots, each of which may have written much in vain. */
export class Backoff {
  #delay = 0;
  #failedAt = Number.NEGATIVE_INFINITY;

  failed(now: number): void {
    this.#delay = Math.min(LONGEST_MS, 2 * this.#delay || FIRST_MS);
    this.#failedAt = now;
  }

  /** The attempt was given up before it wrote anything, so the next may follow soon. */
  postponed(now: number): void {
    this.#delay = 0;
    this.failed(now);
  }

  succeeded(): void {
    this.#failedAt = Number.NEGATIVE_INFINITY;
    this.#delay = 0;
  }

  /** `isUrgent`: writers wait for the attempt, so only the shortest delay applies. */
  isOver(now: number, isUrgent: boolean): boolean {
    return now >= this.#failedAt + Math.min(this.#delay, isUrgent ? FIRST_MS : LONGEST_MS);
  }
}
