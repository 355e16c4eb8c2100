/** Most blocks have a little more than 64 KiB. Sizes are rounded up to this, so that they share memory. */
const GRAIN: number = 96 * 1024;
/** Several times what one read fills. */
const MAX_FREE = 128;

/**
 * Memory for the blocks of a scan. It is used again two reads after it was given back, since new memory
 * would cost a page fault for every 4 KB of the store.
 */
export class BlockMemory {
  readonly #free: Buffer[] = [];
  #ofLastRead: Buffer[] = [];
  #ofThisRead: Buffer[] = [];
  /** All that was ever asked for. */
  takenBytes = 0;

  /** At least so many bytes, with any content. */
  take(bytes: number): Buffer {
    this.takenBytes += bytes;
    const at = this.#free.findLastIndex(({ length }) => length >= bytes);
    const [found] = at === -1 ? [] : this.#free.splice(at, 1);
    return found ?? Buffer.allocUnsafeSlow(Math.ceil(bytes / GRAIN) * GRAIN);
  }

  /** Entries that have been handed out may still refer to it. */
  retire(memory: Buffer): void {
    this.#ofThisRead.push(memory);
  }

  /** Nothing refers to it. */
  release(memory: Buffer): void {
    if (this.#free.length === MAX_FREE) this.#free.shift();
    this.#free.push(memory);
  }

  /** A read begins, so the entries of the one before the last are no longer needed. */
  nextRead(): void {
    for (const memory of this.#ofLastRead) this.release(memory);
    this.#ofLastRead = this.#ofThisRead;
    this.#ofThisRead = [];
  }
}
