import { dirname } from 'node:path';
import { type BlobIo, blobNumber, type Done } from '../../../../src/world/blobs/io.ts';
import type { Files } from '../../../../src/world/world.ts';
import { failure } from '../sim-snapshot-file.ts';

type Answer<T> = (error: Error | null, value: T | null) => void;

/** Blob files on a simulated disk, with the system calls of `real-io.ts` in the same order. */
export class SimBlobIo implements BlobIo {
  readonly #files: Files;
  readonly #later: (callback: () => void) => void;

  constructor(files: Files, later: (callback: () => void) => void) {
    this.#files = files;
    this.#later = later;
  }

  names(folder: string): readonly string[] | null {
    return this.#files.exists(folder) ? this.#files.list(folder) : null;
  }

  sizes(folder: string, done: Answer<ReadonlyMap<number, number>>): void {
    this.#attempt(done, () => {
      const sizes = new Map<number, number>();
      for (const name of this.#files.list(folder)) {
        const file = blobNumber(name);
        if (file === null) continue;
        sizes.set(file, this.#files.open(`${folder}/${name}`, { create: false }).size());
      }
      return sizes;
    });
  }

  append(path: string, pieces: readonly Buffer[], position: number, done: Done): void {
    const files = this.#files;
    const end: Done = (error) => {
      if (error !== null) failure(() => files.open(path, { create: false }).truncate(position));
      done(error ?? (position === 0 ? failure(() => files.syncDirectory(dirname(path))) : null));
    };
    this.#later(() => {
      const error = failure(() => {
        const file = files.open(path, { create: position === 0 });
        file.write(pieces, position);
        file.syncCallback(end);
      });
      if (error !== null) end(error);
    });
  }

  readInto(path: string, position: number, into: readonly Buffer[], done: Answer<number>): void {
    this.#attempt(done, () => {
      const bytes = Buffer.alloc(into.reduce((sum, { length }) => sum + length, 0));
      const file = this.#files.open(path, { create: false });
      const bytesRead = file.read(bytes, 0, bytes.length, position);
      let at = 0;
      for (const buffer of into) at += bytes.copy(buffer, 0, at);
      return bytesRead;
    });
  }

  remove(path: string, done: Done): void {
    this.#attempt(done, () => {
      if (this.#files.exists(path)) this.#files.remove(path);
    });
  }

  #attempt<T>(done: Answer<T>, work: () => T): void {
    this.#later(() => {
      let value: T | null = null;
      const error = failure(() => {
        value = work();
      });
      done(error, value);
    });
  }
}
