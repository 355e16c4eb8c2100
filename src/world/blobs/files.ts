import { damagedStore, type SnapshotStoreError } from '../level-errors.ts';
import type { Pointers } from './catalog.ts';
import { type BlobIo, blobName } from './io.ts';
import { type Pointer, sumOf } from './pointer.ts';
import type { BlobFile, BlobUsage } from './usage.ts';

/** A large value on its way to a file. `name` is its key as latin1 text. */
export interface Blob {
  readonly name: string;
  readonly value: Buffer;
  readonly sum: number;
}

/** Neighbours in a file, which are read together. `members` index the pointers asked for. */
interface Extent {
  readonly file: number;
  readonly start: number;
  end: number;
  readonly members: number[];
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
    const take = ({ file, start, members }: Extent, bytes: Buffer): Error | null => {
      for (const member of members) {
        const { offset, length, sum } = pointers[member] as Pointer;
        const value = bytes.subarray(offset - start, offset - start + length);
        if (value.length < length || sumOf(value) !== sum) {
          const what = value.length < length ? 'is cut short' : 'does not match its checksum';
          return this.damaged(`the value at byte ${offset} of ${blobName(file)} ${what}`);
        }
        values[member] = value;
      }
      return null;
    };
    const step = (error: Error | null): void => {
      const extent = extents.shift();
      if (error !== null || extent === undefined) {
        done(error, error === null ? values : []);
        return;
      }
      const { file, start, end } = extent;
      this.#io.read(this.#pathOf(file), start, end - start, (failed, bytes) => {
        const isMissing = failed !== null && 'code' in failed && failed.code === 'ENOENT';
        if (isMissing) step(this.damaged(`${blobName(file)} is missing`));
        else step(bytes === null ? failed : take(extent, bytes));
      });
    };
    step(null);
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

function extentsOf(pointers: readonly Pointer[]): Extent[] {
  const sorted = [...pointers.entries()].sort(
    ([, a], [, b]) => a.file - b.file || a.offset - b.offset,
  );
  const extents: Extent[] = [];
  for (const [member, { file, offset, length }] of sorted) {
    const last = extents.at(-1);
    if (last?.file === file && last.end === offset) {
      last.end += length;
      last.members.push(member);
    } else extents.push({ file, start: offset, end: offset + length, members: [member] });
  }
  return extents;
}
