import type { LuaExports } from '../wasm.ts';

/** Where Lua 5.1 keeps things, compiled for pointers of 32 bits: `global_State *l_G` of `lua_State`. */
const GLOBAL = 16;
/** `stringtable strt` stands first there: its buckets, the number of strings, and that of buckets. */
const BUCKETS = 0;
const USED = 4;
const SIZE = 8;
/** Of a string: the next one in its bucket, its hash, its length, and its first char. */
const NEXT = 0;
const HASH = 8;
const LENGTH = 12;
const TEXT = 16;

/** To find that a string is another one: besides, and for each of its chars. */
const STEPS_PER_STRING = 10;
const STEPS_PER_CHAR = 0.3;
/** Strings that come before the table is looked through again; and as a part of all. */
const FEW = 1000;
const PART = 4;

/**
 * Lua has each text once, and finds it by a hash of about 32 of its chars. Long texts that differ only
 * elsewhere share a hash, and each new one is compared with all of them. This tells what that costs.
 */
export class StringTable {
  readonly #x: LuaExports;
  readonly #global: number;
  /** Number of strings when the table was last looked through. */
  #looked = 0;
  #before = 0;
  /** Steps to find that a new string is new, if it is like those that are there. */
  #expected = 0;

  constructor(exports: LuaExports, state: number) {
    this.#x = exports;
    this.#global = this.#words()[(state + GLOBAL) >> 2] as number;
  }

  #words(): Int32Array {
    return new Int32Array(this.#x.memory.buffer);
  }

  begin(): void {
    this.#before = this.#count(this.#words());
    this.#looked = this.#before;
    this.#expected = 0;
  }

  #count(words: Int32Array): number {
    return words[(this.#global + USED) >> 2] as number;
  }

  /** Steps that were taken for the strings that have come since the last call. */
  steps(): number {
    const words = this.#words();
    const count = this.#count(words);
    if (count > this.#looked + this.#looked / PART + FEW) this.#look(words, count);
    const added = Math.max(0, count - this.#before);
    this.#before = count;
    return added * this.#expected;
  }

  #look(words: Int32Array, count: number): void {
    this.#looked = count;
    const buckets = words[(this.#global + BUCKETS) >> 2] as number;
    const size = words[(this.#global + SIZE) >> 2] as number;
    const chars = new Uint8Array(words.buffer);
    let strings = 0;
    let steps = 0;
    for (let i = 0; i < size; i++) {
      const first = words[(buckets >> 2) + i] as number;
      let alike = 0;
      for (let at = first; at !== 0; at = words[(at + NEXT) >> 2] as number) {
        if (words[(at + HASH) >> 2] === words[(first + HASH) >> 2]) alike++;
      }
      strings += alike;
      if (alike < 2) continue;
      const second = words[(first + NEXT) >> 2] as number;
      const length = words[(first + LENGTH) >> 2] as number;
      const same = commonChars(chars, first + TEXT, second + TEXT, length);
      steps += alike * alike * (STEPS_PER_STRING + same * STEPS_PER_CHAR);
    }
    this.#expected = Math.ceil(steps / Math.max(1, strings));
  }
}

function commonChars(chars: Uint8Array, one: number, other: number, most: number): number {
  let same = 0;
  while (same < most && chars[one + same] === chars[other + same]) same++;
  return same;
}
