import { Block } from './bytes.ts';

/** Longer ranges are faster with `Buffer.copy`, which makes a view first. */
const MAX_LOOP_BYTES = 256;
/** A larger buffer is not kept alive for the next call. */
const MAX_KEPT_BYTES = 1024 * 1024;

/** Copies many short ranges between buffers that seldom change. */
export class ByteCopier {
  #source: Block = new Block(Buffer.alloc(0));
  #target: Block = this.#source;

  copy(from: Buffer, start: number, end: number, to: Buffer, at: number): void {
    const length = end - start;
    if (length > MAX_LOOP_BYTES || from.length > MAX_KEPT_BYTES) {
      from.copy(to, at, start, end);
      return;
    }
    if (this.#source.bytes !== from) this.#source = new Block(from);
    if (this.#target.bytes !== to) this.#target = new Block(to);
    this.#source.copy(start, length, this.#target, at);
  }
}
