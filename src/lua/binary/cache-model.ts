/**
 * Following a pointer into a large heap takes as long as hundreds of instructions. So the loads that
 * first reach an object or a slot pass a simulated direct-mapped cache, and pay for its misses.
 */
import { assemble } from './assembler.ts';
import {
  C,
  CACHE_TAGS,
  FUEL_PER_STEP,
  getCell,
  HAS_CACHE_TAGS,
  HEAP_END,
  setCell,
  spend,
} from './layout.ts';
import type { WasmModule } from './module.ts';

const LINE_BITS = 8;
const TAG_SHIFT: number = LINE_BITS + Math.log2(CACHE_TAGS.count);
/** The larger the heap, the less of it the processor's outer caches hold. */
const MISS_STEPS = 40;
const MISS_STEPS_PER_MEGABYTE = 3;
const MAX_MISS_STEPS = 240;

const MARKED = 'i32.load8_u 5';
const VALUE_TYPE = 'i32.load 8';
const KEY_TYPE = 'i32.load 24';
const ARRAY_SIZE_OR_NEXT_NODE = 'i32.load 28';
const STRING_LENGTH = 'i32.load 12';

const LOADS: Readonly<Record<number, readonly string[]>> = {
  [C.sweeplist]: [MARKED],
  [C.propagatemark]: [MARKED],
  [C.luaS_resize]: ['i32.load 0'],
  [C.luaS_newlstr]: ['i32.load 0', STRING_LENGTH],
  [C.luaH_get]: [KEY_TYPE, ARRAY_SIZE_OR_NEXT_NODE, 'i32.load 16', 'i32.load 8'],
  [C.luaH_setnum]: [KEY_TYPE],
  [C.newkey]: [VALUE_TYPE, ARRAY_SIZE_OR_NEXT_NODE],
  [C.luaV_gettable]: [VALUE_TYPE],
  [C.luaV_settable]: [VALUE_TYPE],
  [C.luaD_precall]: ['i32.load8_u 6'],
  [C.lua_rawget]: [VALUE_TYPE],
  [C.lua_rawgeti]: [VALUE_TYPE, KEY_TYPE],
  [C.lua_next]: [VALUE_TYPE],
  [C.lua_tolstring]: [STRING_LENGTH],
  [C.lua_getmetatable]: ['i32.load 8'],
  [C.luaV_lessthan]: [STRING_LENGTH],
  [C.attempt_allocate]: ['i32.load 0'],
  [C.free]: ['i32.load 4'],
};
/** The encoded instructions above all have this many bytes. */
export const LOAD_BYTES = 3;

/** The loads of a function that pass the cache, each as the number that its bytes form. */
export function modelledLoads(index: number): number[] {
  return (LOADS[index] ?? []).map((load) => Buffer.from(assemble(load)).readUIntBE(0, LOAD_BYTES));
}

/** Adds the function that looks up an address. A miss next to a cached line counts as prefetched. */
export function defineCacheLookup(module: WasmModule): number {
  const slot = (offset: number): string => `local.get 0 i32.const ${LINE_BITS} i32.shr_u
    i32.const ${offset} i32.add i32.const ${CACHE_TAGS.count - 1} i32.and`;
  const tag = `local.get 0 i32.const ${TAG_SHIFT} i32.shr_u`;
  const isCached = (offset: number): string =>
    `${slot(offset)} i32.load8_u ${CACHE_TAGS.at} ${tag} i32.eq`;
  return module.define(
    'i32 ->',
    `${isCached(0)} br_if 0
    ${slot(0)} ${tag} i32.store8 ${CACHE_TAGS.at} ${setCell(HAS_CACHE_TAGS, 'i32.const 1')}
    ${isCached(-1)} ${isCached(1)} i32.or
    if i32 i32.const ${MISS_STEPS} else
      ${getCell(HEAP_END)} i32.const 20 i32.shr_u i32.const ${MISS_STEPS_PER_MEGABYTE} i32.mul
      i32.const ${MISS_STEPS} i32.add local.tee 1
      i32.const ${MAX_MISS_STEPS} local.get 1 i32.const ${MAX_MISS_STEPS} i32.lt_u select
    end
    i32.const ${FUEL_PER_STEP} i32.mul local.set 1 ${spend('local.get 1')}`,
    'i32',
  );
}
