/** A larger array is not kept, so that one huge document or search does not hold its memory forever. */
const MAX_KEPT: number = 4 * 1024 ** 2;

/**
 * An array that all indexes reuse, since a new one would cost more than most of the work on it. Unlike those
 * of a search's workspace, it serves one purpose again and again, also in indexing, and is not cleared.
 */
export class Scratch {
  #kept: Int32Array = new Int32Array(0);

  /** Returns at least so many numbers, which are 0 or what the last user has left. */
  take(length: number): Int32Array {
    if (length <= this.#kept.length) return this.#kept;
    if (length > MAX_KEPT) return new Int32Array(length);
    this.#kept = new Int32Array(Math.min(MAX_KEPT, Math.max(length, 2 * this.#kept.length)));
    return this.#kept;
  }
}
