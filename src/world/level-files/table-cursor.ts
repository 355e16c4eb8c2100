import * as fs from 'node:fs';
import * as path from 'node:path';
import { FileReader, type LogFile, readOnlyNodeFiles } from '../../../raftlog/index.ts';
import { damagedStore } from '../level-errors.ts';
import { Cursor, type DataBlock, dataBlocks, entriesOf, PLAIN, SNAPPY } from '../level-table.ts';
import type { BlockMemory } from './block-memory.ts';
import { unsnap } from './snappy.ts';

/** In a table, each key is followed by its type (u8) and its sequence number (u56). */
const KEY_SUFFIX = 8;
const DELETION = 0;
const VALUE = 1;
const NOTHING: Buffer = Buffer.alloc(0);

/**
 * Walks through the entries of one LevelDB table in order. Like LevelDB it does not verify the checksums of
 * data blocks, because records have their own. Unlike LevelDB it survives any damage, and throws `CORRUPT`.
 */
export class TableCursor {
  readonly #folder: string;
  readonly #name: string;
  readonly #memory: BlockMemory;
  readonly #file: LogFile;
  /** Those not yet begun, the next one last. */
  readonly #blocks: DataBlock[];
  /** The entries of the current block, and the memory that they lie in. */
  #entries: Buffer = NOTHING;
  #cursor = new Cursor(NOTHING);
  #held: Buffer | null = null;
  /** A value in it has been handed out. */
  #isShared = false;
  #valueAt = 0;
  /** Begins with the current key, and is overwritten by the next. */
  key: Buffer = Buffer.allocUnsafe(64);
  keyLength = 0;
  /** Of the current key with its suffix; 0 at the start of a block. */
  #storedLength = 0;

  /** Begins before the first block that may have keys from `from` on. */
  constructor(folder: string, name: string, memory: BlockMemory, from: Buffer) {
    this.#folder = folder;
    this.#name = name;
    this.#memory = memory;
    const at = path.join(folder, name);
    if (!fs.existsSync(at)) this.#fail('is missing');
    this.#file = readOnlyNodeFiles.open(at, { create: false });
    try {
      const blocks = dataBlocks(new FileReader(this.#file, at, this.#file.size()));
      if (typeof blocks === 'string') this.#fail(`cannot be read: ${blocks}`);
      this.#blocks = blocks.filter(({ limit }) => userKey(limit).compare(from) >= 0).reverse();
    } catch (error) {
      this.#file.close();
      throw error;
    }
  }

  /** Higher for a later write of the same key. */
  get sequence(): number {
    const at = this.keyLength + 1;
    return this.key.readUIntLE(at, 6) + (this.key[at + 6] as number) * 2 ** 48;
  }

  /** A view of the current value; null if the entry deletes its key. */
  value(): Buffer | null {
    if (this.key[this.keyLength] === DELETION) return null;
    this.#isShared = true;
    return this.#entries.subarray(this.#valueAt, this.#cursor.at);
  }

  /** Moves to the next entry; false if there is none. */
  next(): boolean {
    while (this.#cursor.isAtEnd) if (!this.#nextBlock()) return false;
    const cursor = this.#cursor;
    const entries = this.#entries;
    // A key begins with so many bytes of the key before it.
    const shared = cursor.varint();
    const length = shared + cursor.varint();
    const valueLength = cursor.varint();
    const keyAt = cursor.at - shared;
    this.#valueAt = keyAt + length;
    cursor.at = this.#valueAt + valueLength;
    if (cursor.isBeyond || shared > this.#storedLength || length < KEY_SUFFIX)
      this.#fail('has an invalid entry');
    if (length > this.key.length) this.key = Buffer.concat([this.key], 2 * length);
    const { key } = this;
    for (let i = shared; i < length; i++) key[i] = entries[keyAt + i] as number;
    this.#storedLength = length;
    this.keyLength = length - KEY_SUFFIX;
    if ((key[this.keyLength] as number) > VALUE) this.#fail('has an entry of an unknown type');
    return true;
  }

  close(): void {
    this.#retire();
    this.#file.close();
  }

  #nextBlock(): boolean {
    const block = this.#blocks.pop();
    if (block === undefined) return false;
    this.#retire();
    const content = this.#read(block);
    const entries = content === null ? null : entriesOf(content);
    if (entries === null) this.#fail(`has an invalid block at byte ${block.offset}`);
    this.#entries = entries;
    this.#cursor = new Cursor(entries);
    this.#storedLength = 0;
    return true;
  }

  /** The content of a block; null if it has none. */
  #read({ offset, size }: DataBlock): Buffer | null {
    // One more byte tells its compression.
    const stored = this.#memory.take(size + 1);
    this.#held = stored;
    if (this.#file.read(stored, 0, size + 1, offset) <= size) return null;
    if (stored[size] === PLAIN) return stored.subarray(0, size);
    if (stored[size] !== SNAPPY) return null;
    const content = unsnap(stored.subarray(0, size), (bytes) => {
      this.#held = this.#memory.take(bytes);
      return this.#held;
    });
    if (this.#held !== stored) this.#memory.release(stored);
    return content;
  }

  #retire(): void {
    if (this.#held !== null && this.#isShared) this.#memory.retire(this.#held);
    else if (this.#held !== null) this.#memory.release(this.#held);
    this.#held = null;
    this.#isShared = false;
  }

  #fail(what: string): never {
    throw damagedStore(this.#folder, `${this.#name} ${what}`);
  }
}

/** A key of a table or the manifest, without its suffix. */
export function userKey(stored: Buffer): Buffer {
  return stored.subarray(0, -KEY_SUFFIX);
}
