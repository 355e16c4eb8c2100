import { formatSignificant, POWERS_OF_TEN } from '../resp/significant.ts';
import { ESCAPES, escapeLength, STAYS, unescaped } from './json-escapes.ts';
import {
  DECODE_DEPTH,
  DECODE_INVALID,
  ENCODE_DEPTH,
  ENCODE_INVALID,
  type JsonModule,
  MARK_ARRAYS,
  MAX_INT,
  PRECISION,
  readSettings,
  SPARSE_AS_OBJECT,
  SPARSE_RATIO,
  SPARSE_SAFE,
  settingFunctions,
  TYPE_NAMES,
  textArgument,
} from './json-settings.ts';
import {
  LUA_BOOLEAN,
  LUA_LIGHT_USERDATA,
  LUA_NIL,
  LUA_NUMBER,
  LUA_STRING,
  LUA_TABLE,
  type Lua,
  type LuaFunction,
} from './lua.ts';

/** So many levels fit on the stack without asking for room. */
const SHALLOW = 5;
/** For numbers other than short integers. */
const FORMAT_STEPS = 1500;
const PARSE_STEPS = 200;

/** Enough for most texts, so that they need no memory of their own. */
const FIRST_OUTPUT: Uint8Array = new Uint8Array(65_536);
/** Lua could not hold a longer text, as it needs it twice for a moment. */
const MAX_OUTPUT_BYTES: number = 128 * 1024 * 1024;

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

const PUNCTUATION = '\0,:{}[]';
const TOKENS: readonly string[] =
  'T_END T_COMMA T_COLON T_OBJ_BEGIN T_OBJ_END T_ARR_BEGIN T_ARR_END'.split(' ');

const DECIMAL = '(\\d+\\.?\\d*|(?<=[+-])\\.\\d+)(e[+-]?\\d+)?';
const HEXADECIMAL = '0x(?=\\.?[\\da-f])[\\da-f]*\\.?[\\da-f]*(p[+-]?\\d+)?';
/** What C reads as a number, and what of it is allowed without `decode_invalid_numbers`. */
const NUMBER = new RegExp(`[+-]?(${HEXADECIMAL}|${DECIMAL}|inf(inity)?|nan(\\(\\w*\\))?)`, 'iy');
const STRICT_NUMBER = new RegExp(`-?(?!0[\\dx])${DECIMAL}`, 'iy');

/** JSON for Lua, as Redis has it: lua-cjson 2.1. */
export function jsonFunctions(
  module: JsonModule,
  create: LuaFunction,
): Record<string, LuaFunction> {
  return {
    encode: (lua) => new Encoder(lua, module).run(),
    decode: (lua) => new Decoder(lua, module).run(),
    new: create,
    ...settingFunctions(module),
  };
}

/** Writes the value on top of the stack as JSON. No recursion: nesting may be deeper than C's stack. */
class Encoder {
  readonly #lua: Lua;
  readonly #module: JsonModule;
  readonly #settings: readonly number[];
  /** Lua's memory; it does not grow while this reads it, except when a table is opened. */
  #memory: Buffer;
  #output = FIRST_OUTPUT;
  #size = 0;
  /** The innermost open table: its number of items, 0 if it is an object, and how many are begun. */
  #items = 0;
  #begun = 0;
  readonly #outer: number[] = [];

  constructor(lua: Lua, module: JsonModule) {
    if (lua.top !== 1) lua.badArgument(1, 'expected 1 argument');
    this.#lua = lua;
    this.#module = module;
    this.#settings = readSettings(lua, module);
    this.#memory = lua.memory;
  }

  run(): number {
    const lua = this.#lua;
    do {
      lua.work(lua.prices.jsonValue);
      const type = lua.type(-1);
      if (type === LUA_TABLE) {
        this.#open();
        continue;
      }
      if (type === LUA_STRING) this.#text(-1);
      else if (type === LUA_NUMBER) this.#number(lua.number(-1));
      else if (type === LUA_BOOLEAN) this.#ascii(lua.boolean(-1) ? 'true' : 'false');
      else if (type === LUA_NIL || type === LUA_LIGHT_USERDATA) this.#ascii('null');
      else lua.fail(`Cannot serialise ${TYPE_NAMES[type]}: type not supported`);
      lua.pop();
    } while (this.#next());
    lua.pushBytes(this.#output.subarray(0, this.#size));
    return 1;
  }

  #open(): void {
    const lua = this.#lua;
    const depth = this.#outer.length / 2 + 1;
    if (depth > (this.#settings[ENCODE_DEPTH] as number) || (depth > SHALLOW && !lua.hasRoom(3))) {
      lua.fail(`Cannot serialise, excessive nesting (${depth})`);
    }
    const isMarked = this.#module.isMarkedArray?.() === true;
    this.#memory = lua.memory;
    if (isMarked && lua.length(-1) === 0) {
      this.#ascii('[]');
      lua.pop();
      return;
    }
    this.#outer.push(this.#items, this.#begun);
    this.#items = isMarked ? lua.length(-1) : this.#countItems();
    this.#begun = 0;
    this.#byte(this.#items > 0 ? OPEN_ARRAY : OPEN_OBJECT);
    // The key before the first one.
    if (this.#items === 0) lua.push(null);
  }

  /** The greatest key if all are positive integers, or 0: then the table becomes an object. */
  #countItems(): number {
    const lua = this.#lua;
    let greatest = 0;
    let count = 0;
    lua.push(null);
    while (lua.next(-2)) {
      const key = lua.type(-2) === LUA_NUMBER ? lua.number(-2) : 0;
      if (key < 1 || Math.floor(key) !== key) {
        lua.pop(2);
        return 0;
      }
      // Redis keeps it in a C int, which greater keys make negative.
      if (key > greatest) greatest = key > MAX_INT ? -MAX_INT - 1 : key;
      count++;
      lua.work(lua.prices.jsonValue);
      lua.pop();
    }
    const ratio = this.#settings[SPARSE_RATIO] as number;
    const isSparse = ratio > 0 && greatest > Math.imul(count, ratio);
    if (isSparse && greatest > (this.#settings[SPARSE_SAFE] as number)) {
      if (this.#settings[SPARSE_AS_OBJECT] === 1) return 0;
      lua.fail('Cannot serialise table: excessively sparse array');
    }
    return Math.max(greatest, 0);
  }

  /** Closes tables that have no more values, and pushes the next value of the others, if any. */
  #next(): boolean {
    const lua = this.#lua;
    while (this.#outer.length > 0) {
      const isArray = this.#items > 0;
      if (isArray ? this.#begun < this.#items : lua.next(-2)) {
        if (this.#begun++ > 0) this.#byte(COMMA);
        if (isArray) lua.getIndex(-1, this.#begun);
        else this.#key();
        return true;
      }
      this.#byte(isArray ? CLOSE_ARRAY : CLOSE_OBJECT);
      lua.pop();
      this.#begun = this.#outer.pop() as number;
      this.#items = this.#outer.pop() as number;
    }
    return false;
  }

  #key(): void {
    const lua = this.#lua;
    const type = lua.type(-2);
    if (type === LUA_STRING) this.#text(-2);
    else if (type === LUA_NUMBER) {
      this.#byte(QUOTE);
      this.#number(lua.number(-2));
      this.#byte(QUOTE);
    } else {
      lua.fail(`Cannot serialise ${TYPE_NAMES[type]}: table key must be a number or string`);
    }
    this.#byte(COLON);
  }

  #number(value: number): void {
    const limit = POWERS_OF_TEN[this.#settings[PRECISION] as number] as number;
    if (!Number.isInteger(value) || Math.abs(value) >= limit) this.#lua.surcharge(FORMAT_STEPS);
    const invalid = this.#settings[ENCODE_INVALID];
    if (Number.isFinite(value)) this.#ascii(formatSignificant(value, this.#settings[PRECISION]));
    else if (invalid === 0) this.#lua.fail('Cannot serialise number: must not be NaN or Inf');
    else if (invalid === 2) this.#ascii('null');
    else this.#ascii(Number.isNaN(value) ? 'nan' : value > 0 ? 'inf' : '-inf');
  }

  #text(index: number): void {
    const start = this.#lua.textStart(index);
    const end = start + this.#lua.length(index);
    this.#lua.work((end - start) * this.#lua.prices.jsonByte);
    this.#byte(QUOTE);
    this.#makeRoom(end - start);
    const memory = this.#memory;
    for (let i = start; i < end; i++) {
      const byte = memory[i] as number;
      if (STAYS[byte] === 1) this.#output[this.#size++] = byte;
      else {
        this.#lua.work(this.#lua.prices.jsonEscapeWritten);
        this.#ascii(ESCAPES[byte] as string);
        this.#makeRoom(end - i);
      }
    }
    this.#byte(QUOTE);
  }

  #byte(byte: number): void {
    this.#makeRoom(1);
    this.#output[this.#size++] = byte;
  }

  #ascii(text: string): void {
    this.#makeRoom(text.length);
    for (let i = 0; i < text.length; i++) this.#output[this.#size++] = text.charCodeAt(i);
  }

  #makeRoom(bytes: number): void {
    if (this.#size + bytes > this.#output.length) this.#grow(this.#size + bytes);
  }

  #grow(needed: number): void {
    if (needed > MAX_OUTPUT_BYTES) this.#lua.fail('not enough memory');
    const larger = new Uint8Array(needed * 2);
    larger.set(this.#output.subarray(0, this.#size));
    this.#output = larger;
  }
}

/** Pushes the value that a JSON text means. No recursion here either. */
class Decoder {
  readonly #lua: Lua;
  readonly #module: JsonModule;
  readonly #text: string;
  readonly #settings: readonly number[];
  #at = 0;
  /** Items that the innermost open array has so far, or -1 for an object. */
  #items = 0;
  readonly #outer: number[] = [];

  constructor(lua: Lua, module: JsonModule) {
    if (lua.top !== 1) lua.badArgument(1, 'expected 1 argument');
    lua.work(lua.length(1) * lua.prices.jsonByte);
    this.#lua = lua;
    this.#module = module;
    this.#settings = readSettings(lua, module);
    this.#text = textArgument(lua);
  }

  run(): number {
    if (this.#text.length > 1 && this.#text.slice(0, 2).includes('\0')) {
      this.#lua.fail('JSON parser does not support UTF-16 or UTF-32');
    }
    do {
      while (!this.#value());
    } while (this.#store());
    if (this.#skipSpace() !== '\0') this.#unexpected('the end');
    return 1;
  }

  /** The next char that is no space, or a zero byte at the end. */
  #skipSpace(): string {
    for (;;) {
      const char = this.#text.charAt(this.#at) || '\0';
      if (char !== ' ' && char !== '\n' && char !== '\t' && char !== '\r') return char;
      this.#at++;
    }
  }

  /** Pushes a value. False if it is a table whose first value comes next. */
  #value(): boolean {
    const lua = this.#lua;
    const char = this.#skipSpace();
    lua.work(lua.prices.jsonValue);
    if (char !== '{' && char !== '[') {
      this.#scalar(char, 'value');
      return true;
    }
    this.#at++;
    const depth = this.#outer.length + 1;
    if (depth > (this.#settings[DECODE_DEPTH] as number) || (depth > SHALLOW && !lua.hasRoom(2))) {
      lua.fail(`Found too many nested data structures (${depth}) at character ${this.#at}`);
    }
    lua.newTable();
    if (char === '[' && this.#settings[MARK_ARRAYS] === 1) this.#module.markArray?.();
    if (this.#skipSpace() === (char === '[' ? ']' : '}')) {
      this.#at++;
      return true;
    }
    this.#outer.push(this.#items);
    this.#items = char === '[' ? 0 : -1;
    if (char === '{') this.#key();
    return false;
  }

  /** Puts the value into its table, and that too if it ends here. False if there is none. */
  #store(): boolean {
    while (this.#outer.length > 0) {
      const isArray = this.#items >= 0;
      if (isArray) this.#lua.setIndex(-2, ++this.#items);
      else this.#lua.set(-3);
      const char = this.#skipSpace();
      if (char !== ',' && char !== (isArray ? ']' : '}')) {
        this.#unexpected(`comma or ${isArray ? 'array' : 'object'} end`);
      }
      this.#at++;
      if (char === ',') {
        if (!isArray) this.#key();
        return true;
      }
      this.#items = this.#outer.pop() as number;
    }
    return false;
  }

  #key(): void {
    if (this.#skipSpace() !== '"') this.#unexpected('object key string');
    this.#lua.push(this.#string('object key string'));
    if (this.#skipSpace() !== ':') this.#unexpected('colon');
    this.#at++;
  }

  #unexpected(expected: string): never {
    this.#fail(expected, this.#at, this.#scalar(this.#skipSpace(), expected));
  }

  #fail(expected: string, at: number, found: string): never {
    this.#lua.fail(`Expected ${expected} but found ${found} at character ${at + 1}`);
  }

  /** Pushes what is no table, and returns what Redis calls it. */
  #scalar(char: string, expected: string): string {
    const lua = this.#lua;
    const text = this.#text;
    const at = this.#at;
    if (char === '"') {
      lua.push(this.#string(expected));
      return 'T_STRING';
    }
    if (char === 'n' && text.startsWith('null', at)) {
      this.#at += 4;
      lua.pushNull();
      return 'T_NULL';
    }
    const isTrue = char === 't' && text.startsWith('true', at);
    if (isTrue || (char === 'f' && text.startsWith('false', at))) {
      this.#at += isTrue ? 4 : 5;
      lua.push(isTrue);
      return 'T_BOOLEAN';
    }
    lua.push(this.#number(char, expected));
    return 'T_NUMBER';
  }

  #number(char: string, expected: string): number {
    const text = this.#text;
    const start = this.#at;
    // Most numbers are integers, which need no pattern.
    let end = start;
    let integer = 0;
    let code = text.charCodeAt(end);
    for (; code >= 48 && code <= 57; code = text.charCodeAt(++end))
      integer = integer * 10 + code - 48;
    const isWhole = integer > 0 && char !== '0' && (code === 44 || code === 93 || code === 125);
    this.#at = end;
    if (isWhole && end - start <= 15) return integer;
    this.#lua.surcharge(PARSE_STEPS);
    const isStrict = this.#settings[DECODE_INVALID] === 0;
    const pattern = isStrict ? STRICT_NUMBER : NUMBER;
    pattern.lastIndex = start;
    if (!pattern.test(text)) {
      const isNumber = (isStrict ? /[-\d]/ : /[-+\d]/).test(char);
      const token = TOKENS[PUNCTUATION.indexOf(char)];
      this.#fail(expected, start, token ?? `invalid ${isNumber ? 'number' : 'token'}`);
    }
    this.#at = pattern.lastIndex;
    const found = text.slice(start, this.#at);
    const value = Number(found);
    if (!Number.isNaN(value)) return value;
    // Lua reads what JavaScript does not.
    this.#lua.push(found);
    const rare = this.#lua.number(-1);
    this.#lua.pop();
    return rare;
  }

  #string(expected: string): string {
    const text = this.#text;
    const from = this.#at + 1;
    let isPlain = true;
    for (let at = from; ; at++) {
      const code = text.charCodeAt(at);
      if (code === 34) {
        this.#at = at + 1;
        return isPlain ? text.slice(from, at) : unescaped(text, from, at);
      }
      if (code === 0 || at >= text.length) this.#fail(expected, at, 'unexpected end of string');
      if (code !== 92) continue;
      isPlain = false;
      const { prices } = this.#lua;
      const isUnicode = text.charAt(at + 1) === 'u';
      this.#lua.work(isUnicode ? prices.jsonUnicodeRead : prices.jsonEscapeRead);
      const length = escapeLength(text, at);
      if (length === 0)
        this.#fail(expected, at, `invalid ${isUnicode ? 'unicode ' : ''}escape code`);
      at += length - 1;
    }
  }
}
