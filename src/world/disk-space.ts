import { statfs } from 'node:fs';

/** Milliseconds for which a reading is current. */
const MAX_AGE = 5000;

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
      this.#dueAt = performance.now() + MAX_AGE;
      this.#last =
        error === null
          ? { free: found.bavail * found.bsize, total: found.blocks * found.bsize }
          : null;
    });
    return this.#last;
  }
}
