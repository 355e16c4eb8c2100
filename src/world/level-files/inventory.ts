import * as fs from 'node:fs';
import * as path from 'node:path';
import { blobNumber } from '../blobs/io.ts';
import { type KeyRange, Manifest } from './manifest.ts';

/** Bytes that the manifest and LOG may take: so many, and so many more for each table. */
const HISTORY_BYTES = 2_000_000;
const HISTORY_BYTES_PER_TABLE = 2000;
/** Up to so many tables are checked for their size too. Reading a mapped one that was cut is fatal. */
const MAX_MEASURED = 64;

/**
 * The files of an open LevelDB. It follows the manifest, because asking LevelDB for its tables, or the
 * system for the size of each, would hold up the server for 6 ms a gigabyte.
 */
export class Inventory {
  readonly #folder: string;
  /** LevelDB starts another only when it is opened. */
  readonly #manifestName: string;
  readonly #manifest = new Manifest();

  constructor(folder: string) {
    this.#folder = folder;
    this.#manifestName = fs.readFileSync(path.join(folder, 'CURRENT'), 'latin1').trim();
    this.#update();
  }

  /** Total bytes of LevelDB's files, which may come and go meanwhile. 0 if they cannot be read. */
  size(): number {
    try {
      const tables = this.#update();
      const names = fs.readdirSync(this.#folder).filter((name) => blobNumber(name) === null);
      return names.reduce((sum, name) => sum + (tables.get(name) ?? this.#sizeOf(name)), 0);
    } catch {
      return 0;
    }
  }

  /** Whether all files that the store needs are there. Throws if the folder or the manifest is not. */
  isComplete(): boolean {
    const tables = this.#update();
    const there = new Set(fs.readdirSync(this.#folder));
    const missed = [...tables.keys()].filter(
      (name) =>
        !there.has(name) ||
        (tables.size <= MAX_MEASURED && this.#sizeOf(name) !== tables.get(name)),
    );
    // A compaction may have ended in between.
    this.#update();
    return there.has('CURRENT') && !missed.some((name) => tables.has(name));
  }

  /** The manifest, as far as it has been read. */
  get manifest(): { readonly name: string; readonly bytes: number } {
    return { name: this.#manifestName, bytes: this.#manifest.offset };
  }

  /** Bytes by file name. */
  tables(): ReadonlyMap<string, number> {
    return this.#update();
  }

  /** By file name, as of the last look at the manifest. */
  keyRanges(): ReadonlyMap<string, KeyRange> {
    return this.#manifest.keyRanges;
  }

  /** Whether the manifest and LOG, which grow with each table ever written, have become too long. */
  hasLongHistory(): boolean {
    try {
      const allowed = HISTORY_BYTES + HISTORY_BYTES_PER_TABLE * this.#update().size;
      return this.#manifest.offset + this.#sizeOf('LOG') > allowed;
    } catch {
      return false;
    }
  }

  #update(): ReadonlyMap<string, number> {
    const { offset, tables } = this.#manifest;
    const file = fs.openSync(path.join(this.#folder, this.#manifestName), 'r');
    try {
      const bytes = Buffer.allocUnsafe(fs.fstatSync(file).size - offset);
      this.#manifest.read(bytes.subarray(0, fs.readSync(file, bytes, 0, bytes.length, offset)));
      return tables;
    } finally {
      fs.closeSync(file);
    }
  }

  #sizeOf(name: string): number {
    return fs.statSync(path.join(this.#folder, name), { throwIfNoEntry: false })?.size ?? 0;
  }
}
