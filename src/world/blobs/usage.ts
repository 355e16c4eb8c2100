import { assert } from '../../base/assert.ts';
import type { Pointers } from './catalog.ts';
import type { Pointer } from './pointer.ts';

export interface BlobFile {
  readonly number: number;
  size: number;
  /** Bytes of its values that the index points to, and the keys of these. */
  live: number;
  readonly keys: Set<string>;
  /** It was missing when the store was opened. */
  readonly wasMissing: boolean;
  /** The number of the first pin taken after it was created. */
  readonly firstPin: number;
}

/** Which bytes of the blob files are in use, by the index or by open views. No I/O. */
export class BlobUsage {
  readonly #pointers: Pointers = new Map();
  /** Those that have live values, or are getting their first. */
  readonly #files: Map<number, BlobFile> = new Map();
  /** The others, each with the number of the first pin that cannot see it. */
  readonly #dead: Map<BlobFile, number> = new Map();
  readonly #pins: Set<number> = new Set();
  #nextPin = 0;
  #nextFile = 1;
  #deadBytes = 0;
  /** Of all files. */
  bytes = 0;
  liveBytes = 0;

  constructor(sizes: ReadonlyMap<number, number>, pointers: Pointers) {
    for (const [number, size] of sizes) this.grow(this.#add(number, false), size);
    for (const { file } of pointers.values()) if (!this.#files.has(file)) this.#add(file, true);
    this.apply(pointers, []);
    for (const file of this.#files.values()) this.retireIfEmpty(file);
  }

  get pointers(): ReadonlyMap<string, Pointer> {
    return this.#pointers;
  }

  get files(): ReadonlyMap<number, BlobFile> {
    return this.#files;
  }

  /** Bytes that only a compaction can free. */
  get garbage(): number {
    return this.bytes - this.#deadBytes - this.liveBytes;
  }

  /** The file with the largest share of garbage, if any has some. */
  emptiest(except: ReadonlySet<BlobFile>): BlobFile | undefined {
    let found: BlobFile | undefined;
    let least = 1;
    for (const file of this.#files.values()) {
      if (file.live >= least * file.size || except.has(file)) continue;
      found = file;
      least = file.live / file.size;
    }
    return found;
  }

  create(): BlobFile {
    return this.#add(this.#nextFile, false);
  }

  grow(file: BlobFile, bytes: number): void {
    file.size += bytes;
    this.bytes += bytes;
  }

  /** The index has durably lost the pointers of `dropped`, and got those of `added`. */
  apply(added: Pointers, dropped: Iterable<string>): void {
    const shrunk = new Set<BlobFile>();
    for (const name of [...dropped, ...added.keys()]) {
      const old = this.#pointers.get(name);
      if (old === undefined) continue;
      const file = this.#count(old, -1);
      file.keys.delete(name);
      shrunk.add(file);
      this.#pointers.delete(name);
    }
    for (const [name, pointer] of added) {
      this.#count(pointer, 1).keys.add(name);
      this.#pointers.set(name, pointer);
    }
    for (const file of shrunk) this.retireIfEmpty(file);
  }

  retireIfEmpty(file: BlobFile): void {
    if (file.keys.size > 0 || !this.#files.delete(file.number)) return;
    this.#dead.set(file, this.#nextPin);
    this.#deadBytes += file.size;
  }

  /** Keeps the files that are in use now, until {@link unpin}. */
  pin(): number {
    this.#pins.add(this.#nextPin);
    return this.#nextPin++;
  }

  unpin(pin: number): void {
    this.#pins.delete(pin);
  }

  /** The files that neither the index nor a view needs. */
  removable(): BlobFile[] {
    const pins = [...this.#pins];
    return [...this.#dead]
      .filter(([{ firstPin }, end]) => !pins.some((pin) => pin >= firstPin && pin < end))
      .map(([file]) => file);
  }

  /** Whether a file without live values is still on the disk. */
  awaitsRemoval(file: BlobFile): boolean {
    return this.#dead.has(file);
  }

  removed(file: BlobFile): void {
    assert(this.#dead.delete(file), 'only a blob file without live values is removed');
    this.#deadBytes -= file.size;
    this.bytes -= file.size;
  }

  #add(number: number, wasMissing: boolean): BlobFile {
    const keys = new Set<string>();
    const file = { number, size: 0, live: 0, keys, wasMissing, firstPin: this.#nextPin };
    this.#files.set(number, file);
    this.#nextFile = Math.max(this.#nextFile, number + 1);
    return file;
  }

  #count(pointer: Pointer, sign: 1 | -1): BlobFile {
    const file = this.#files.get(pointer.file);
    assert(file !== undefined, 'a pointer names a blob file that is in use');
    // What a damaged file has lost takes no space.
    const bytes = pointer.offset + pointer.length > file.size ? 0 : pointer.length;
    file.live += sign * bytes;
    this.liveBytes += sign * bytes;
    return file;
  }
}
