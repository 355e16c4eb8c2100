import { demand } from '../keyspace/rdb/malformed.ts';
import { MAX_STRING_BYTES } from '../keyspace/string/value.ts';
import { Args } from '../resp/args.ts';
import type { Window } from './window.ts';

const STAR = 42;
const DOLLAR = 36;
const HASH = 35;
const CR = 13;
const LF = 10;
const ZERO = 48;
const MAX_DIGITS = 10;
const MAX_ANNOTATION_BYTES = 4096;

/** Whether an append-only file may begin, or go on, with this byte. */
export function beginsCommand(byte: number | undefined): boolean {
  return byte === STAR || byte === HASH;
}

/** Reads the commands of an append-only file. Throws `Malformed` or `Truncated`. */
export class AofReader {
  /** The command, valid until the next one is read. */
  readonly args: Args = new Args();
  /** Where it begins in the file. */
  offset: number;
  /** The last `#TS:` annotation before it, in seconds since the epoch; null: there was none. */
  time: number | null = null;
  previousTime: number | null = null;
  firstTime: number | null = null;
  readonly #window: Window;

  constructor(window: Window) {
    this.#window = window;
    this.offset = window.offset;
  }

  /** False at the end. */
  next(): boolean {
    const window = this.#window;
    for (;;) {
      window.mark = window.at;
      this.offset = window.offset;
      if (!window.has(1)) return false;
      const first = window.byte();
      if (first === STAR) break;
      demand(first === HASH, 'something other than a command');
      for (let left = MAX_ANNOTATION_BYTES; window.byte() !== LF; left--) {
        demand(left > 0, 'an annotation without an end');
      }
      const stamp = /^#TS:(\d{1,15})\r?\n$/.exec(window.buffer.latin1Slice(window.mark, window.at));
      if (stamp !== null) [this.previousTime, this.time] = [this.time, Number(stamp[1])];
      this.firstTime ??= this.time;
    }
    this.#command();
    return true;
  }

  #command(): void {
    const window = this.#window;
    const { args } = this;
    args.relax();
    const count = this.#number();
    demand(count > 0, 'a command without a name');
    // The window may move meanwhile, so bounds count from its mark at first.
    for (let i = 0; i < count; i++) {
      demand(window.byte() === DOLLAR, 'an argument without its length');
      const length = this.#number();
      demand(length <= MAX_STRING_BYTES, 'an argument of more than 512 MB');
      const start = window.take(length) - window.mark;
      demand(window.byte() === CR && window.byte() === LF, 'an argument of another length');
      args.reserve(i + 1);
      args.bounds[2 * i] = start;
      args.bounds[2 * i + 1] = start + length;
    }
    for (let i = 0; i < 2 * count; i++) args.bounds[i] = (args.bounds[i] as number) + window.mark;
    args.buffer = window.buffer;
    args.count = count;
  }

  #number(): number {
    const window = this.#window;
    let number = 0;
    let digits = 0;
    for (let byte = window.byte(); byte !== CR; byte = window.byte()) {
      demand(byte >= ZERO && byte <= ZERO + 9 && ++digits <= MAX_DIGITS, 'a length that is none');
      number = number * 10 + byte - ZERO;
    }
    demand(digits > 0 && window.byte() === LF, 'a length that is none');
    return number;
  }
}
