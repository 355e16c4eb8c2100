import { statfs } from 'node:fs';

/** Milliseconds for which a reading is current, unless the free space could be gone much sooner. */
const MAX_AGE = 1000;
/** Bytes per ms; many times what a node writes. */
const FILL_RATE = 10_000_000;

type Space = { readonly free: number; readonly total: number } | null;

/** The space of one file system. It is read in the background, because a disk may hang. */
export class DiskSpace {
  #last: Space = null;
  #dueAt = 0;

  /** The last reading; null before the first. */
  of(path: string): Space {
    if (performance.now() < this.#dueAt) return this.#last;
    this.#dueAt = Number.POSITIVE_INFINITY;
    statfs(path, (error, found) => {
      this.#last =
        error === null
          ? { free: found.bavail * found.bsize, total: found.blocks * found.bsize }
          : null;
      const lasts = (this.#last?.free ?? Number.POSITIVE_INFINITY) / FILL_RATE;
      this.#dueAt = performance.now() + Math.min(MAX_AGE, lasts);
    });
    return this.#last;
  }
}
