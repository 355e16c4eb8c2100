import type { Block } from '../../base/bytes.ts';

export const FRAME_BYTES: number = 256 * 1024;
/** 32 MB. Smaller pieces glibc may keep for itself when they are freed, where V8's heap cannot use them. */
const ARENA_FRAMES = 128;

/**
 * Memory for large slabs, in frames of one size. A database with many takes them from arenas, which go
 * back to the system when it shrinks. For that, the last frame fills the hole that a freed one leaves.
 */
export class Arenas {
  /** By frame: who has it, and its memory. The first {@link ARENA_FRAMES} are allocated one by one. */
  readonly #blocks: Block[] = [];
  readonly #frames: Buffer[] = [];
  readonly #arenas: Buffer[] = [];

  /** Gives a frame to the block that `make` builds at its beginning. */
  take<B extends Block>(make: (frame: Buffer) => B): B {
    const frame = this.#next();
    const block = make(frame);
    this.#frames.push(frame);
    this.#blocks.push(block);
    return block;
  }

  /** Frees the frame of `block`, if it has one. Another block may move there. */
  release(block: Block): void {
    const hole = this.#blocks.lastIndexOf(block);
    if (hole === -1) return;
    const last = this.#blocks.pop() as Block;
    if (last !== block) {
      last.moveTo(this.#frames[hole] as Buffer);
      this.#blocks[hole] = last;
    }
    this.#frames.pop();
    // Not at once, so that a count that swings around a border does not create arenas.
    if (this.#frames.length < (this.#arenas.length - 1 / 4) * ARENA_FRAMES) this.#arenas.pop();
  }

  #next(): Buffer {
    const count = this.#frames.length;
    if (count < ARENA_FRAMES) return Buffer.allocUnsafeSlow(FRAME_BYTES);
    const arena = Math.floor(count / ARENA_FRAMES) - 1;
    this.#arenas[arena] ??= Buffer.allocUnsafeSlow(ARENA_FRAMES * FRAME_BYTES);
    const start = (count % ARENA_FRAMES) * FRAME_BYTES;
    return this.#arenas[arena].subarray(start, start + FRAME_BYTES);
  }
}
