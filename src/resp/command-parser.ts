import { assert } from '../base/assert.ts';
import { Args } from './args.ts';
import { CommandGatherer, MAX_POSITION } from './command-gatherer.ts';
import type { ParserLimits } from './parser-limits.ts';

/** `$0 CRLF CRLF`: the size of an empty argument. */
const MIN_ARGUMENT_BYTES = 6;
/** `*1 CRLF` and one empty argument. */
const MIN_COMMAND_BYTES = 10;
const LIMIT_REACHED = 'query buffer limit exceeded';

const STAR = 42;
const DOLLAR = 36;
const CR = 13;
const LF = 10;
const ZERO = 48;

const EMPTY = Buffer.alloc(0);

/**
 * Splits a client's bytes into commands: arrays of bulk strings, and inline commands.
 *
 * A command in strict form that is complete in its chunk is parsed in place. Any other is copied to
 * a {@link CommandGatherer}, and parsing resumes in the chunk after it. So a pipeline is not
 * copied, except for the commands that span chunks, and those only once.
 */
export class CommandParser {
  #limits: ParserLimits;
  #error = '';
  /** Unless the gatherer is empty, it holds the beginning of a command, and the chunk holds the rest. */
  readonly #gatherer: CommandGatherer;

  /** The pushed bytes; `#at` to `#end` is unread. Owned by the caller unless `#chunkIsOwn`. */
  #chunk: Buffer = EMPTY;
  #at = 0;
  #end = 0;
  #chunkIsOwn = false;

  constructor(limits: ParserLimits) {
    this.#limits = limits;
    this.#gatherer = new CommandGatherer(limits);
  }

  /** The limits may be replaced at any time; lengths already accepted stay valid. */
  set limits(limits: ParserLimits) {
    this.#limits = limits;
    this.#gatherer.limits = limits;
  }

  /** The error reply without its leading `-`, once {@link next} has returned `'error'`; empty before. */
  get error(): string {
    return this.#error;
  }

  /** Pushed bytes that belong to no command returned so far. */
  get buffered(): number {
    return this.#gatherer.length + this.#end - this.#at;
  }

  /** Memory that the next chunk may be a view of, from its start on. That saves copying a large argument. */
  get destination(): Buffer | null {
    return this.#at === this.#end ? this.#gatherer.destination : null;
  }

  /**
   * Adds bytes. They must not change until {@link next} returns `'more'`, or until {@link keep} or
   * the next push, which copy the unread rest.
   */
  push(chunk: Buffer): void {
    if (this.#error !== '') return;
    if (this.#at < this.#end) {
      this.#append(chunk);
      return;
    }
    this.#chunk = chunk;
    this.#chunkIsOwn = false;
    this.#at = 0;
    this.#end = chunk.length;
  }

  /** Copies the unread part of the chunk, so that its memory can be reused before `'more'`. */
  keep(): void {
    if (!this.#chunkIsOwn && this.#at < this.#end) this.#append(EMPTY);
  }

  /** Removes and returns the unread bytes, for a connection that changes its protocol. */
  takeRest(): Buffer {
    assert(this.#gatherer.length === 0, 'the rest is taken between two commands');
    const rest = Buffer.from(this.#chunk.subarray(this.#at, this.#end));
    this.#at = this.#end;
    return rest;
  }

  /**
   * Reads the next command into `args`, whose views are valid until the next call of `next`, `push`
   * or `keep`. `'more'`: all bytes are read or copied. `'error'` is permanent.
   */
  next(args: Args): 'command' | 'more' | 'error' {
    args.relax();
    for (;;) {
      if (this.#error !== '') return 'error';
      if (this.#gatherer.length === 0) {
        const at = this.#at;
        const end = this.#end;
        const limits = this.#limits;
        // A longer rest may hold an argument over the limit; the gatherer checks each one.
        if (end - at <= limits.maxBulkBytes) {
          const after = parseCommand(this.#chunk, at, end, args);
          if (after >= 0 && args.count <= limits.maxArguments) {
            this.#at = after;
            return 'command';
          }
        }
        this.#skipBlankLines();
      }
      const progress = this.#gather(args);
      if (progress !== 'nothing') return progress;
    }
  }

  /** Yields the complete commands in RESP that {@link next} will return, without reading them. */
  *peek(): Iterable<Args> {
    const args = new Args();
    if (this.#gatherer.length > 0 || this.#error !== '') return;
    for (let at = this.#at; at < this.#end; ) {
      at = parseCommand(this.#chunk, at, this.#end, args);
      if (at < 0 || args.count === 0 || args.count > this.#limits.maxArguments) return;
      yield args;
    }
  }

  /** Feeds the gatherer until the command is complete, then takes back the surplus. */
  #gather(args: Args): 'command' | 'nothing' | 'more' | 'error' {
    const gatherer = this.#gatherer;
    for (;;) {
      const progress = gatherer.advance(args);
      if (progress === 'error') return this.#fail(gatherer.problem);
      if (progress !== 'more') {
        this.#at -= gatherer.surplus;
        assert(this.#at >= 0, 'a gathered command ends in the chunk that completed it');
        gatherer.startOver();
        return progress;
      }
      if (this.#at === this.#end) {
        this.#chunk = EMPTY;
        this.#at = 0;
        this.#end = 0;
        return 'more';
      }
      const taken = gatherer.take(this.#chunk, this.#at, this.#end);
      if (taken === 0) return this.#fail(LIMIT_REACHED);
      this.#at += taken;
    }
  }

  /** Blank lines are common between commands typed by hand, and cheaper to skip here than to gather. */
  #skipBlankLines(): void {
    const chunk = this.#chunk;
    const end = this.#end;
    let at = this.#at;
    while (at < end) {
      if (chunk[at] === LF) at++;
      else if (chunk[at] === CR && at + 1 < end && chunk[at + 1] === LF) at += 2;
      else break;
    }
    this.#at = at;
  }

  /** Appends to a chunk with unread bytes, in memory that the parser then owns. */
  #append(more: Buffer): void {
    const unread = this.#end - this.#at;
    const needed = unread + more.length;
    if (needed > Math.min(this.#limits.maxBufferBytes, MAX_POSITION)) {
      this.#fail(LIMIT_REACHED);
      return;
    }
    if (!this.#chunkIsOwn || this.#end + more.length > this.#chunk.length) {
      // A long pipeline is read ahead all the time, and must not leave a trail of large buffers.
      const canReuse = this.#chunkIsOwn && needed * 1.5 <= this.#chunk.length;
      const grown = canReuse
        ? this.#chunk
        : Buffer.allocUnsafeSlow(this.#chunkIsOwn ? needed * 2 : needed);
      this.#chunk.copy(grown, 0, this.#at, this.#end);
      this.#chunk = grown;
      this.#chunkIsOwn = true;
      this.#at = 0;
      this.#end = unread;
    }
    more.copy(this.#chunk, this.#end);
    this.#end += more.length;
  }

  #fail(problem: string): 'error' {
    this.#error = `ERR Protocol error: ${problem}`;
    this.#gatherer.startOver();
    this.#chunk = EMPTY;
    this.#at = 0;
    this.#end = 0;
    return 'error';
  }
}

/**
 * Parses one complete command in strict form from `buffer[start, end)` into views. Returns its end,
 * or -1 if there is none; `args` is then undefined.
 */
export function parseCommand(buffer: Buffer, start: number, end: number, args: Args): number {
  if (end - start < MIN_COMMAND_BYTES || buffer[start] !== STAR) return -1;
  let count = (buffer[start + 1] as number) - ZERO;
  if (count < 1 || count > 9) return -1;
  let at = start + 2;
  while (buffer[at] !== CR) {
    const digit = (buffer[at] as number) - ZERO;
    if (digit < 0 || digit > 9) return -1;
    count = count * 10 + digit;
    at++;
    // Also stops at the end: the bytes left cannot hold this many arguments.
    if (count * MIN_ARGUMENT_BYTES > end - at) return -1;
  }
  if (buffer[at + 1] !== LF) return -1;
  at += 2;
  args.reserve(count);
  const bounds = args.bounds;
  const last = count * 2;
  for (let i = 0; i < last; i += 2) {
    if (at + MIN_ARGUMENT_BYTES > end || buffer[at] !== DOLLAR) return -1;
    let size = (buffer[at + 1] as number) - ZERO;
    if (size < 0 || size > 9) return -1;
    at += 2;
    let byte = buffer[at] as number;
    if (byte !== CR) {
      if (size === 0) return -1;
      do {
        if (byte < ZERO || byte > ZERO + 9) return -1;
        size = size * 10 + byte - ZERO;
        at++;
        if (size > end - at) return -1;
        byte = buffer[at] as number;
      } while (byte !== CR);
    }
    if (buffer[at + 1] !== LF) return -1;
    at += 2;
    bounds[i] = at;
    at += size;
    bounds[i + 1] = at;
    if (at + 2 > end || buffer[at] !== CR || buffer[at + 1] !== LF) return -1;
    at += 2;
  }
  args.buffer = buffer;
  args.count = count;
  args.rawStart = start;
  args.rawEnd = at;
  return at;
}
