import {
  CACHE_TAGS,
  CARD_BITS,
  CARD_MARKS,
  CELL,
  FIELD,
  FIRST_UNCACHED,
  FUEL_PER_STEP,
  HAS_CACHE_TAGS,
  HOOKS,
  type Hook,
  READ_ONLY_BIT,
  STRINGS,
  VALUE_BYTES,
} from './binary/layout.ts';
import { compareBytes, findByte } from './long-strings.ts';
import { LUA_NONE, LUA_NUMBER, LUA_STRING, Lua } from './lua.ts';
import { parseNumber, parseUnsigned } from './numerals.ts';
import { PRICES } from './prices.ts';
import { callbackIndex } from './wasm.ts';

/** Fuel between two charges. */
const PORTION: number = 100_000 * FUEL_PER_STEP;
/** The interpreter is entered anew after so many steps, and whenever they have doubled. */
const FIRST_REENTRY = 10_000_000;
/** Lower indexes do not name a place on the stack. */
const LOWEST_INDEX = -9999;
const ACCESS_FUEL = 48;
/** What the binary charges for `lua_tolstring` of a string at a positive index. */
const TO_STRING_FUEL = 119;
const TEXT_STEPS = 120;

/** Lua has raised an error outside any protected call. Only a lack of memory does that. */
export class LuaPanic extends Error {
  override readonly name = 'LuaPanic';
}

/** The patched binary of Lua, and the count of the steps that it and its libraries take. */
export class MeteredLua extends Lua {
  #charge: (steps: number) => void = () => {};
  #steps = 0;
  #nextReentry: number = FIRST_REENTRY;

  constructor(program: Uint8Array) {
    super(program, PRICES, ({ memory }) => {
      new Int32Array(memory.buffer)[CELL.fuel >> 2] = PORTION;
    });
    this.work = (steps) => this.#spend(steps);
    for (const { at, text } of Object.values(STRINGS)) this.memory.latin1Write(text, at);
    const hooks: Record<Hook, (a: number, b: number, c: number) => number> = {
      refuel: () => {
        this.settle();
        return 0;
      },
      panic: () => {
        throw new LuaPanic();
      },
      parseUnsigned: (start, base, result) => parseUnsigned(this, start, base, result),
      findByte: (start, byte, length) => findByte(this, start, byte, length),
      compareBytes: (one, other, length) => compareBytes(this, one, other, length),
      parseNumber: (start, result) => (parseNumber(this, start, result) ? 1 : 0),
    };
    for (const hook of HOOKS) callbackIndex(this.exports, hooks[hook]);
  }

  /** Counts from 0, for a function that may throw to end the script. */
  meter(charge: (steps: number) => void): void {
    this.#charge = charge;
    this.#steps = 0;
    this.#nextReentry = FIRST_REENTRY;
    this.words[CELL.fuel >> 2] = PORTION;
    this.words[CELL.reenter >> 2] = 0;
    if (this.words[HAS_CACHE_TAGS >> 2] === 0) return;
    this.words.fill(0, CACHE_TAGS.at >> 2, (HAS_CACHE_TAGS >> 2) + 1);
  }

  override writes(start: number, bytes: number): void {
    const { memory } = this;
    const last = (start + bytes) >> CARD_BITS;
    for (let card = start >> CARD_BITS; card <= last; card++) memory[CARD_MARKS + card] = 1;
  }

  /** Sets a 32-bit field of one of Lua's structures. */
  setWord(at: number, value: number): void {
    this.words[at >> 2] = value;
    this.memory[CARD_MARKS + (at >> CARD_BITS)] = 1;
  }

  /** Charges what has been spent so far, and `more`. Returns all steps since {@link meter}. */
  settle(more = 0): number {
    const { words } = this;
    const steps = Math.ceil((PORTION - (words[CELL.fuel >> 2] as number)) / FUEL_PER_STEP + more);
    words[CELL.fuel >> 2] = PORTION;
    this.#steps += steps;
    if (this.#steps > this.#nextReentry) {
      this.#nextReentry = 2 * this.#steps;
      words[CELL.reenter >> 2] = 1;
    }
    this.#charge(steps);
    return this.#steps;
  }

  override surcharge(steps: number): void {
    this.#spend(steps);
  }

  #spend(steps: number): void {
    const { words } = this;
    const left = (words[CELL.fuel >> 2] as number) - steps * FUEL_PER_STEP;
    if (left < 0) this.settle(steps);
    else words[CELL.fuel >> 2] = left;
  }

  /** Makes the table at `index` refuse all changes, or accept them again. */
  setReadOnly(index: number, isReadOnly: boolean): void {
    const at = this.exports.lua_topointer(this.state, index) + FIELD.marked;
    const others = (this.memory[at] as number) & ~READ_ONLY_BIT;
    this.writes(at, 1);
    this.memory[at] = isReadOnly ? others | READ_ONLY_BIT : others;
  }

  /** The address of a value on the stack, or 0. Reading it there is quicker than calling C. */
  #slot(index: number): number {
    const { words, state } = this;
    words[CELL.fuel >> 2] = (words[CELL.fuel >> 2] as number) - ACCESS_FUEL;
    const top = words[(state + FIELD.top) >> 2] as number;
    if (index < 0) return top + index * VALUE_BYTES;
    const slot = (words[(state + FIELD.base) >> 2] as number) + (index - 1) * VALUE_BYTES;
    return slot < top ? slot : 0;
  }

  #field(offset: number): number {
    return this.words[(this.state + offset) >> 2] as number;
  }

  override get top(): number {
    return (this.#field(FIELD.top) - this.#field(FIELD.base)) / VALUE_BYTES;
  }

  override pop(count = 1): void {
    this.setWord(this.state + FIELD.top, this.#field(FIELD.top) - count * VALUE_BYTES);
  }

  override type(index: number): number {
    if (index < LOWEST_INDEX) return super.type(index);
    const slot = this.#slot(index);
    return slot === 0 ? LUA_NONE : (this.words[(slot + FIELD.type) >> 2] as number);
  }

  override number(index: number): number {
    const slot = index < LOWEST_INDEX ? 0 : this.#slot(index);
    const isNumber = slot !== 0 && this.words[(slot + FIELD.type) >> 2] === LUA_NUMBER;
    return isNumber ? (this.doubles[slot >> 3] as number) : super.number(index);
  }

  /** Leaves it to C if that would convert, refuel or pass the simulated cache. */
  override textStart(index: number): number {
    const { words, state } = this;
    const slot = (words[(state + FIELD.base) >> 2] as number) + (index - 1) * VALUE_BYTES;
    if (index > 0 && slot < (words[(state + FIELD.top) >> 2] as number)) {
      const string = words[slot >> 2] as number;
      const fuel = (words[CELL.fuel >> 2] as number) - TO_STRING_FUEL;
      const isString = words[(slot + FIELD.type) >> 2] === LUA_STRING;
      if (isString && fuel >= 0 && Math.max(state, string) <= FIRST_UNCACHED) {
        words[CELL.fuel >> 2] = fuel;
        this.setWord(this.lengthAt, words[(string + FIELD.length) >> 2] as number);
        return string + FIELD.chars;
      }
    }
    return super.textStart(index);
  }

  override text(index: number): string | null {
    const text = super.text(index);
    this.#spend(TEXT_STEPS + (text?.length ?? 0));
    return text;
  }

  override push(value: string | number | boolean | null): void {
    if (typeof value === 'string') {
      this.#spend(TEXT_STEPS);
      this.pushText(value);
    } else if (typeof value === 'number') this.#pushNumber(value);
    else super.push(value);
  }

  override pushCopy(start: number, length: number): void {
    this.#spend(TEXT_STEPS);
    super.pushCopy(start, length);
  }

  #pushNumber(value: number): void {
    const top = this.#field(FIELD.top);
    this.writes(top, VALUE_BYTES);
    this.doubles[top >> 3] = value;
    this.words[(top + FIELD.type) >> 2] = LUA_NUMBER;
    this.setWord(this.state + FIELD.top, top + VALUE_BYTES);
  }
}
