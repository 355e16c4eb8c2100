// These are shares of the node's memory limit.
/** Above this the ceiling falls, to bring the use down to `TARGET`. */
const HIGH = 0.9;
const TARGET = 0.86;
/** Below this it rises, by `RISE` in each `RISE_MS`. */
const LOW = 0.8;
const RISE = 1 / 128;
const RISE_MS = 1000;
/** After a collection it also rises by this part of what is free below `LOW`. */
const RECOVERY = 1 / 2;
/** The largest fall at once. */
const FALL = 1 / 16;
/** A smaller dataset is not what fills the memory, so evicting it would not help. */
const FLOOR = 1 / 16;

/** Bytes in use of the heap or the machine, whichever is fuller. */
export interface Fill {
  readonly used: number;
  readonly limit: number;
}

/**
 * The size of the dataset that a node's memory can hold. It is measured, since the log's cache, clients
 * and the overhead of values take a varying part.
 */
export class Ceiling {
  bytes: number = Number.POSITIVE_INFINITY;
  /** Whether the dataset was too small to be the cause when the memory was last found nearly full. */
  isFutile = false;
  #riseAt = 0;

  /** After a full garbage collection, with what has survived it. */
  measured({ used, limit }: Fill, dataset: number): void {
    const isHigh = used > HIGH * limit;
    this.isFutile = isHigh && dataset <= FLOOR * limit;
    if (used < LOW * limit)
      this.bytes = Math.max(this.bytes, Math.floor(dataset + (LOW * limit - used) * RECOVERY));
    if (!isHigh) return;
    const fall = Math.min(used - TARGET * limit, FALL * limit);
    this.bytes = Math.floor(Math.min(this.bytes, Math.max(dataset - fall, FLOOR * limit)));
  }

  /** Called periodically, with the same. */
  relax({ used, limit }: Fill, now: number): void {
    if (used > LOW * limit || now < this.#riseAt) return;
    this.#riseAt = now + RISE_MS;
    this.bytes += Math.floor(RISE * limit);
    if (this.bytes > 2 * limit) this.bytes = Number.POSITIVE_INFINITY;
  }
}
