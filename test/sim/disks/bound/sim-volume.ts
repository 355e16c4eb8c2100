import type { SimInode } from '../../machine/sim-inode.ts';
import type { SimNames } from '../../machine/sim-names.ts';

/** The simulated store compacts by copying its only file. LevelDB copies a few tables at a time. */
const STORE_COPY = '/batches.new';
const STORE_SLICE: number = 64 * 1024;

interface OpenFile {
  readonly path: string;
  readonly inode: SimInode;
  readonly process: { readonly alive: boolean };
}

/** A file system of a size that processes can see, unlike the quota of `SimDisk.limitSpace`. */
export class SimVolume {
  readonly #names: SimNames;
  /** Files whose space is not what their names say. */
  readonly open: Set<OpenFile> = new Set();
  /** Those that are still written take space for as long as they are open. */
  readonly unlinked: WeakSet<SimInode> = new WeakSet();
  /** Null: unknown and unlimited. */
  capacity: number | null = null;
  /** Bytes of other programs. */
  foreign = 0;

  constructor(names: SimNames) {
    this.#names = names;
  }

  writes(file: OpenFile): void {
    if (this.unlinked.has(file.inode) || file.path.endsWith(STORE_COPY)) this.open.add(file);
  }

  get used(): number {
    let used = this.#names.used() + this.foreign;
    for (const file of this.open) {
      const { path, inode, process } = file;
      const isCopy = path.endsWith(STORE_COPY);
      if (!process.alive) this.open.delete(file);
      else if (isCopy && this.#names.node(path) === inode) used -= inode.size;
      else if (!isCopy) used += inode.size;
    }
    return used;
  }

  get free(): number {
    if (this.capacity === null) return Number.POSITIVE_INFINITY;
    return Math.max(0, this.capacity - this.used);
  }

  get space(): { readonly free: number; readonly total: number } | null {
    return this.capacity === null ? null : { free: this.free, total: this.capacity };
  }

  /** Another program takes all that is free. */
  fill(): void {
    this.foreign += this.free;
  }

  /** By how many bytes the file may grow. */
  roomFor(path: string): number {
    const { free } = this;
    return path.endsWith(STORE_COPY) && free >= STORE_SLICE ? Number.POSITIVE_INFINITY : free;
  }
}
