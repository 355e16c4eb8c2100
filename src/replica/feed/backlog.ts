import { ByteCopier } from '../../base/copy-bytes.ts';

const CHUNK_BYTES: number = 64 * 1024;
/** Chunks are reused, because V8 collects the whole heap for every 64 MB of buffers that grow old. */
const MAX_SPARE_CHUNKS = 64;

/** The latest bytes of a feed, from offset {@link start} up to {@link end}. */
export class Backlog {
  start: number;
  end: number;
  /** The first begins at {@link start}; all but the last are full. */
  readonly #chunks: Buffer[] = [];
  readonly #spare: Buffer[] = [];
  #last: Buffer = Buffer.alloc(0);
  #used = 0;
  readonly #copier: ByteCopier = new ByteCopier();
  readonly #keepsFrom: (end: number) => number;

  /** `keepsFrom` returns the lowest offset that is still needed. */
  constructor(offset: number, keepsFrom: (end: number) => number) {
    this.start = offset;
    this.end = offset;
    this.#keepsFrom = keepsFrom;
  }

  get memory(): number {
    return (this.#chunks.length + this.#spare.length) * CHUNK_BYTES;
  }

  has(offset: number): boolean {
    return offset >= this.start && offset <= this.end;
  }

  append(bytes: Buffer, length: number): void {
    for (let at = 0; at < length; ) {
      if (this.#used === this.#last.length) this.#grow();
      const size = Math.min(length - at, CHUNK_BYTES - this.#used);
      this.#copier.copy(bytes, at, at + size, this.#last, this.#used);
      this.#used += size;
      this.end += size;
      at += size;
    }
  }

  /** A copy of some bytes from `offset` on, which must be below {@link end}. */
  read(offset: number): Buffer {
    const at = (offset - this.start) % CHUNK_BYTES;
    const chunk = this.#chunks[(offset - this.start - at) / CHUNK_BYTES] as Buffer;
    const copy = Buffer.allocUnsafe(Math.min(CHUNK_BYTES - at, this.end - offset));
    chunk.copy(copy, 0, at, at + copy.length);
    return copy;
  }

  /** Frees the chunks that are no longer needed. */
  trim(): void {
    const unneeded = Math.floor((this.#keepsFrom(this.end) - this.start) / CHUNK_BYTES);
    const count = Math.min(unneeded, this.#chunks.length - 1);
    if (count <= 0) return;
    const freed = this.#chunks.splice(0, count);
    this.#spare.push(...freed.slice(0, MAX_SPARE_CHUNKS - this.#spare.length));
    this.start += count * CHUNK_BYTES;
  }

  #grow(): void {
    this.trim();
    this.#last = this.#spare.pop() ?? Buffer.allocUnsafeSlow(CHUNK_BYTES);
    this.#chunks.push(this.#last);
    this.#used = 0;
  }
}
