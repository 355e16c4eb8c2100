import type { LuaLibrary } from './library.ts';
import { LUA_NONE, LUA_NUMBER, LUA_STRING, type Lua } from './lua.ts';

/** Names of the LUA_… types, from {@link LUA_NONE} on. */
const TYPE_NAMES: readonly string[] = [
  ...['no value', 'nil', 'boolean', 'userdata', 'number', 'string', 'table', 'function'],
  ...['userdata', 'thread'],
];

/** A string that Lua reads as 0 is this, or no number at all. */
const ZERO = new RegExp(
  '^[ \\t-\\r]*[+-]?(?:' +
    '0x(?:0+(?:\\.0*)?|\\.0+)(?:p[+-]?\\d+)?|' +
    '(?:\\d+(?:\\.\\d*)?|\\.\\d+)(?:e[+-]?\\d+)?' +
    ')[ \\t-\\r]*(?:\\0|$)',
  'i',
);

const TWO_32: number = 2 ** 32;
const TWO_63: number = 2 ** 63;
const TWO_64: number = 2 ** 64;
const MAX_SIZE = 0x7fffffff;
const MAX_INTEGER_BYTES = 32;
const DEFAULT_ALIGNMENT = 8;
const MAX_SLOTS = 8000;
const FLOAT_STEPS = 200;
/** Up to this length a loop is quicker than a call out of JavaScript. */
const SHORT_BYTES = 64;
const FIRST_BYTES = 512;
const MAX_BYTES: number = 256 * 1024 * 1024;
/** Bytes of the options that have always the same. */
const SIZES: Readonly<Record<string, number>> = {
  b: 1,
  B: 1,
  x: 1,
  h: 2,
  H: 2,
  f: 4,
  l: 8,
  L: 8,
  T: 8,
  d: 8,
};
/** Options for integers; capital letters are unsigned. */
const INTEGERS = 'bBhHlLTiI';

function wrongType(lua: Lua, argument: number, wanted: string): never {
  const found = TYPE_NAMES[lua.type(argument) - LUA_NONE] ?? '';
  lua.badArgument(argument, `${wanted} expected, got ${found}`);
}

/** Fails unless the argument is a string, or a number, which then becomes one. */
export function checkText(lua: Lua, argument: number): void {
  if (lua.textStart(argument) === 0) wrongType(lua, argument, 'string');
}

/** Whether it is a number, or a string that reads as one. */
export function isNumber(lua: Lua, index: number): boolean {
  const type = lua.type(index);
  if (type !== LUA_STRING) return type === LUA_NUMBER;
  lua.work(lua.length(index));
  return lua.number(index) !== 0 || ZERO.test(lua.text(index) ?? '');
}

function numberArgument(lua: Lua, argument: number): number {
  if (!isNumber(lua, argument)) wrongType(lua, argument, 'number');
  return lua.number(argument);
}

/** As C turns a number into one of 64 bits: what does not fit becomes the least one. */
export function integerArgument(lua: Lua, argument: number, byDefault?: number): number {
  if (byDefault !== undefined && lua.type(argument) <= 0) return byDefault;
  const value = Math.trunc(numberArgument(lua, argument));
  return value >= -TWO_63 && value < TWO_63 ? value : -TWO_63;
}

/** As C turns a number into an unsigned one of 64 bits; negative ones stand for those above 2^63. */
function toUnsigned(value: number): number {
  if (value >= TWO_64) return 0;
  return value >= -TWO_63 ? Math.trunc(value) : -TWO_63;
}

/** Goes through a format; knows sizes, alignment and the order of bytes. */
class Format {
  readonly #lua: Lua;
  readonly #text: string;
  #at = 0;
  #alignment = 1;
  isBigEndian = false;
  /** The current option, and its size in bytes; 0 if that depends on the value. */
  option = '';
  size = 0;

  constructor(lua: Lua) {
    this.#lua = lua;
    checkText(lua, 1);
    lua.work(lua.length(1));
    this.#text = lua.text(1) ?? '';
  }

  /** Goes to the next option. False at the end, which may be a zero byte. */
  next(): boolean {
    const option = this.#text.charAt(this.#at++);
    if (option === '' || option === '\0') return false;
    this.#lua.work(this.#lua.prices.structOption);
    this.option = option;
    this.size = this.#sizeOf(option);
    return true;
  }

  #sizeOf(option: string): number {
    if (option === 'c') return this.#number(1);
    if (option !== 'i' && option !== 'I') return SIZES[option] ?? 0;
    const size = this.#number(4);
    if (size > MAX_INTEGER_BYTES) {
      this.#lua.fail(`integral size ${size} is larger than limit of ${MAX_INTEGER_BYTES}`);
    }
    return size;
  }

  #number(byDefault: number): number {
    let value = -1;
    for (; ; this.#at++) {
      const digit = this.#text.charCodeAt(this.#at) - 48;
      if (!(digit >= 0 && digit <= 9)) return value === -1 ? byDefault : value;
      value = 10 * Math.max(value, 0) + digit;
      if (value > MAX_SIZE) this.#lua.fail('integral size overflow');
    }
  }

  /** How many bytes to leave out before the current option at this offset. */
  padding(offset: number): number {
    if (this.size === 0 || this.option === 'c') return 0;
    const size = Math.min(this.size, this.#alignment);
    // Not to the next multiple if the size is no power of 2, but so does Redis's library.
    return (size - (offset & (size - 1))) & (size - 1);
  }

  /** An option that stands for no value. */
  control(): void {
    const { option } = this;
    if (option === '>') this.isBigEndian = true;
    else if (option === '<') this.isBigEndian = false;
    else if (option === '!') {
      const alignment = this.#number(DEFAULT_ALIGNMENT);
      if (alignment === 0 || (alignment & (alignment - 1)) !== 0) {
        this.#lua.fail(`alignment ${alignment} is not a power of 2`);
      }
      this.#alignment = alignment;
    } else if (option !== ' ') this.#lua.badArgument(1, `invalid format option '${option}'`);
  }
}

/** Bytes that become one string of Lua. */
export class Output {
  readonly #lua: Lua;
  #buffer: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  #length = 0;

  constructor(lua: Lua) {
    this.#lua = lua;
  }

  /** Where to write. Another one after each call of {@link take}. */
  get buffer(): Buffer {
    return this.#buffer;
  }

  get length(): number {
    return this.#length;
  }

  /** Makes room for more bytes, whatever is in them, and returns where they begin. */
  take(bytes: number): number {
    const start = this.#length;
    const end = start + bytes;
    if (end > this.#buffer.length) {
      if (end > MAX_BYTES) this.#lua.fail('not enough memory');
      const larger = Buffer.allocUnsafe(Math.max(end, 2 * this.#buffer.length));
      this.#buffer.copy(larger, 0, 0, start);
      this.#buffer = larger;
    }
    this.#length = end;
    return start;
  }

  /** Appends the first bytes of a string of the stack. */
  copy(index: number, bytes: number): void {
    this.#lua.work(this.#lua.prices.copiedByte * bytes);
    const to = this.take(bytes);
    const from = this.#lua.textStart(index);
    const { memory } = this.#lua;
    if (bytes > SHORT_BYTES) memory.copy(this.#buffer, to, from, from + bytes);
    else for (let i = 0; i < bytes; i++) this.#buffer[to + i] = memory[from + i] as number;
  }

  push(): void {
    this.#lua.pushBytes(this.#buffer.subarray(0, this.#length));
  }
}

function packInteger(output: Output, value: number, { size, isBigEndian }: Format): void {
  const integer = toUnsigned(value);
  const start = output.take(size);
  for (let i = 0; i < size; i++) {
    // Bytes above the eighth are 0, whatever the sign.
    const half = i < 4 ? integer : i < 8 ? Math.floor(integer / TWO_32) : 0;
    output.buffer[isBigEndian ? start + size - 1 - i : start + i] = half >>> (8 * (i % 4));
  }
}

function packFloat(output: Output, value: number, { size, isBigEndian }: Format): void {
  const start = output.take(size);
  const bytes = output.buffer.subarray(start, start + size);
  // The sign of NaN depends on the processor; this is what 0/0 gives on those of Redis.
  if (Number.isNaN(value)) bytes.fill(0).writeUInt16BE(size === 4 ? 0xffc0 : 0xfff8);
  else if (size === 4) bytes.writeFloatBE(value);
  else bytes.writeDoubleBE(value);
  if (!isBigEndian) bytes.reverse();
}

function pack(lua: Lua): number {
  const format = new Format(lua);
  const output = new Output(lua);
  // So a missing argument is nil.
  lua.push(null);
  let argument = 2;
  while (format.next()) {
    const { option, size } = format;
    const padding = format.padding(output.length) + (option === 'x' ? 1 : 0);
    if (padding > 0) addZeros(output, padding);
    if (INTEGERS.includes(option)) {
      packInteger(output, numberArgument(lua, argument++), format);
    } else if (option === 'f' || option === 'd') {
      lua.surcharge(FLOAT_STEPS);
      packFloat(output, numberArgument(lua, argument++), format);
    } else if (option === 's' || option === 'c') {
      checkText(lua, argument);
      const length = lua.length(argument);
      // Redis names the argument after it, too.
      if (length < size) lua.badArgument(argument + 1, 'string too short');
      output.copy(argument++, size === 0 ? length : size);
      if (option === 's') addZeros(output, 1);
    } else if (option !== 'x') format.control();
  }
  output.push();
  return 1;
}

function addZeros(output: Output, count: number): void {
  const start = output.take(count);
  output.buffer.fill(0, start, start + count);
}

/** Reads any number of bytes, of which the lowest eight count. */
function integerAt(bytes: Buffer, start: number, { option, size, isBigEndian }: Format): number {
  let high = 0;
  let low = 0;
  for (let i = 0; i < size; i++) {
    const byte = bytes[isBigEndian ? start + i : start + size - 1 - i] as number;
    high = (high << 8) | (low >>> 24);
    low = (low << 8) | byte;
  }
  if (option < 'a') return (high >>> 0) * TWO_32 + (low >>> 0);
  // The bit of the sign and all above it; sizes above 8 begin anew, as on Redis's processors.
  const shift = (8 * size - 1) & 63;
  const highMask = shift < 32 ? -1 : -1 << (shift - 32);
  const lowMask = shift < 32 ? -1 << shift : 0;
  if ((high & highMask) !== 0 || (low & lowMask) !== 0) {
    high |= highMask;
    low |= lowMask;
  }
  return high * TWO_32 + (low >>> 0);
}

function floatAt(bytes: Buffer, start: number, { size, isBigEndian }: Format): number {
  let value: number;
  if (size === 4) value = isBigEndian ? bytes.readFloatBE(start) : bytes.readFloatLE(start);
  else value = isBigEndian ? bytes.readDoubleBE(start) : bytes.readDoubleLE(start);
  // One NaN for all, whatever its bits were.
  return Number.isNaN(value) ? Number.NaN : value;
}

function unpack(lua: Lua): number {
  const format = new Format(lua);
  checkText(lua, 2);
  // Counts from 1: one less may not be exact.
  let place = integerArgument(lua, 3, 1);
  if (place === 0) lua.badArgument(3, 'offset must be 1 or greater');
  const before = lua.top;
  while (format.next()) {
    place += format.padding(place - 1);
    checkRange(lua, place, format.size);
    if (lua.top + 2 > MAX_SLOTS) {
      lua.setTop(0);
      lua.fail('stack overflow (too many results)');
    }
    lua.reserve(2);
    place += unpackOption(lua, format, place, lua.top > before);
  }
  lua.push(place);
  return lua.top - before;
}

function checkRange(lua: Lua, place: number, size: number): void {
  if (place < 1 || size < 0 || place - 1 + size > lua.length(2)) {
    lua.badArgument(2, 'data string too short');
  }
}

/** Pushes the value, if the option stands for one. Returns how many bytes it took. */
function unpackOption(lua: Lua, format: Format, place: number, hasResults: boolean): number {
  const { option } = format;
  let { size } = format;
  const start = lua.textStart(2) + place - 1;
  if (INTEGERS.includes(option)) lua.push(integerAt(lua.memory, start, format));
  else if (option === 'f' || option === 'd') lua.push(floatAt(lua.memory, start, format));
  else if (option === 'c') {
    if (size === 0) {
      if (!hasResults || !isNumber(lua, -1)) lua.fail("format 'c0' needs a previous size");
      size = toUnsigned(lua.number(-1));
      lua.pop();
      checkRange(lua, place, size);
    }
    pushText(lua, start, size);
  } else if (option === 's') {
    // Lua has a zero byte behind every string.
    const length = lua.memory.indexOf(0, start) - start;
    lua.work(length);
    if (place + length > lua.length(2)) lua.fail('unfinished string in data');
    pushText(lua, start, length);
    return length + 1;
  } else if (option !== 'x') format.control();
  return size;
}

function pushText(lua: Lua, start: number, length: number): void {
  lua.work(lua.prices.copiedByte * length);
  lua.push(lua.memory.latin1Slice(start, start + length));
}

function size(lua: Lua): number {
  const format = new Format(lua);
  let total = 0;
  while (format.next()) {
    const { option } = format;
    total += format.padding(total) + format.size;
    if (option === 's' || (option === 'c' && format.size === 0)) {
      lua.badArgument(1, `option '${option === 's' ? 's' : 'c0'}' has no fixed size`);
    }
    // Letters and digits without a meaning are let through, as Redis does.
    if (!/[a-z0-9]/i.test(option)) format.control();
  }
  lua.push(total);
  return 1;
}

/** `struct`: numbers and strings as C lays them out, as in Redis 7.0 on 64-bit processors. */
export const structLibrary: LuaLibrary = { name: 'struct', functions: { pack, unpack, size } };
