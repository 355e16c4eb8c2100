import { assert } from '../base/assert.ts';
import type { LuaExports } from './wasm.ts';

/** Parts of memory that differ from its first state are kept in pieces of this size. */
const PIECE_BYTES = 1024;
const PROBE_BYTES = 4 * 1024 * 1024;
/** Together, images of programs take no more than this. */
const MAX_IMAGE_BYTES: number = 32 * 1024 * 1024;

interface Piece {
  readonly start: number;
  readonly bytes: Uint8Array;
}

interface Image<Facts> {
  /** What the caller knows about the program. */
  readonly facts: Facts;
  /** What its errors call it, which is compiled in. */
  readonly name: string;
  readonly pieces: readonly Piece[];
  readonly bytes: number;
}

/**
 * The memory of Lua, and copies of it to go back to: one from before any program, and one for each
 * of the last programs, as it was when that had been compiled.
 */
export class LuaMemory<Facts> {
  readonly #x: LuaExports;
  /** Where C keeps the end of its heap. */
  readonly #breakAt: number;
  /** C's stack, whose contents mean nothing between two calls, lies between these two. */
  readonly #lowEnd: number;
  readonly #highStart: number;
  readonly #low: Uint8Array;
  readonly #high: Uint8Array;
  readonly #stackTop: number;
  /** By source alone: a joined key would be hashed anew for each run, and sources are long. */
  readonly #images: Map<string, Image<Facts>> = new Map();
  #imageBytes = 0;

  /** What is there now is what {@link reset} goes back to. */
  constructor(exports: LuaExports) {
    this.#x = exports;
    this.#lowEnd = exports.emscripten_stack_get_end();
    this.#highStart = exports.emscripten_stack_get_base();
    this.#stackTop = exports.stackSave();
    const low = this.#view().slice(0, this.#lowEnd);
    const high = this.#view().slice(this.#highStart, this.#highStart + PROBE_BYTES);
    this.#breakAt = this.#findBreak(low);
    this.#low = low;
    const end = new DataView(low.buffer).getUint32(this.#breakAt, true);
    this.#high = high.subarray(0, end - this.#highStart).slice();
    this.reset();
  }

  get imageBytes(): number {
    return this.#imageBytes;
  }

  #view(): Uint8Array {
    return new Uint8Array(this.#x.memory.buffer);
  }

  /** The program does not tell where its heap ends; but one number moves when much is allocated. */
  #findBreak(before: Uint8Array): number {
    assert(this.#x.malloc(PROBE_BYTES) !== 0, 'there is memory at the start');
    const then = new DataView(before.buffer);
    const now = new DataView(this.#x.memory.buffer);
    for (let at = 0; at + 4 <= before.length; at += 4) {
      const end = then.getUint32(at, true);
      const moved = now.getUint32(at, true) - end;
      const isHeap = end >= this.#highStart && end < this.#highStart + PROBE_BYTES;
      if (isHeap && moved >= PROBE_BYTES / 2 && moved < 2 * PROBE_BYTES) return at;
    }
    assert(false, 'the end of the heap is somewhere in memory');
  }

  reset(): void {
    const memory = this.#view();
    memory.set(this.#low);
    memory.set(this.#high, this.#highStart);
    this.#x.stackRestore(this.#stackTop);
  }

  /** Goes back to where {@link keep} was called for this program; null if that is not known. */
  restore(source: string, name: string): { readonly facts: Facts } | null {
    const image = this.#images.get(source);
    if (image?.name !== name) return null;
    this.reset();
    const memory = this.#view();
    for (const { start, bytes } of image.pieces) memory.set(bytes, start);
    return image;
  }

  keep(source: string, name: string, facts: Facts): void {
    const memory = this.#view();
    const end = new DataView(memory.buffer).getUint32(this.#breakAt, true);
    const pieces = [
      ...difference(memory.subarray(0, this.#lowEnd), this.#low, 0),
      ...difference(memory.subarray(this.#highStart, end), this.#high, this.#highStart),
    ];
    const bytes = pieces.reduce((sum, piece) => sum + piece.bytes.length, source.length);
    if (this.#imageBytes + bytes > MAX_IMAGE_BYTES) {
      this.#images.clear();
      this.#imageBytes = 0;
    }
    this.#imageBytes -= this.#images.get(source)?.bytes ?? 0;
    this.#images.set(source, { name, facts, pieces, bytes });
    this.#imageBytes += bytes;
  }
}

/** Copies of the pieces of `now` that are not as they were. Neighbours become one piece. */
function difference(now: Uint8Array, before: Uint8Array, offset: number): Piece[] {
  const pieces: Piece[] = [];
  let from = -1;
  const end = (at: number): void => {
    if (from >= 0) pieces.push({ start: offset + from, bytes: now.slice(from, at) });
    from = -1;
  };
  const nowWords = new Int32Array(now.buffer, now.byteOffset, now.length >> 2);
  const oldWords = new Int32Array(before.buffer, before.byteOffset, before.length >> 2);
  for (let at = 0; at < now.length; at += PIECE_BYTES) {
    if (isSame(nowWords, oldWords, at >> 2)) end(at);
    else if (from < 0) from = at;
  }
  end(now.length);
  return pieces;
}

function isSame(now: Int32Array, before: Int32Array, start: number): boolean {
  const end = Math.min(start + (PIECE_BYTES >> 2), now.length);
  if (end > before.length) return false;
  for (let i = start; i < end; i++) if (now[i] !== before[i]) return false;
  return true;
}
