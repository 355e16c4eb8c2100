import type { FileReader } from '../../raftlog/index.ts';
import { unsnap } from './level-files/snappy.ts';
import { masked } from './level-log.ts';

/** Bytes at the end of a table: two handles, padded with zeros, then a magic number. */
const FOOTER = 48;
const HANDLES = 40;
const MAGIC = 0xdb4775248b80fb57n;
/** After each block: its compression and its checksum. */
const BLOCK_TRAILER = 5;
/** Numbers have at most 64 bits. */
const MOST: number = 2 ** 64;
export const PLAIN = 0;
export const SNAPPY = 1;

/** Where a block is. */
interface Handle {
  readonly offset: number;
  readonly size: number;
}

export interface DataBlock extends Handle {
  /** No key of the block is higher, and those of the next are. */
  readonly limit: Buffer;
}

export interface TableDamage {
  readonly offset: number;
  readonly what: string;
}

/**
 * Checks every block of a LevelDB table against its checksum. LevelDB itself checks only blocks
 * that it has to read, and does not say where the damage is.
 */
export function checkTable(reader: FileReader): readonly TableDamage[] {
  const damages: TableDamage[] = [];
  const footer = footerHandles(reader);
  if (footer === null)
    return [{ offset: Math.max(0, reader.size - FOOTER), what: 'its footer is damaged' }];
  for (const [at, handle] of footer.entries()) {
    const block = readBlock(reader, handle);
    const handles = typeof block === 'string' ? block : handlesIn(block);
    if (typeof handles === 'string') {
      damages.push({ offset: handle.offset, what: handles });
      continue;
    }
    for (const each of handles) {
      // The last handle in the footer leads to the data blocks, the other one to filters.
      const isData = at === footer.length - 1;
      const problem = blockProblem(reader, each);
      if (problem !== null) {
        damages.push({
          offset: each.offset,
          what: `${isData ? 'a block' : 'a filter'} ${problem}`,
        });
      }
    }
  }
  return damages;
}

/** The data blocks of a table in order, or what is wrong with its index. */
export function dataBlocks(reader: FileReader): readonly DataBlock[] | string {
  const index = footerHandles(reader)?.at(-1);
  const block = index === undefined ? 'its footer is damaged' : readBlock(reader, index);
  const blocks = typeof block === 'string' ? block : handlesIn(block);
  if (typeof blocks === 'string' || blocks.every(({ size }) => size < reader.size)) return blocks;
  return 'its index is invalid';
}

/** A block without the list at its end, which only speeds up searches; null if it has no such list. */
export function entriesOf(block: Buffer): Buffer | null {
  if (block.length < 4) return null;
  const end = block.length - 4 * (block.readUInt32LE(block.length - 4) + 1);
  return end < 0 ? null : block.subarray(0, end);
}

function footerHandles(reader: FileReader): readonly Handle[] | null {
  if (reader.size < FOOTER) return null;
  const at = reader.view(reader.size - FOOTER, FOOTER);
  const bytes = Buffer.from(reader.buffer.subarray(at, at + FOOTER));
  if (bytes.readBigUInt64LE(HANDLES) !== MAGIC) return null;
  const cursor = new Cursor(bytes.subarray(0, HANDLES));
  const handles = [cursor.handle(), cursor.handle()];
  return cursor.isBeyond ? null : handles;
}

/** What is wrong with a block, or null. */
function blockProblem(reader: FileReader, { offset, size }: Handle): string | null {
  const end = offset + size;
  if (!Number.isSafeInteger(end) || end + BLOCK_TRAILER > reader.size)
    return 'is beyond the end of the file';
  const sum = reader.crc(offset, end + 1, 0);
  const at = reader.view(end + 1, 4);
  const stored = reader.buffer.readUInt32LE(at);
  return masked(sum) === stored ? null : 'fails its checksum';
}

/** The content of an index block, or what is wrong with it. */
function readBlock(reader: FileReader, handle: Handle): Buffer | string {
  const problem = blockProblem(reader, handle);
  if (problem !== null) return `its index ${problem}`;
  const { offset, size } = handle;
  const at = reader.view(offset, size + 1);
  const type = reader.buffer[at + size];
  const content = reader.buffer.subarray(at, at + size);
  if (type === PLAIN) return Buffer.from(content);
  const plain = type === SNAPPY ? unsnap(content) : null;
  return plain ?? 'its index uses an unknown compression';
}

/** The values of an index block: handles of other blocks. */
function handlesIn(block: Buffer): readonly DataBlock[] | string {
  if (block.length < 4) return 'its index is empty';
  const entries = entriesOf(block);
  if (entries === null) return 'its index is invalid';
  const cursor = new Cursor(entries);
  const handles: DataBlock[] = [];
  while (!cursor.isAtEnd) {
    cursor.varint();
    const keyBytes = cursor.varint();
    const valueBytes = cursor.varint();
    // The keys of an index share no bytes with each other.
    const limit = cursor.bytes(keyBytes);
    const behind = cursor.at + valueBytes;
    const { offset, size } = cursor.handle();
    handles.push({ offset, size, limit });
    cursor.skip(behind - cursor.at);
    if (cursor.isBeyond) return 'its index is invalid';
  }
  return handles;
}

export class Cursor {
  readonly #bytes: Buffer;
  at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.at >= this.#bytes.length;
  }

  /** Something was read beyond the end. */
  get isBeyond(): boolean {
    return this.at > this.#bytes.length;
  }

  varint(): number {
    let value = 0;
    for (let factor = 1; factor < MOST; factor *= 128) {
      const byte = this.#bytes[this.at++] ?? 0;
      value += (byte % 128) * factor;
      if (byte < 128) break;
    }
    return value;
  }

  handle(): Handle {
    return { offset: this.varint(), size: this.varint() };
  }

  /** A view of the next bytes. */
  bytes(count: number): Buffer {
    this.at += count;
    return this.#bytes.subarray(this.at - count, this.at);
  }

  skip(count: number): void {
    this.at += count;
  }
}
