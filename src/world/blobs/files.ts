import { damagedStore, type SnapshotStoreError } from '../level-errors.ts';
import type { Pointers } from './catalog.ts';
import { allocate, type Extent, extentsOf } from './extents.ts';
import { type BlobIo, blobName } from './io.ts';
import { type Pointer, sumOf } from './pointer.ts';
import type { BlobFile, BlobUsage } from './usage.ts';

/** A large value on its way to a file. `name` is its key as latin1 text. */
export interface Blob {
  readonly name: string;
  readonly value: Buffer;
  readonly sum: number;
}

/** Reads, writes and removes the blob files of one store. Only reads may overlap other calls. */
export class BlobFiles {
  readonly #io: BlobIo;
  readonly #folder: string;
  readonly #usage: BlobUsage;
  readonly #fileBytes: number;
  /** Gets the next values. Never a file from before the store was opened, whose end may be torn. */
  #active: BlobFile | null = null;

  constructor(io: BlobIo, folder: string, usage: BlobUsage, fileBytes: number) {
    this.#io = io;
    this.#folder = folder;
    this.#usage = usage;
    this.#fileBytes = fileBytes;
  }

  /** Makes values durable. Their pointers must be applied to the usage before the next call. */
  append(blobs: readonly Blob[], done: (error: Error | null, pointers: Pointers) => void): void {
    const pointers: Pointers = new Map();
    const touched: BlobFile[] = [];
    if (this.#active?.keys.size === 0) this.#active = null;
    const step = (error: Error | null): void => {
      if (error !== null) {
        this.#active = null;
        for (const file of touched) this.#usage.retireIfEmpty(file);
      }
      if (error !== null || pointers.size === blobs.length) {
        done(error, pointers);
        return;
      }
      const file = this.#active ?? this.#usage.create();
      touched.push(file);
      const pieces: Buffer[] = [];
      let offset = file.size;
      while (pointers.size < blobs.length && offset < this.#fileBytes) {
        const { name, value, sum } = blobs[pointers.size] as Blob;
        pointers.set(name, { file: file.number, offset, length: value.length, sum });
        pieces.push(value);
        offset += value.length;
      }
      this.#active = offset < this.#fileBytes ? file : null;
      this.#io.append(this.#pathOf(file.number), pieces, file.size, (failed) => {
        if (failed === null) this.#usage.grow(file, offset - file.size);
        step(failed);
      });
    };
    step(null);
  }

  /** Nothing more is appended to this file. */
  seal(file: BlobFile): void {
    if (this.#active === file) this.#active = null;
  }

  /** Reads values and verifies their checksums. */
  read(pointers: readonly Pointer[], done: (error: Error | null, values: Buffer[]) => void): void {
    const values = new Array<Buffer>(pointers.length);
    const extents = extentsOf(pointers);
    const step = (error: Error | null): void => {
      const extent = extents.shift();
      if (error !== null || extent === undefined) {
        done(error, error === null ? values : []);
        return;
      }
      const { file, start } = extent;
      const into = allocate(extent, values);
      this.#io.readInto(this.#pathOf(file), start, into, (failed, bytesRead) => {
        const isMissing = failed !== null && 'code' in failed && failed.code === 'ENOENT';
        if (isMissing) step(this.damaged(`${blobName(file)} is missing`));
        else step(bytesRead === null ? failed : this.#verify(extent, values, start + bytesRead));
      });
    };
    step(null);
  }

  /** Checks the values of an extent that was read up to the position `end`. */
  #verify({ file, members }: Extent, values: readonly Buffer[], end: number): Error | null {
    for (const [place, { offset, length, sum }] of members) {
      const isShort = offset + length > end;
      if (!isShort && sumOf(values[place] as Buffer) === sum) continue;
      const what = isShort ? 'is cut short' : 'does not match its checksum';
      return this.damaged(`the value at byte ${offset} of ${blobName(file)} ${what}`);
    }
    return null;
  }

  /** Removes the files that nobody needs. One that cannot be removed is tried again by the next call. */
  sweep(done: () => void): void {
    const files = this.#usage.removable();
    const step = (): void => {
      const file = files.pop();
      if (file === undefined) {
        done();
        return;
      }
      this.#io.remove(this.#pathOf(file.number), (error) => {
        if (error === null) this.#usage.removed(file);
        step();
      });
    };
    step();
  }

  /** False if a file with live values has disappeared since the store was opened. */
  areInPlace(): boolean {
    const { files } = this.#usage;
    const names = files.size === 0 ? null : this.#io.names(this.#folder);
    if (names === null) return true;
    const there = new Set(names);
    return [...files.values()].every(
      ({ number, keys, wasMissing }) =>
        wasMissing || keys.size === 0 || there.has(blobName(number)),
    );
  }

  damaged(what: string): SnapshotStoreError {
    return damagedStore(this.#folder, what);
  }

  #pathOf(file: number): string {
    return `${this.#folder}/${blobName(file)}`;
  }
}
