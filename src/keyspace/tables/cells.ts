import { Block } from '../../base/bytes.ts';
import { Arenas, FRAME_BYTES } from './arenas.ts';

/** A cell begins with the number of its owner; the rest is the owner's to fill. */
export const OWNER_BYTES = 4;
/** Sizes of cells are multiples of this. */
const GRAIN = 8;
/** Sizes differ by at least one part in two to the power of this, so that there are few of them. */
const SIZE_BITS = 4;
/** The slabs of a size double up to a frame, so that a small database stays small. */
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

/** The slabs of one size. */
class Shelf {
  /** Invariant: all but the last are full, and none is empty. */
  readonly slabs: Slab[] = [];
  /** Kept, so that a count that swings around a border does not create slabs. */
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
  /** By the size of their cells, in grains. */
  readonly #shelves: (Shelf | undefined)[] = [];
  /** By their numbers. */
  readonly #slabs: (Slab | null)[] = [];
  readonly #freeNumbers: number[] = [];
  readonly #arenas = new Arenas();
  /** Of all slabs. */
  bytes = 0;

  constructor(owners: CellOwners) {
    this.#owners = owners;
  }

  slab(number: number): Slab {
    return this.#slabs[number] as Slab;
  }

  /** Places a new cell, with any content. `size` is one that {@link cellBytes} gave. */
  allocate(owner: number, size: number): void {
    const shelf = this.#shelf(size);
    let slab = shelf.slabs.at(-1);
    if (slab === undefined || slab.end === slab.bytes.length) slab = this.#extend(shelf, size);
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
    const shelf = this.#shelf(size);
    const last = shelf.slabs.at(-1) as Slab;
    last.end -= size;
    if (last !== slab || last.end !== at) {
      last.copy(last.end, size, slab, at);
      this.#owners.placed(slab.view.getInt32(at, true), slab.number, at);
    }
    if (last.end > 0) return;
    shelf.slabs.pop();
    if (shelf.spare !== null) this.#drop(shelf.spare);
    shelf.spare = last;
  }

  #shelf(size: number): Shelf {
    const grains = size / GRAIN;
    this.#shelves[grains] ??= new Shelf();
    return this.#shelves[grains];
  }

  #extend(shelf: Shelf, size: number): Slab {
    const slab = shelf.spare ?? this.#create(size, FIRST_SLAB_CELLS * 2 ** shelf.slabs.length);
    shelf.spare = null;
    shelf.slabs.push(slab);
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
