import type { Args } from './args.ts';
import { foreignLine, foreignStart } from './foreign.ts';
import { splitInline } from './inline.ts';
import { parseInteger } from './numbers.ts';
import {
  MAX_BULK_BYTES,
  type ParserLimits,
  UNAUTHENTICATED_ARGUMENTS,
  UNAUTHENTICATED_BULK_BYTES,
} from './parser-limits.ts';

/** Positions in a buffer are 32-bit, so no buffer can be larger, whatever the limits. */
export const MAX_POSITION: number = 0x7fffffff - 16;
/** A larger argument count is invalid. */
const MAX_COUNT = 0x7fffffff;
/** Bytes first copied from a chunk; doubles while the command is incomplete. */
const FIRST_COPY_BYTES = 256;
/** Bytes of memory kept between commands. */
const IDLE_BYTES = 4096;
/** After `LARGE_BYTES` have arrived, an argument that ends within `AT_ONCE_BYTES` is allocated in full. */
const LARGE_BYTES = 32 * 1024;
const AT_ONCE_BYTES = 2 * 1024 * 1024;
/** Spare bytes after a large argument, for the options that usually follow it. */
const TAIL_BYTES = 128;
/** Spare bytes before a large command, so that the log can put its header there instead of copying it. */
const HEADROOM_BYTES = 256;
const FIRST_BOUNDS = 32;

const STAR = 42;
const DOLLAR = 36;
const CR = 13;
const LF = 10;

const EMPTY = Buffer.alloc(0);

/** `'nothing'`: an empty command, skipped without a reply. */
export type Progress = 'command' | 'nothing' | 'more' | 'error';

/**
 * Collects, in its own memory, one command that spans chunks or is not in strict form. A state machine
 * remembers how far it has read, so no byte is read twice. The errors are those of Redis 7.
 */
export class CommandGatherer {
  limits: ParserLimits;
  /** The reason why {@link advance} has returned 'error'. */
  problem = '';

  /** The command so far: `#length` bytes. */
  #own: Buffer = EMPTY;
  #length = 0;
  #nextCopy = FIRST_COPY_BYTES;

  /** Number of arguments announced; 0 while unknown. */
  #count = 0;
  #have = 0;
  /** Length of the argument being gathered; -1 until its header is read. */
  #bulk = -1;
  /** Start of the line or argument being read. */
  #position = 0;
  /** There is no line end between `#position` and here. */
  #scanned = 0;
  /** Whether all line ends so far are CRLF, so that the raw bytes can be stored. */
  #canonical = true;
  #bounds: Int32Array = new Int32Array(FIRST_BOUNDS);

  constructor(limits: ParserLimits) {
    this.limits = limits;
  }

  /** Bytes gathered. */
  get length(): number {
    return this.#length;
  }

  /** After 'command' or 'nothing', this is the number of gathered bytes that follow the command. */
  get surplus(): number {
    return this.#length - this.#position;
  }

  /** The memory for the rest of the current argument, as far as it exists, if that is large. Else null. */
  get destination(): Buffer | null {
    if (this.#bulk < 0) return null;
    const end = Math.min(this.#position + this.#bulk + 2, this.#own.length);
    return end - this.#length < LARGE_BYTES ? null : this.#own.subarray(this.#length, end);
  }

  /**
   * Copies as much of `chunk[start, end)` as the command is likely to need. Returns the number of
   * bytes; 0 if the limit is reached.
   */
  take(chunk: Buffer, start: number, end: number): number {
    const missing = this.#bulk < 0 ? 0 : this.#position + this.#bulk + 2 - this.#length;
    const spare = this.#own.length - this.#length;
    // The next command of a pipeline must not make a large buffer grow.
    const fits = this.#own.length > IDLE_BYTES && spare > 0 && missing <= spare;
    const allowed = Math.min(this.#maxBytes() - this.#length, fits ? spare : MAX_POSITION);
    const size = Math.min(Math.max(missing, this.#nextCopy), end - start, allowed);
    if (size <= 0) return 0;
    this.#nextCopy *= 2;
    if (this.#length + size > this.#own.length) this.#grow(this.#length + size);
    if (!this.#isInPlace(chunk, start)) chunk.copy(this.#own, this.#length, start, start + size);
    this.#length += size;
    return size;
  }

  /** Continues parsing. After 'command', the views in `args` are valid until the next {@link take}. */
  advance(args: Args): Progress {
    if (this.#length === 0) return 'more';
    if (this.#own[0] !== STAR) return this.#inline(args);
    if (this.#count === 0) {
      const progress = this.#readCount();
      if (progress !== 'command') return progress;
    }
    while (this.#have < this.#count) {
      if (this.#bulk < 0) {
        const progress = this.#readBulkLength();
        if (progress !== 'command') return progress;
      }
      const end = this.#position + this.#bulk;
      if (end + 2 > this.#length) return 'more';
      this.#noteArgument(this.#position, end);
      this.#noteLineEnd(end);
      this.#bulk = -1;
    }
    args.reserve(this.#count);
    args.bounds.set(this.#bounds.subarray(0, 2 * this.#count));
    args.buffer = this.#own;
    args.count = this.#count;
    args.rawStart = this.#canonical ? 0 : -1;
    args.rawEnd = this.#canonical ? this.#position : -1;
    // A large buffer is never reused, so the command can be kept without a copy.
    if (this.#own.length > IDLE_BYTES) args.lasts(this.#own.byteOffset);
    return 'command';
  }

  /** Forgets the command. Views on it stay valid until the next {@link take}. */
  startOver(): void {
    this.#length = 0;
    this.#nextCopy = FIRST_COPY_BYTES;
    this.#count = 0;
    this.#have = 0;
    this.#bulk = -1;
    this.#position = 0;
    this.#scanned = 0;
    this.#canonical = true;
    if (this.#own.length > IDLE_BYTES) this.#own = EMPTY;
    if (this.#bounds.length > FIRST_BOUNDS) this.#bounds = new Int32Array(FIRST_BOUNDS);
  }

  /** Whether these bytes were received into the {@link destination}. */
  #isInPlace(chunk: Buffer, start: number): boolean {
    const own = this.#own;
    if (own.length < LARGE_BYTES || chunk.buffer !== own.buffer) return false;
    return chunk.byteOffset + start === own.byteOffset + this.#length;
  }

  #maxBytes(): number {
    return Math.min(this.limits.maxBufferBytes, MAX_POSITION);
  }

  /**
   * Doubles the buffer, so that a header alone reserves nothing, but not far past the end of an
   * argument that makes up most of the command.
   */
  #grow(needed: number): void {
    let capacity = Math.max(needed, this.#length * 2, FIRST_COPY_BYTES);
    const end = this.#position + this.#bulk + 2 + TAIL_BYTES;
    if (this.#bulk > end / 2 && needed <= end) {
      capacity = needed >= LARGE_BYTES && end <= AT_ONCE_BYTES ? end : Math.min(capacity, end);
    }
    capacity = Math.min(capacity, this.#maxBytes());
    const grown =
      capacity < LARGE_BYTES
        ? Buffer.allocUnsafeSlow(capacity)
        : Buffer.allocUnsafeSlow(HEADROOM_BYTES + capacity).subarray(HEADROOM_BYTES);
    this.#own.copy(grown, 0, 0, this.#length);
    this.#own = grown;
  }

  #inline(args: Args): Progress {
    const own = this.#own;
    let at = this.#scanned;
    const start = at === 0 ? foreignStart(own[0] as number) : null;
    if (start !== null) return this.#fail(start);
    while (at < this.#length && own[at] !== LF) at++;
    this.#scanned = at;
    if (at > this.limits.maxInlineBytes) return this.#fail('too big inline request');
    if (at === this.#length) return 'more';
    this.#position = at + 1;
    const end = at > 0 && own[at - 1] === CR ? at - 1 : at;
    const foreign = foreignLine(own, end);
    if (foreign !== null) return this.#fail(foreign);
    const count = splitInline(own, end, args);
    if (count < 0) return this.#fail('unbalanced quotes in request');
    return count === 0 ? 'nothing' : 'command';
  }

  /** Reads the `*n` line; 'command' means that arguments follow. */
  #readCount(): Progress {
    const end = this.#findLineEnd();
    if (end === -2) return this.#fail('too big mbulk count string');
    if (end === -1) return 'more';
    const count = parseInteger(this.#own, 1, end);
    if (count === undefined || count > MAX_COUNT) return this.#fail('invalid multibulk length');
    if (count > this.limits.maxArguments) {
      const strict = this.limits.maxArguments <= UNAUTHENTICATED_ARGUMENTS;
      return this.#fail(`${strict ? 'unauthenticated' : 'invalid'} multibulk length`);
    }
    this.#noteLineEnd(end);
    if (count <= 0) return 'nothing';
    this.#count = Number(count);
    return 'command';
  }

  #readBulkLength(): Progress {
    const start = this.#position;
    const end = this.#findLineEnd();
    if (end === -2) return this.#fail('too big bulk count string');
    if (end === -1) return 'more';
    if (this.#own[start] !== DOLLAR) {
      const got = this.#own.latin1Slice(start, start + 1);
      return this.#fail(`expected '$', got '${got}'`);
    }
    const size = parseInteger(this.#own, start + 1, end);
    if (typeof size !== 'number' || size < 0 || size > MAX_BULK_BYTES) {
      return this.#fail('invalid bulk length');
    }
    if (size > this.limits.maxBulkBytes) {
      const strict = this.limits.maxBulkBytes <= UNAUTHENTICATED_BULK_BYTES;
      return this.#fail(`${strict ? 'unauthenticated' : 'invalid'} bulk length`);
    }
    this.#noteLineEnd(end);
    this.#bulk = size;
    return 'command';
  }

  /**
   * Position of the CR that ends the line at `#position`, once the byte after it has arrived; else
   * -1, or -2 if the line is too long.
   */
  #findLineEnd(): number {
    const own = this.#own;
    let at = Math.max(this.#scanned, this.#position);
    while (at < this.#length && own[at] !== CR) at++;
    this.#scanned = at;
    if (at - this.#position > this.limits.maxInlineBytes) return -2;
    return at + 1 < this.#length ? at : -1;
  }

  /** Skips the line end at `at`. Redis does not check it, but stored commands must be strict. */
  #noteLineEnd(at: number): void {
    if (this.#own[at] !== CR || this.#own[at + 1] !== LF) this.#canonical = false;
    this.#position = at + 2;
  }

  #noteArgument(start: number, end: number): void {
    const i = 2 * this.#have++;
    if (i >= this.#bounds.length) {
      const grown = new Int32Array(this.#bounds.length * 2);
      grown.set(this.#bounds);
      this.#bounds = grown;
    }
    this.#bounds[i] = start;
    this.#bounds[i + 1] = end;
  }

  #fail(problem: string): 'error' {
    this.problem = problem;
    return 'error';
  }
}
