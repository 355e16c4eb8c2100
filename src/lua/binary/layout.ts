/** Facts about one build of `liblua5.1.wasm`, and what the patched build shares with JavaScript. */

/**
 * Level 1 runs the stock binary, and later levels what `patches.ts` makes of it. A file that places
 * objects or counts steps differently needs a new feature level.
 */
export const FILE_SHA256 = {
  'stock.image': '2db35c387ce647e402b431401c5a374bbb5eba015ad1f19288efa69352eff61c',
  'stock.wasm': 'cba969b97e8a319eba8996b5df488aed5cdd22a56f2de53b42598e474014e610',
  'metered.image': '456ebf5f7524ede449c6395b22862288416d122a41c44b5100a9946f5af7eb74',
  'metered-5.image': '36aaed0ce7d6af46d631468ddda9ff99c4438b0130872f913509b0533fe412a5',
  'metered.wasm': 'ec4cccc5f6da45f9170586588431b20f5a0abc2500d0a8d24248d3e1b2503727',
} as const;
export type LuaFile = keyof typeof FILE_SHA256;

/** Function indexes by their names in C. The binary has no symbols; `wasm2wat` shows the code. */
export const C = {
  invoke_vii: 1,
  memcpy_js: 3,
  throw_longjmp: 22,
  lua_checkstack: 28,
  lua_settop: 33,
  lua_replace: 36,
  lua_type: 38,
  lua_isstring: 42,
  lua_tointeger: 48,
  lua_toboolean: 49,
  lua_tolstring: 50,
  lua_topointer: 55,
  lua_pushstring: 60,
  lua_getfield: 68,
  lua_rawget: 69,
  lua_rawgeti: 70,
  lua_getmetatable: 72,
  lua_setmetatable: 78,
  lua_error: 89,
  lua_next: 90,
  luaL_error: 98,
  luaL_checknumber: 109,
  luaL_checkinteger: 111,
  luaL_optinteger: 112,
  panic: 133,
  luaB_pcall: 152,
  luaB_setmetatable: 159,
  luaB_tonumber: 160,
  luaB_tostring: 161,
  luaG_runerror: 228,
  luaD_rawrunprotected: 232,
  luaD_precall: 236,
  f_parser: 243,
  sweeplist: 252,
  propagatemark: 256,
  math_fmod: 312,
  luaO_str2d: 347,
  luaY_parser: 363,
  luaS_resize: 388,
  luaS_newlstr: 389,
  str_byte: 391,
  str_find_aux: 396,
  str_format: 397,
  match: 402,
  str_sub: 409,
  newkey: 414,
  luaH_get: 415,
  luaH_set: 418,
  luaH_setnum: 419,
  luaV_gettable: 442,
  luaV_settable: 443,
  luaV_lessthan: 444,
  luaV_execute: 449,
  memcpy: 460,
  frexp: 482,
  memchr: 490,
  memcmp: 491,
  strtoul: 517,
  printf_core: 523,
  fmt_fp: 529,
  sbrk_region: 534,
  attempt_allocate: 536,
  free: 538,
  realloc: 539,
  longjmp: 548,
} as const;

/** Offsets of fields in Lua's structures. */
export const FIELD = {
  /** `lua_State`. */
  top: 8,
  base: 12,
  global: 16,
  savedpc: 24,
  hookmask: 56,
  /** `global_State`. */
  gcThreshold: 64,
  totalBytes: 68,
  /** `TValue`. */
  type: 8,
  /** `TString`. */
  length: 12,
  chars: 16,
  /** Every collectable object. */
  marked: 5,
} as const;
export const VALUE_BYTES = 16;
/** The one bit of `marked` that the collector neither reads nor changes. */
export const READ_ONLY_BIT = 0x80;

/** Where C keeps the end of its heap. */
export const HEAP_END = 26_556;

/** Addresses below 1024, which the C program leaves unused. */
export const CELL = {
  /** What may be spent until the next call of the hook `refuel`. */
  fuel: 64,
  /** Not 0 while functions return to the innermost protected call. */
  unwinding: 68,
  /** Not 0 if the interpreter is to call itself, which lets V8 switch to optimized code. */
  reenter: 72,
  /** A double that a hook returns. */
  number: 80,
} as const;
/** One byte for each line of the simulated cache, at the far end of C's stack, which is never reached. */
export const CACHE_TAGS = { at: 65_536, count: 8192 } as const;
/** Not 0 if any of them has been set. */
export const HAS_CACHE_TAGS: number = CACHE_TAGS.at + CACHE_TAGS.count;
/** Also there: one byte for each card of 2^CARD_BITS bytes of memory, not 0 if it has been written. */
export const CARD_MARKS = 131_072;
export const CARD_BITS = 9;
/** Lower addresses count as cached: C's stack, and the first 2 MB of the heap. */
export const FIRST_UNCACHED: number = 6 * 1024 * 1024;
/** Fuel is counted in simple instructions. So many take about a nanosecond. */
export const FUEL_PER_STEP = 4;

/** C strings for the patches. */
export const STRINGS = {
  err: { at: 128, text: 'err' },
  readOnly: { at: 192, text: 'Attempt to modify a readonly table' },
  tooComplex: { at: 256, text: 'pattern too complex' },
  null: { at: 320, text: 'userdata: (nil)' },
} as const;

/** JavaScript functions of three integers, in the order in which they follow C's in the table. */
export const HOOKS = [
  'refuel',
  'panic',
  'parseUnsigned',
  'parseNumber',
  'findByte',
  'compareBytes',
] as const;
export type Hook = (typeof HOOKS)[number];
const TABLE_SIZE = 177;
/** The index of `(i32, i32, i32) -> i32`. */
const HOOK_TYPE = 1;

/** Instructions that call a hook with three arguments. */
export function callHook(hook: Hook): string {
  return `i32.const ${TABLE_SIZE + HOOKS.indexOf(hook)} call_indirect ${HOOK_TYPE} 0`;
}

/** Instructions that push a cell. */
export function getCell(cell: number): string {
  return `i32.const 0 i32.load ${cell}`;
}

/** Instructions that set a cell to what `value` pushes. */
export function setCell(cell: number, value: string): string {
  return `i32.const 0 ${value} i32.store ${cell}`;
}

/** Instructions that take what `amount` pushes from the fuel. */
export function spend(amount: string): string {
  return `${setCell(CELL.fuel, `${getCell(CELL.fuel)} ${amount} i32.sub`)}
    ${getCell(CELL.fuel)} i32.const 0 i32.lt_s
    if void i32.const 0 i32.const 0 i32.const 0 ${callHook('refuel')} drop end`;
}
