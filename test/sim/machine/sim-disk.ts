import { Prng } from '../../../src/base/prng.ts';
import { SimVolume } from '../disks/bound/sim-volume.ts';
import { SECTOR, SimInode, type Way } from './sim-inode.ts';
import { NameTree, parent } from './sim-names.ts';
import { type DiskOptions, drawDelay, SimSystemError } from './sim-options.ts';

/** A fault for the next `count` calls of its kind whose path contains `path`, after `skip` such calls. */
interface Fault {
  skip: number;
  count: number;
  readonly code: string;
  readonly path: string;
}

export type CrashKind = 'kill' | 'power';

/** Determines what a crash does to the disk; the rest is left to the disk's own generator. */
export interface Tear {
  /** For all random choices. */
  readonly seed: number;
  /** Whether the operation in which the machine goes down still takes effect. Default: random. */
  readonly happens?: boolean;
  /** What happens to unsynced changes. Default: random. */
  readonly way?: Way;
}

/** How the machine goes down in an operation. */
export interface Doom {
  readonly operation: number;
  readonly kind: CrashKind;
  readonly random: Prng;
  /** Null: random. */
  readonly happens: boolean | null;
  readonly way?: Way;
}

export type FaultKind =
  | 'sync'
  | 'sync-directory'
  | 'read'
  | 'write'
  | 'truncate'
  | 'create'
  | 'rename'
  | 'remove'
  | 'lost-write'
  | 'misdirected-write';

/**
 * The disk of one machine; it outlives the processes. This is the test's interface; processes use
 * it through {@link SimFiles}.
 */
export class SimDisk {
  names: NameTree = new NameTree();
  readonly random: Prng;
  readonly #options: DiskOptions;
  /** Files that a crash could change. */
  readonly #dirty: Set<SimInode> = new Set();
  readonly #faults: Map<FaultKind, Fault[]> = new Map();
  /** Faults that have struck since they were last cleared. */
  struck = 0;
  /** One more than the power failures so far. */
  boots = 1;
  #slow = 0;
  /** When the last sync ends that {@link slowSyncs} has delayed in the background. */
  slowUntil = 0;
  #volume: SimVolume | null = null;
  #limit: number | null = null;
  readonly #lies: { readonly kind: FaultKind; readonly path: string }[] = [];
  #operations = 0;
  #doom: Doom | null = null;

  constructor(options: DiskOptions, random: Prng) {
    this.#options = options;
    this.random = random;
  }

  /** Calls so far that changed or synced something. */
  get operations(): number {
    return this.#operations;
  }

  /** The next file syncs fail, and the data they covered is not safe, whatever later syncs report. */
  failSyncs(count: number, code = 'EIO', path = ''): void {
    this.#addFault('sync', { skip: 0, count, code, path });
  }

  failDirectorySyncs(count: number, code = 'EIO', path = ''): void {
    this.#addFault('sync-directory', { skip: 0, count, code, path });
  }

  failReads(count: number, code = 'EIO', path = ''): void {
    this.#addFault('read', { skip: 0, count, code, path });
  }

  failWrites(count: number, code = 'EIO', path = ''): void {
    this.#addFault('write', { skip: 0, count, code, path });
  }

  failTruncates(count: number, code = 'EIO', path = ''): void {
    this.#addFault('truncate', { skip: 0, count, code, path });
  }

  /** The n-th call of this kind fails, and all later ones if `lasts`; 1 is the next call. */
  failFrom(n: number, kind: FaultKind, code: string, path: string, lasts = false): void {
    const count = lasts ? Number.POSITIVE_INFINITY : 1;
    this.#addFault(kind, { skip: n - 1, count, code, path });
  }

  /** The next `count` writes are acknowledged but never performed. */
  loseWrites(count: number, path = ''): void {
    this.#addFault('lost-write', { skip: 0, count, code: '', path });
  }

  /** The next `count` writes land some sectors away from their position. */
  misdirectWrites(count: number, path = ''): void {
    this.#addFault('misdirected-write', { skip: 0, count, code: '', path });
  }

  /** Cancels all pending failures. */
  endFaults(): void {
    this.#faults.clear();
  }

  /** Cancels all faults, limits and planned crashes. */
  clearFaults(): void {
    this.#faults.clear();
    this.struck = 0;
    this.#slow = 0;
    this.#limit = null;
    this.#doom = null;
  }

  /** Syncs of this kind for paths that contain `path` report success, but do nothing. */
  lieAboutSyncs(kind: 'sync' | 'sync-directory', path: string): void {
    this.#lies.push({ kind, path });
  }

  isLie(kind: FaultKind, path: string): boolean {
    return this.#lies.some((lie) => lie.kind === kind && path.includes(lie.path));
  }

  /** Every sync takes this many milliseconds longer; 0 ends that. */
  slowSyncs(milliseconds: number): void {
    this.#slow = milliseconds;
  }

  get volume(): SimVolume {
    this.#volume ??= new SimVolume(this.names);
    return this.#volume;
  }

  /** Most bytes that all files together may hold; further writes fail with ENOSPC. Null: no limit. */
  limitSpace(bytes: number | null): void {
    this.#limit = bytes;
  }

  /**
   * The machine goes down in the n-th call from now that changes or syncs; 1 is the next. A `tear`
   * changes nothing before that.
   */
  crashInOperation(n: number, kind: CrashKind = 'power', tear?: Tear): void {
    const random = tear === undefined ? this.random : new Prng(tear.seed, n);
    const happens = tear?.happens ?? null;
    const operation = this.#operations + n;
    this.#doom = { operation, kind, random, happens, ...(tear?.way && { way: tear.way }) };
  }

  /** Corrupts bytes as a bad disk does: no crash and no sync restores them. */
  damage(path: string, offset: number, length: number, how: 'flip' | 'zero' = 'flip'): void {
    this.names.file(path, 'damage').damage(offset, length, how);
  }

  /** Shortens a file for good, even if it is open. */
  cut(path: string, size: number): void {
    const inode = this.names.file(path, 'cut');
    inode.truncate(size);
    inode.settle();
  }

  /** The contents that processes see; null if there is no such file. */
  contents(path: string): Buffer | null {
    const node = this.names.node(path);
    return node instanceof SimInode ? node.contents() : null;
  }

  /** The contents certain to survive a crash now; null if the file's name is not. */
  durableContents(path: string): Buffer | null {
    const node = this.names.durableNode(path);
    return node instanceof SimInode ? node.durableContents() : null;
  }

  /** Creates a file, with its folders; everything on the disk becomes durable. */
  put(path: string, bytes: Uint8Array): void {
    this.names.makeFolders(parent(path));
    const inode = new SimInode();
    inode.write(Buffer.from(bytes), 0);
    this.names.change([{ ...this.names.place(path, 'put'), node: inode }]);
    inode.settle();
    this.settle();
  }

  /** Removes a file for good. */
  remove(path: string): void {
    this.names.file(path, 'remove');
    this.names.change([{ ...this.names.place(path, 'remove'), node: null }]);
    this.settle();
  }

  /** Replaces the disk by an empty one. */
  erase(): void {
    this.names = new NameTree();
    this.#dirty.clear();
  }

  /** Makes the current state safe from every crash. */
  settle(): void {
    this.names.settle();
    for (const inode of this.#dirty) inode.settle();
    this.#dirty.clear();
  }

  /** The machine loses power. */
  crash(random: Prng = this.random, way?: Way): void {
    this.boots++;
    this.names.crash(random, way);
    for (const inode of this.#dirty) inode.crash(random, way);
    this.#dirty.clear();
  }

  /** Counts a process's call; returns how the machine goes down in it, or null. */
  beginOperation(): Doom | null {
    this.#operations += 1;
    const doom = this.#doom;
    if (doom === null || this.#operations !== doom.operation) return null;
    this.#doom = null;
    return doom;
  }

  /** Duration of the next sync in milliseconds. */
  syncTime(): number {
    return drawDelay(this.random, this.#options.sync) + this.#slow;
  }

  /** For a sync that runs in the background. */
  endOfSync(start: number): number {
    const end = start + this.syncTime();
    if (this.#slow > 0) this.slowUntil = Math.max(this.slowUntil, end);
    return end;
  }

  /** Throws if a fault of this kind is due. */
  strike(kind: FaultKind, path: string): void {
    const fault = this.dueFault(kind, path);
    if (fault !== null) throw new SimSystemError(fault.code, `${kind} of '${path}'`);
  }

  /** The fault that strikes this call, which counts as one of its uses. */
  dueFault(kind: FaultKind, path: string): Fault | null {
    const due = this.#faults.get(kind)?.find((f) => f.count > 0 && path.includes(f.path));
    if (due === undefined) return null;
    if (due.skip > 0) {
      due.skip -= 1;
      return null;
    }
    due.count -= 1;
    this.struck += 1;
    return due;
  }

  /** Where a write to `position` lands. */
  landing(path: string, position: number): number {
    if (this.dueFault('misdirected-write', path) === null) return position;
    const away = (1 + this.random.below(8)) * SECTOR;
    return position >= away && this.random.chance(0.5) ? position - away : position + away;
  }

  /** How many of `length` bytes at `position` fit. */
  fits(inode: SimInode, position: number, length: number, path: string): number {
    const growth = Math.max(0, position + length - inode.size);
    const quota = this.#limit === null ? growth : Math.max(0, this.#limit - this.names.used());
    const free = Math.min(quota, this.volume.roomFor(path));
    return length - Math.max(0, growth - free);
  }

  /** Notes that a file was changed or synced. */
  touched(inode: SimInode): void {
    if (inode.dirty) this.#dirty.add(inode);
    else this.#dirty.delete(inode);
  }

  #addFault(kind: FaultKind, fault: Fault): void {
    const faults = this.#faults.get(kind);
    if (faults === undefined) this.#faults.set(kind, [fault]);
    else faults.push(fault);
  }
}
