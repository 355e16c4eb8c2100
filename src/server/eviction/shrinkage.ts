const MIN_FREED_BYTES: number = 32 * 1024 ** 2;
/** Long enough for a mass deletion to end, and for a queue that is only briefly empty to fill. */
const SETTLE_MILLISECONDS = 3000;

/**
 * Detects that the dataset has lost more than half its size. Deleted large values stay in memory
 * until a snapshot lacks them, and deletions add too little to the log to cause one.
 */
export class Shrinkage {
  #peak = 0;
  #lastLargeAt = 0;

  /** Called periodically with the dataset's size. Returns true once for each such loss. */
  observe(bytes: number, now: number): boolean {
    this.#peak = Math.max(this.#peak, bytes);
    if (this.#peak - bytes < Math.max(bytes, MIN_FREED_BYTES)) this.#lastLargeAt = now;
    if (now - this.#lastLargeAt < SETTLE_MILLISECONDS) return false;
    this.#peak = bytes;
    return true;
  }
}
