/** Turns stock Lua 5.1 for 32 bits into the Lua of Redis. Every byte here is part of level 2. */
import { LUA_LIGHT_USERDATA, LUA_TABLE } from '../lua.ts';
import { instrument } from './instrument.ts';
import {
  C,
  CELL,
  callHook,
  FIELD,
  getCell,
  HEAP_END,
  type Hook,
  READ_ONLY_BIT,
  STRINGS,
  setCell,
  spend,
} from './layout.ts';
import { WasmModule } from './module.ts';

/** Each level of a pattern takes this much of C's 4 MB of stack, which bounds V8's stack too. */
const MATCH_FRAME_BYTES = 1024;
const MIN_STACK_POINTER: number = 1024 * 1024;
/** C looks at so many bytes of a string before a call of JavaScript pays off. */
const SHORT_BYTES = 32;
const LONG_BYTES = 256;
const LARGE_BLOCK_BYTES: number = 1024 * 1024;
/** Room for the allocator's own marks at the end of the heap. */
const HEAP_TAIL_BYTES = 64;
/** For a call from JavaScript. */
const ENTRY_FUEL = 100;
/** The index of `(i32, i32) -> nothing`. */
const PROTECTED_TYPE = 3;

/** The binary that level 2 runs. */
export function patchedProgram(program: Uint8Array): Uint8Array {
  const module = new WasmModule(program);
  protectTables(module);
  widenIntegers(module);
  followRedis(module);
  guardMemory(module);
  growInPlace(module);
  speedUp(module);
  speedUpLongStrings(module);
  instrument(module);
  unwindByReturning(module);
  return module.encode();
}

/** All writes to tables pass `luaH_set` or `luaH_setnum`, raw or not. */
function protectTables(module: WasmModule): void {
  const check = (table: string): string => `
    ${table} i32.load8_u ${FIELD.marked} i32.const ${READ_ONLY_BIT} i32.and
    if void local.get 0 i32.const ${STRINGS.readOnly.at} i32.const 0 call ${C.luaG_runerror} end`;
  module.prepend(C.luaH_set, check('local.get 1'));
  module.prepend(C.luaH_setnum, check('local.get 1'));
  const set = `call ${C.lua_setmetatable}`;
  const first = `local.get 0 i32.const 1 call ${C.lua_topointer}`;
  module.replace(C.luaB_setmetatable, set, `${check(first)} ${set}`);
}

/** How the compiler has converted a double to a 32-bit integer. */
function castToInt(local: number): string {
  return `local.tee ${local} f64.abs f64.const ${2 ** 31} f64.lt
    if void local.get ${local} i32.trunc_f64_s br 1 end i32.const ${-(2 ** 31)}`;
}

/** `long` and `ptrdiff_t` get 64 bits. What does not fit is converted as on x86. */
function widenIntegers(module: WasmModule): void {
  const toLong = module.define(
    'f64 -> i64',
    `local.get 0 f64.abs f64.const ${2 ** 63} f64.lt
    if i64 local.get 0 i64.trunc_f64_s else i64.const ${-(2n ** 63n)} end`,
  );
  // Most callers go on to cast it to `int`.
  module.replace(C.lua_tointeger, castToInt(3), `call ${toLong} i32.wrap_i64`);
  widenPositions(module, toLong);
  widenFormat(module, toLong);
  module.replace(
    C.luaB_tonumber,
    `local.get 2 local.get 3 i32.const 12 i32.add local.get 1 call ${C.strtoul} local.set 4`,
    `local.get 3 local.get 2 local.get 1 i32.const ${CELL.number}
    ${callHook('parseUnsigned')} i32.store 12`,
  );
  const result = `i32.const 0 f64.load ${CELL.number}`;
  module.replace(C.luaB_tonumber, 'local.get 4 f64.convert_i32_u', result);
}

/** No string has 2^30 bytes, so all positions beyond that mean the same. */
function widenPositions(module: WasmModule, toLong: number): void {
  const required = module.define(
    'i32 i32 -> i32',
    `local.get 0 local.get 1 call ${C.luaL_checknumber} call ${toLong} f64.convert_i64_s
    f64.const ${2 ** 30} f64.min f64.const ${-(2 ** 30)} f64.max i32.trunc_f64_s`,
  );
  const optional = module.define(
    'i32 i32 i32 -> i32',
    `local.get 0 local.get 1 call ${C.lua_type} i32.const 0 i32.gt_s
    if i32 local.get 0 local.get 1 call ${required} else local.get 2 end`,
  );
  module.replace(C.str_sub, `call ${C.luaL_checkinteger}`, `call ${required}`);
  module.replace(C.str_sub, `call ${C.luaL_optinteger}`, `call ${optional}`);
  module.replace(C.str_find_aux, `call ${C.luaL_optinteger}`, `call ${optional}`);
  module.replace(C.str_byte, `call ${C.luaL_optinteger}`, `call ${optional}`, 2);
}

/** `string.format` passes `%jd` and 64 bits to `sprintf`, in place of `%ld` and 32. */
function widenFormat(module: WasmModule, toLong: number): void {
  const toUnsignedLong = module.define(
    'f64 -> i64',
    `local.get 0 f64.const ${2 ** 63} f64.ge
    if i64 local.get 0 f64.const ${2 ** 63} f64.sub call ${toLong} i64.const ${-(2n ** 63n)} i64.xor
    else local.get 0 call ${toLong} end`,
  );
  const argument = `local.get 0 local.get 4 call ${C.luaL_checknumber}`;
  const [long, widest] = Buffer.from('lj');
  module.replace(C.str_format, `i32.const ${long}`, `i32.const ${widest}`, 2);
  module.replace(
    C.str_format,
    `block i32 ${argument} ${castToInt(12)} end i32.store 32`,
    `${argument} call ${toLong} i64.store 32`,
  );
  module.replace(
    C.str_format,
    `block i32 ${argument} local.tee 12 f64.const ${2 ** 32} f64.lt local.get 12 f64.const 0 f64.ge
    i32.and if void local.get 12 i32.trunc_f64_u br 1 end i32.const 0 end i32.store 48`,
    `${argument} call ${toUnsignedLong} i64.store 48`,
  );
}

function followRedis(module: WasmModule): void {
  // Hash all bytes of a string and not 32 of them. This also decides the order of `pairs`.
  module.replace(C.luaS_newlstr, 'local.get 2 i32.const 5 i32.shr_u', 'i32.const 0');
  // `cjson.null` prints as glibc prints a null pointer.
  module.prepend(
    C.luaB_tostring,
    `local.get 0 i32.const 1 call ${C.lua_type} i32.const ${LUA_LIGHT_USERDATA} i32.eq
    if void local.get 0 i32.const ${STRINGS.null.at} call ${C.lua_pushstring} i32.const 1 return end`,
  );
  // The exponent of infinity and NaN is 0, and not what an earlier script has left on C's stack.
  module.prepend(C.frexp, 'local.get 1 i32.const 0 i32.store 0');
  // `pcall` returns the text of an error reply, not its table.
  module.wrap(
    C.luaB_pcall,
    (pcall) => `local.get 0 call ${pcall}
    local.get 0 i32.const 1 call ${C.lua_toboolean} br_if 0
    local.get 0 i32.const 2 call ${C.lua_type} i32.const ${LUA_TABLE} i32.ne br_if 0 drop
    local.get 0 i32.const 2 i32.const ${STRINGS.err.at} call ${C.lua_getfield}
    local.get 0 i32.const 3 call ${C.lua_isstring}
    if i32 local.get 0 i32.const 2 call ${C.lua_replace} i32.const 2 else i32.const 3 end`,
  );
}

/** Closes the ways by which a script could corrupt Lua's memory, or end the process. */
function guardMemory(module: WasmModule): void {
  // Bytecode is parsed as source, and so refused.
  module.replace(C.f_parser, 'local.get 2 i32.const 27 i32.eq', 'i32.const 0');
  // The name of a chunk stays on the stack while the reader of `load` can collect garbage.
  module.wrap(
    C.luaY_parser,
    (parse) => `local.get 0 local.get 3 call ${C.lua_pushstring}
    local.get 0 local.get 1 local.get 2 local.get 3 call ${parse}
    local.get 0 i32.const -2 call ${C.lua_settop}`,
  );
  // The count of `unpack` can overflow.
  module.prepend(C.lua_checkstack, 'i32.const 0 local.get 1 i32.const 0 i32.lt_s br_if 0 drop');
  const nested = module.define(
    'i32 i32 i32 -> i32',
    `global.get 0 i32.const ${MIN_STACK_POINTER} i32.lt_u
    if void
      local.get 0 i32.load 8 i32.const ${STRINGS.tooComplex.at} i32.const 0 call ${C.luaL_error} drop
    end
    global.get 0 i32.const ${MATCH_FRAME_BYTES} i32.sub global.set 0
    local.get 0 local.get 1 local.get 2 call ${C.match}
    global.get 0 i32.const ${MATCH_FRAME_BYTES} i32.add global.set 0`,
  );
  module.replace(C.match, `call ${C.match}`, `call ${nested}`, 8);
  module.prepend(C.panic, `i32.const 0 i32.const 0 i32.const 0 ${callHook('panic')} return`);
}

/** A large array at the end of the heap grows with the heap, and leaves no hole of its own size. */
function growInPlace(module: WasmModule): void {
  // Each block is preceded by its size. The one after the array is usually the free rest of the heap.
  const next = (block: string): string =>
    `${block} ${block} i32.const 4 i32.sub i32.load 0 i32.add`;
  const beyondHeap = (address: string): string =>
    `${address} i32.const ${HEAP_TAIL_BYTES} i32.add ${getCell(HEAP_END)} i32.sub`;
  const missing = beyondHeap('local.get 0 local.get 1 i32.add');
  module.prepend(
    C.realloc,
    `block void
      local.get 1 i32.const ${LARGE_BLOCK_BYTES} i32.lt_s local.get 0 i32.eqz i32.or br_if 0
      ${beyondHeap(next(next('local.get 0')))} i32.const 0 i32.lt_s br_if 0
      ${missing} i32.const ${HEAP_TAIL_BYTES} i32.lt_s br_if 0
      ${missing} call ${C.sbrk_region} drop
    end`,
  );
}

/** Where this build is so much slower than native code that its steps would not suffice. */
function speedUp(module: WasmModule): void {
  module.replace(C.memcpy, `call ${C.memcpy_js}`, `${spend('local.get 2')} memory.copy`);
  // C's `strtod` computes with emulated 128-bit floats.
  module.prepend(
    C.luaO_str2d,
    `i32.const 1 local.get 0 local.get 1 i32.const 0 ${callHook('parseNumber')} br_if 0 drop`,
  );
  // V8 cannot optimize a running function. The test for debug hooks, which are not used, makes room.
  module.replace(
    C.luaV_execute,
    `local.get 0 i32.load8_u ${FIELD.hookmask} local.tee 2 i32.const 12 i32.and i32.eqz br_if 0`,
    `${getCell(CELL.reenter)} i32.eqz br_if 0 ${setCell(CELL.reenter, 'i32.const 0')}
    local.get 0 local.get 5 i32.store ${FIELD.savedpc}
    local.get 0 local.get 1 call ${C.luaV_execute} return`,
  );
}

/** C goes through the beginning of a long string, and a hook through the rest. */
function speedUpLongStrings(module: WasmModule): void {
  const inTwoParts = (hook: Hook, first: number) => (original: number) =>
    `
    local.get 0 local.get 1 local.get 2 local.get 2 i32.const ${LONG_BYTES} i32.gt_u
    if void
      local.get 0 local.get 1 i32.const ${first} call ${original} local.tee 3 local.get 3 br_if 1
      local.get 0 local.get 1 local.get 2 ${callHook(hook)} return
    end
    call ${original}`;
  // Other callers of `memchr` pass lengths that reach beyond the memory.
  const find = module.define(
    'i32 i32 i32 -> i32',
    inTwoParts('findByte', LONG_BYTES)(C.memchr),
    'i32',
  );
  module.replace(C.str_find_aux, `call ${C.memchr}`, `call ${find}`);
  module.wrap(C.memcmp, inTwoParts('compareBytes', SHORT_BYTES), 'i32');
  // The order of two Lua strings, by their bytes and then by their lengths.
  const order = module.define(
    'i32 i32 i32 i32 -> i32',
    `local.get 0 i32.const 16 i32.add local.get 2 i32.const 16 i32.add
    local.get 1 local.get 3 local.get 1 local.get 3 i32.lt_u select call ${C.memcmp}
    local.tee 0 local.get 1 local.get 3 i32.sub local.get 0 select`,
  );
  const string = (value: number): string =>
    `local.get ${value} i32.load 0 local.get ${value} i32.load 0 i32.load 12`;
  // `<` and `<=` skip their own loops.
  const less = 'local.get 1 i32.load 0 local.tee 3 i32.const 16 i32.add';
  module.replace(
    C.luaV_lessthan,
    less,
    `${string(1)} ${string(2)} call ${order} local.set 2 br 0 ${less}`,
  );
  const atMost = 'local.get 2 i32.load 0 local.tee 2 i32.const 16 i32.add local.tee 3';
  module.replace(
    C.luaV_execute,
    atMost,
    `${string(2)} ${string(5)} call ${order} local.set 5 br 0 ${atMost}`,
  );
}

/** `longjmp` sets a flag that instrumented code obeys. It only throws where it reaches JavaScript. */
function unwindByReturning(module: WasmModule): void {
  module.replace(C.longjmp, `call ${C.throw_longjmp}`, setCell(CELL.unwinding, 'i32.const 1'));
  const invoke = module.define(
    'i32 i32 i32 ->',
    `global.get 0
    local.get 1 local.get 2 local.get 0 call_indirect ${PROTECTED_TYPE} 0
    global.set 0 ${setCell(CELL.unwinding, 'i32.const 0')}`,
  );
  const args = 'local.get 1 local.get 0 local.get 2';
  module.replace(C.luaD_rawrunprotected, `${args} call ${C.invoke_vii}`, `${args} call ${invoke}`);
  for (const [name, { kind, index }] of module.exports) {
    // The caller of `lua_error` returns at once anyway.
    if (!/^luaL?_/.test(name) || index === C.lua_error) continue;
    const { signature } = module.function(index);
    const entry = module.define(
      signature,
      `${setCell(CELL.fuel, `${getCell(CELL.fuel)} i32.const ${ENTRY_FUEL} i32.sub`)}
      ${signature.params.map((_, i) => `local.get ${i}`).join(' ')} call ${index}
      ${getCell(CELL.unwinding)} if void call ${C.throw_longjmp} end`,
    );
    module.exports.set(name, { kind, index: entry });
  }
}
