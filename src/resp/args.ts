import { assert } from '../base/assert.ts';
import { textAt } from '../base/text-at.ts';
import { putBytes } from './put.ts';

/** V8 keeps a typed array of up to 64 bytes in its heap, where it is much cheaper to make. */
const FIRST_BOUNDS = 16;
/** {@link Args.relax} frees a larger array. Enough for thousands of arguments. */
const MAX_IDLE_BOUNDS = 16_384;
/** A view keeps its whole allocation alive, so it is shared only if it spans at least this part of it. */
const SHARED_PART = 7 / 8;
const NO_BYTES: Buffer = Buffer.alloc(0);

/**
 * The arguments of one command, as views on the buffer they arrived in. Index 0 is the command
 * name. An `Args` is reused for the next command: callers that keep an argument copy it with
 * {@link Args.string} or {@link Args.bytes}.
 */
export class Args {
  buffer: Buffer = NO_BYTES;
  /** Number of arguments, including the name. */
  count = 0;
  /** Argument `i` starts at `bounds[2 * i]` and ends at `bounds[2 * i + 1]`. */
  bounds: Int32Array = new Int32Array(FIRST_BOUNDS);
  /**
   * Start of the whole command in `buffer`, in the form `*n CRLF $len CRLF …`. -1 if it came in
   * another form (inline, or as part of another command) and must be encoded before it is stored.
   */
  rawStart = -1;
  rawEnd = -1;
  /** While this equals `buffer`, the command's bytes never change and can be kept without a copy. */
  #immutable: Buffer | null = null;
  /** The unused bytes of memory before such an immutable buffer. */
  #headroom = 0;

  /** Declares that the command in `buffer` never changes, and that the bytes before it are unused. */
  lasts(headroom: number): void {
    this.#immutable = this.buffer;
    this.#headroom = headroom;
  }

  /** Returns a view of argument `i` if it is immutable and keeps little else alive; otherwise null. */
  shared(i: number): Buffer | null {
    return this.#isWorthSharing(this.size(i))
      ? this.buffer.subarray(this.start(i), this.end(i))
      : null;
  }

  /** Returns the raw command behind `bytes` bytes to fill, or null if that needs a copy. It works once. */
  withHead(bytes: number): Buffer | null {
    if (bytes > this.#headroom || this.rawStart !== 0 || this.#immutable !== this.buffer)
      return null;
    this.#headroom = 0;
    return Buffer.from(this.buffer.buffer, this.buffer.byteOffset - bytes, bytes + this.rawEnd);
  }

  #isWorthSharing(bytes: number): boolean {
    return this.#immutable === this.buffer && bytes >= SHARED_PART * this.buffer.buffer.byteLength;
  }

  /** Grows `bounds` to hold `count` arguments, and keeps those already there. */
  reserve(count: number): void {
    if (this.bounds.length >= 2 * count) return;
    const grown = new Int32Array(Math.max(2 * count, this.bounds.length * 2));
    grown.set(this.bounds);
    this.bounds = grown;
  }

  /** Frees memory that only a very long command needed. Forgets the arguments. */
  relax(): void {
    this.#immutable = null;
    if (this.bounds.length > MAX_IDLE_BOUNDS) this.bounds = new Int32Array(FIRST_BOUNDS);
  }

  start(i: number): number {
    return this.bounds[2 * i] as number;
  }

  end(i: number): number {
    return this.bounds[2 * i + 1] as number;
  }

  /** Length of argument `i` in bytes. */
  size(i: number): number {
    return this.end(i) - this.start(i);
  }

  /** Length of all arguments in bytes. */
  totalSize(): number {
    let size = 0;
    for (let i = 0; i < this.count; i++) size += this.size(i);
    return size;
  }

  /** Argument `i` as a latin1 string: one char per byte. */
  string(i: number): string {
    return textAt(this.buffer, this.start(i), this.end(i));
  }

  /** A copy of the bytes of argument `i`. */
  bytes(i: number): Buffer {
    return Buffer.from(this.buffer.subarray(this.start(i), this.end(i)));
  }

  /** Whether argument `i` is `word`, ignoring case. `word` must be upper-case ASCII. */
  is(i: number, word: string): boolean {
    const start = this.start(i);
    if (this.end(i) - start !== word.length) return false;
    for (let k = 0; k < word.length; k++) {
      const byte = this.buffer[start + k] as number;
      const upper = byte >= 97 && byte <= 122 ? byte - 32 : byte;
      if (upper !== word.charCodeAt(k)) return false;
    }
    return true;
  }

  /** The arguments from `from` on, as another `Args` over the same buffer (for `RAFT <cmd> …`). */
  rest(from: number): Args {
    assert(from <= this.count, 'rest() starts inside the arguments');
    const rest = new Args();
    rest.buffer = this.buffer;
    rest.count = this.count - from;
    rest.bounds = this.bounds.slice(2 * from, 2 * this.count);
    return rest;
  }

  /** Makes `into` a view of the `count` arguments from `from` on, over the same buffer. */
  part(from: number, count: number, into: Args): void {
    assert(from + count <= this.count, 'part() lies inside the arguments');
    into.buffer = this.buffer;
    into.count = count;
    into.reserve(count);
    for (let i = 0; i < 2 * count; i++) into.bounds[i] = this.bounds[2 * from + i] as number;
    into.rawStart = -1;
    into.rawEnd = -1;
  }

  /** A copy whose bytes never change. */
  copy(): Args {
    const from = this.rawStart >= 0 ? this.rawStart : this.start(0);
    const to = this.rawStart >= 0 ? this.rawEnd : this.end(this.count - 1);
    const copy = new Args();
    if (from === 0 && this.#isWorthSharing(to)) {
      copy.buffer = this.buffer.subarray(0, to);
      copy.lasts(this.#headroom);
      this.#headroom = 0;
    } else {
      copy.buffer = Buffer.allocUnsafe(to - from);
      putBytes(copy.buffer, 0, this.buffer, from, to);
    }
    copy.count = this.count;
    copy.reserve(this.count);
    for (let i = 0; i < 2 * this.count; i++) copy.bounds[i] = (this.bounds[i] as number) - from;
    if (this.rawStart >= 0) {
      copy.rawStart = 0;
      copy.rawEnd = to - from;
    }
    return copy;
  }

  /** All arguments as latin1 strings. */
  strings(): string[] {
    const out: string[] = [];
    for (let i = 0; i < this.count; i++) out.push(this.string(i));
    return out;
  }

  /** An `Args` that owns its bytes, built from strings: for tests and internal commands. */
  static of(words: readonly (string | Uint8Array)[]): Args {
    const args = new Args();
    const parts = words.map((w) => (typeof w === 'string' ? Buffer.from(w, 'latin1') : w));
    args.buffer = Buffer.concat(parts);
    args.count = parts.length;
    args.reserve(parts.length);
    let at = 0;
    parts.forEach((part, i) => {
      args.bounds[2 * i] = at;
      at += part.length;
      args.bounds[2 * i + 1] = at;
    });
    return args;
  }
}
