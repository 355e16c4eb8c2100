/**
 * Reads what a power cut would leave of a log. It follows raftlog/FORMAT.md and uses none of the server's
 * code, so a server that is wrong about its disk cannot mislead it.
 */
import { basename, dirname } from 'node:path/posix';
import type { SimDisk } from '../../machine/sim-disk.ts';
import { SimInode } from '../../machine/sim-inode.ts';
import { type NameTree, SimFolder } from '../../machine/sim-names.ts';

const FILE_HEADER = 128;
const BATCH_HEADER = 64;
const RECORD_HEADER = 32;
const BATCH_MAGIC = 0xa7424c52;
const SEGMENTED = 3;
const CONTINUES = 2;

export interface Position {
  readonly index: number;
  readonly term: number;
}

/** Two logs with the same chain at an index are equal up to there. */
export interface Entry extends Position {
  readonly chain: number;
}

interface Batch {
  readonly offset: number;
  readonly end: number;
  readonly checksum: number;
  readonly term: number;
  readonly vote: number;
  readonly first: number;
  readonly entries: readonly Entry[];
}

const u64 = (bytes: Buffer, at: number): number =>
  bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

/** The entry of the record at this offset. */
export function entryAt(bytes: Buffer, at: number): Entry {
  const chain = bytes.readUInt32LE(at + 8);
  return { index: u64(bytes, at + 16), term: u64(bytes, at + 24), chain };
}

/** One data file. It remembers how far it has read. */
class DataFile {
  readonly #inode: SimInode;
  header: Buffer = Buffer.alloc(FILE_HEADER);
  batches: Batch[] = [];

  constructor(inode: SimInode) {
    this.#inode = inode;
  }

  /** Reads the batches that have become durable since the last call. */
  update(): this {
    const bytes = this.#inode.view;
    const last = this.batches.at(-1);
    const isRewritten =
      bytes.length < (last?.end ?? FILE_HEADER) ||
      bytes.readUInt32LE(12) !== this.header.readUInt32LE(12) ||
      (last !== undefined && bytes.readUInt32LE(last.offset + 4) !== last.checksum);
    if (isRewritten) {
      this.batches = [];
      this.header = Buffer.alloc(FILE_HEADER);
      if (!this.#inode.isDurable(0, FILE_HEADER)) return this;
      bytes.copy(this.header);
    }
    for (;;) {
      const batch = this.#batchAt(bytes, this.batches.at(-1)?.end ?? FILE_HEADER);
      if (batch === null) return this;
      this.batches.push(batch);
    }
  }

  #batchAt(bytes: Buffer, offset: number): Batch | null {
    if (offset + BATCH_HEADER > bytes.length) return null;
    if (bytes.readUInt32LE(offset) !== BATCH_MAGIC || u64(bytes, offset + 8) !== offset)
      return null;
    const end = offset + BATCH_HEADER + u64(bytes, offset + 40);
    if (!this.#inode.isDurable(offset, end)) return null;
    const first = u64(bytes, offset + 32);
    const entries: Entry[] = [];
    for (let at = offset + BATCH_HEADER; at < end; at += RECORD_HEADER + bytes.readUInt32LE(at)) {
      if (at + RECORD_HEADER > end || u64(bytes, at + 16) !== first + entries.length) return null;
      entries.push(entryAt(bytes, at));
    }
    const [checksum, vote] = [bytes.readUInt32LE(offset + 4), bytes.readUInt32LE(offset + 52)];
    return { offset, end, checksum, term: u64(bytes, offset + 24), vote, first, entries };
  }
}

/** The log of one member, as of the last {@link update}. */
export class DurableLog {
  readonly #disk: SimDisk;
  readonly #path: string;
  readonly #clusterId: string;
  readonly #nodeId: number;
  readonly #known: WeakMap<SimInode, DataFile> = new WeakMap();
  /** The files whose names are durable: the head, and then the segments in their order. */
  #named: DataFile[] = [];
  #listed: { readonly names: NameTree; readonly version: number } | null = null;
  /** Those of them that make up the log, the newest first. */
  #files: DataFile[] = [];

  constructor(disk: SimDisk, path: string, clusterId: string, nodeId: number) {
    this.#disk = disk;
    this.#path = path;
    this.#clusterId = clusterId;
    this.#nodeId = nodeId;
  }

  /** False: the disk is lost, or has the log of another member now. */
  get exists(): boolean {
    const header = this.#files[0]?.header;
    return (
      header?.readUInt32LE(48) === this.#nodeId &&
      header.latin1Slice(16, 16 + this.#clusterId.length) === this.#clusterId
    );
  }

  /** The term and the vote in it. */
  get hardState(): { readonly term: number; readonly vote: number } {
    const { header, batches } = this.#files[0];
    return batches.at(-1) ?? { term: u64(header, 72), vote: header.readUInt32LE(80) };
  }

  get last(): Position {
    const { header, batches } = this.#files[0];
    const batch = batches.at(-1);
    const index = batch ? batch.first + batch.entries.length - 1 : u64(header, 56);
    return this.#find(index) ?? this.#base;
  }

  /** A snapshot stands for the entries up to the log's base. Without a chain, the term must be equal. */
  keeps({ index, term, chain }: Position & Partial<Entry>): boolean {
    const own = this.#find(index);
    if (own === undefined) return index <= this.#base.index;
    return own !== null && own.term === term && own.chain === (chain ?? own.chain);
  }

  update(): this {
    const { names } = this.#disk;
    if (this.#listed?.names !== names || this.#listed.version !== names.version) {
      this.#listed = { names, version: names.version };
      this.#named = this.#list(names);
    }
    this.#files = [];
    const head = this.#named[0]?.update();
    const version = head?.header.readUInt32LE(8) ?? 0;
    if (version > 0 && version < SEGMENTED && head.header.readUInt32LE(124) === 0)
      this.#files.push(head);
    else {
      for (const segment of this.#named.toReversed()) {
        const part = segment.update().header.readUInt32LE(124);
        if (part > 0) this.#files.push(segment);
        if (part !== CONTINUES) break;
      }
    }
    return this;
  }

  get #base(): Position {
    const { header } = this.#files.at(-1);
    return { index: u64(header, 56), term: u64(header, 64) };
  }

  /** Null: the log ends before it. Undefined: no batch reaches back to it. */
  #find(index: number): Entry | null | undefined {
    for (const { batches } of this.#files) {
      const batch = batches.findLast(({ first }) => first <= index);
      if (batch !== undefined) return batch.entries[index - batch.first] ?? null;
    }
    return undefined;
  }

  #list(names: NameTree): DataFile[] {
    const [directory, head] = [dirname(this.#path), basename(this.#path)];
    const folder = names.node(directory);
    if (!(folder instanceof SimFolder)) return [];
    const isOfLog = (name: string): boolean =>
      name.startsWith(head) && /^(\.\d{10}\.seg)?$/.test(name.slice(head.length));
    return [...folder.names.keys()]
      .filter(isOfLog)
      .sort()
      .flatMap((name) => {
        const inode = names.durableNode(`${directory}/${name}`);
        if (!(inode instanceof SimInode)) return [];
        if (!this.#known.has(inode)) this.#known.set(inode, new DataFile(inode));
        return this.#known.get(inode);
      });
  }
}
