import { intArgument } from './bits.ts';
import type { LuaLibrary } from './library.ts';
import type { Lua } from './lua.ts';
import type { RunningScript } from './redis-library.ts';

/** C's `lrand48`: x = (MULTIPLIER x + INCREMENT) modulo 2^48. */
const MULTIPLIER_HIGH = 0x5de;
const MULTIPLIER_LOW = 0xece66d;
const INCREMENT = 0xb;
const SEED_LOW = 0x330e;
/** Where a new Redis begins. */
export const FIRST_SEED = 0x1234abcd;
const HALF = 2 ** 24;
const MAX_INT = 2 ** 31 - 1;

/** The state of the generator after `math.randomseed`. */
export function stateOf(seed: number): number {
  return (seed >>> 0) * 2 ** 16 + SEED_LOW;
}

function after(state: number): number {
  const high = Math.floor(state / HALF);
  const low = state % HALF;
  const product = low * MULTIPLIER_LOW + INCREMENT;
  const carry = Math.floor(product / HALF);
  const newHigh = (high * MULTIPLIER_LOW + low * MULTIPLIER_HIGH + carry) % HALF;
  return newHigh * HALF + (product % HALF);
}

/** Where the generator is between two calls. */
export interface RandomState {
  get(lua: Lua): number;
  set(lua: Lua, state: number): void;
}

/** In [0, 1), of 31 bits. */
function draw(lua: Lua, kept: RandomState): number {
  const state = after(kept.get(lua));
  kept.set(lua, state);
  return (Math.floor(state / 2 ** 17) % MAX_INT) / MAX_INT;
}

function random(lua: Lua, kept: RandomState): number {
  const { top } = lua;
  // Redis draws before it looks at the arguments.
  const fraction = draw(lua, kept);
  if (top === 0) {
    lua.push(fraction);
    return 1;
  }
  if (top > 2) lua.fail('wrong number of arguments');
  const low = top === 1 ? 1 : intArgument(lua, 1);
  const high = intArgument(lua, top);
  if (low > high) lua.badArgument(top, 'interval is empty');
  // The number of possible results overflows in Redis too.
  lua.push(Math.floor(fraction * ((high - low + 1) | 0)) + low);
  return 1;
}

/** `math.random` and `math.randomseed` with the generator of Redis. */
export function randomFunctions(kept: RandomState): LuaLibrary {
  const randomseed = (lua: Lua): number => {
    kept.set(lua, stateOf(intArgument(lua, 1)));
    return 0;
  };
  return { name: 'math', functions: { random: (lua) => random(lua, kept), randomseed } };
}

/** A script that sets no seed gets one from its host. */
export function randomLibrary(running: RunningScript): LuaLibrary {
  return randomFunctions({
    get: () => running.random ?? stateOf(running.host.seed?.() ?? FIRST_SEED),
    set(_, state) {
      running.random = state;
    },
  });
}
