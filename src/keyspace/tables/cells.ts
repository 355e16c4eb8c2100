import { Block } from '../../base/bytes.ts';
import { Arenas, FRAME_BYTES } from './arenas.ts';

/** A cell begins with the number of its owner; the rest is the owner's to fill. */
export const OWNER_BYTES = 4;
/** Sizes of cells are multiples of this. */
const GRAIN = 8;
/** Each doubling of the cell size has at most 2^SIZE_BITS size classes, so that there are few of them. */
const SIZE_BITS = 4;
/** Slabs start with this many cells and double up to a frame, so that a small database stays small. */
const FIRST_SLAB_CELLS = 2;

/** Size of the smallest cell that has this many bytes, its owner's number included. */
export function cellBytes(bytes: number): number {
  const step = Math.max(GRAIN, (1 << (31 - Math.clz32(bytes))) >> SIZE_BITS);
  return (bytes + step - 1) & -step;
}

/** Cells of one size, side by side. */
export class Slab extends Block {
  readonly number: number;
  readonly cellBytes: number;
  /** Invariant: the bytes before this are cells in use, without gaps. */
  end = 0;

  constructor(number: number, size: number, memory: Buffer) {
    super(memory.subarray(0, memory.length - (memory.length % size)));
    this.number = number;
    this.cellBytes = size;
  }
}

/** The slabs that hold the cells of one size. */
class SizeClass {
  /** Invariant: all but the last are full, and none is empty. */
  readonly slabs: Slab[] = [];
  /** One empty slab is kept, so that a count that hovers around a slab boundary does not keep allocating. */
  spare: Slab | null = null;
}

export interface CellOwners {
  /** The cell of `owner` is at `at` of this slab from now on. */
  placed(owner: number, slab: number, at: number): void;
}

/**
 * Small pieces of memory outside V8's heap, which the garbage collector neither visits nor moves. The
 * last cell of a size fills the hole that a freed one leaves, so memory never fragments.
 */
export class Cells {
  readonly #owners: CellOwners;
  /** The size classes, indexed by cell size in units of {@link GRAIN}. */
  readonly #sizeClasses: (SizeClass | undefined)[] = [];
  /** The slabs, indexed by their numbers. */
  readonly #slabs: (Slab | null)[] = [];
  readonly #freeNumbers: number[] = [];
  readonly #arenas = new Arenas();
  /** The total size of all slabs. */
  bytes = 0;

  constructor(owners: CellOwners) {
    this.#owners = owners;
  }

  slab(number: number): Slab {
    return this.#slabs[number] as Slab;
  }

  /** Allocates an uninitialized cell and tells its owner where. `size` must come from {@link cellBytes}. */
  allocate(owner: number, size: number): void {
    const sizeClass = this.#sizeClass(size);
    let slab = sizeClass.slabs.at(-1);
    if (slab === undefined || slab.end === slab.bytes.length) slab = this.#extend(sizeClass, size);
    const at = slab.end;
    slab.end += size;
    this.handOver(slab, at, owner);
  }

  /** Gives a cell to another owner. */
  handOver(slab: Slab, at: number, owner: number): void {
    slab.view.setInt32(at, owner, true);
    this.#owners.placed(owner, slab.number, at);
  }

  /** Frees a cell. Another one of its size may be placed there. */
  free(slab: Slab, at: number): void {
    const size = slab.cellBytes;
    const sizeClass = this.#sizeClass(size);
    const last = sizeClass.slabs.at(-1) as Slab;
    last.end -= size;
    if (last !== slab || last.end !== at) {
      last.copy(last.end, size, slab, at);
      this.#owners.placed(slab.view.getInt32(at, true), slab.number, at);
    }
    if (last.end > 0) return;
    sizeClass.slabs.pop();
    if (sizeClass.spare !== null) this.#drop(sizeClass.spare);
    sizeClass.spare = last;
  }

  #sizeClass(size: number): SizeClass {
    const grains = size / GRAIN;
    this.#sizeClasses[grains] ??= new SizeClass();
    return this.#sizeClasses[grains];
  }

  #extend(sizeClass: SizeClass, size: number): Slab {
    const slab =
      sizeClass.spare ?? this.#create(size, FIRST_SLAB_CELLS * 2 ** sizeClass.slabs.length);
    sizeClass.spare = null;
    sizeClass.slabs.push(slab);
    return slab;
  }

  #create(size: number, cells: number): Slab {
    const number = this.#freeNumbers.pop() ?? this.#slabs.length;
    const make = (memory: Buffer): Slab => new Slab(number, size, memory);
    const bytes = size * cells;
    const slab =
      bytes < FRAME_BYTES ? make(Buffer.allocUnsafeSlow(bytes)) : this.#arenas.take(make);
    this.#slabs[slab.number] = slab;
    this.bytes += slab.bytes.length;
    return slab;
  }

  #drop(slab: Slab): void {
    this.#arenas.release(slab);
    this.#slabs[slab.number] = null;
    this.#freeNumbers.push(slab.number);
    this.bytes -= slab.bytes.length;
  }
}
