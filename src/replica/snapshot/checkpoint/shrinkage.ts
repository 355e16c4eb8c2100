const MIN_FREED_BYTES: number = 32 * 1024 ** 2;
/** Long enough for a mass deletion to end, and for a queue that is only briefly empty to fill. */
const SETTLE_MILLISECONDS = 3000;
/** V8 shrinks its young generation only in a collection that follows five quiet seconds. */
const COLLECTIONS = 4;
const COLLECTION_INTERVAL = 6000;

/**
 * Detects that the dataset has lost more than half its size. What was deleted stays on disk, and large
 * values stay in memory, until a snapshot lacks them; and deletions add too little to the log to cause
 * one. Nor does an idle node collect garbage by itself.
 */
export class Shrinkage {
  #peak = 0;
  #lastLargeAt = 0;
  /** No snapshot has begun since such a loss. */
  isUnsaved = false;
  #collections = 0;
  #collectAt = 0;

  /** Called periodically with the dataset's size. */
  observe(bytes: number, now: number): void {
    this.#peak = Math.max(this.#peak, bytes);
    if (this.#peak - bytes < Math.max(bytes, MIN_FREED_BYTES)) this.#lastLargeAt = now;
    if (now - this.#lastLargeAt < SETTLE_MILLISECONDS) return;
    this.#peak = bytes;
    this.isUnsaved = true;
    this.#collections = COLLECTIONS;
  }

  /** Called periodically while no snapshot holds on to old values. True: collect garbage now. */
  takeCollection(now: number): boolean {
    if (this.#collections === 0 || now < this.#collectAt) return false;
    this.#collections--;
    this.#collectAt = now + COLLECTION_INTERVAL;
    return true;
  }
}
