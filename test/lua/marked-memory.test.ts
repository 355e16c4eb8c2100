import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { sha1 } from '../../src/base/sha1.ts';
import { CARD_BITS, CARD_MARKS, HEAP_END } from '../../src/lua/binary/layout.ts';
import { MeteredMachine } from '../../src/lua/metered-machine.ts';
import { NO_HOST, type ScriptHost } from '../../src/lua/redis-library.ts';
import { Scripts } from '../../src/lua/scripts.ts';
import { readLuaFile } from '../../src/world/lua-scripts.ts';
import { casesOf } from '../conformance/script-library-calls.ts';
import { CASES } from '../conformance/script-library-cases.ts';
import { SEED } from '../support/seed.ts';

const machine = new MeteredMachine(readLuaFile('metered.wasm'), sha1);
const scripts = new Scripts(machine);
const { lua } = machine;

/** Each writes to memory in another way: from C, from JavaScript, in bulk, or while it is ended. */
const BODIES: readonly string[] = [
  'return 1',
  'for i = 1, 300 do kept[i] = i .. kept[i] end kept.n = tonumber("0x1f") + "1.5e3" return kept.n',
  'kept = nil collectgarbage() return #("ab"):rep(9000) + #(("x"):rep(700) .. ("y"):rep(900))',
  'kept = nil collectgarbage() return #redis.call("x", 1.5, 7)',
  'local t = {} for i = 1, 3e4 do t["k" .. i] = {} end return tostring({})',
  'return coroutine.wrap(function() return bit.tobit(5), cmsgpack.unpack("\\146\\1\\2") end)()',
  'local function f(n) return n > 0 and f(n - 1) + bit.band(n, 1) or 0 end return f(3000)',
  'table.sort(kept) error({ err = "ERR " .. cjson.encode(kept) })',
  'while true do kept[#kept + 1] = {} end',
];

/** A library whose function `f` can change what its code has left in memory. */
function libraryOf(body: string): string {
  return `local kept = {} for i = 1, 300 do kept[i] = 'item ' .. i end
    redis.register_function('f', function() ${body} end)`;
}

function run(source: string, isFunction: boolean): string {
  let steps = 0;
  const host: ScriptHost = {
    ...NO_HOST,
    call: () => ['short', 'long'.repeat(2000), Buffer.alloc(3000, 7), 42],
    work(more) {
      steps += more;
      if (steps > 3e7) throw new Error('spent');
    },
  };
  try {
    const script = { source, name: 'f', keys: ['key'], args: ['a'.repeat(5000)], isFunction };
    return JSON.stringify([scripts.run(script, host), steps], (_, value) =>
      typeof value === 'bigint' ? `${value}` : value,
    );
  } catch (error) {
    return `${error} ${steps}`;
  }
}

/** C's static data and heap, as the program finds them. */
function prepared(source: string, isFunction: boolean): Buffer {
  if (isFunction) machine.prepareLibrary(source);
  else machine.prepareScript(source);
  const { memory, exports } = lua;
  return Buffer.concat([
    memory.subarray(0, exports.emscripten_stack_get_end()),
    memory.subarray(exports.emscripten_stack_get_base(), memory.readUInt32LE(HEAP_END)),
  ]);
}

t.test('a cached program finds the same memory, byte for byte, whatever ran before', async (t) => {
  const sources = [...BODIES.map(libraryOf), ...Object.keys(CASES).map(casesOf)];
  const programs = sources.map((source, i) => {
    const isFunction = i < BODIES.length;
    const outcome = run(source, isFunction);
    prepared(source, isFunction);
    lua.writes(0, lua.memory.length - 1);
    return { source, isFunction, outcome, memory: prepared(source, isFunction) };
  });
  const random = new Prng(SEED, 1);
  const drawn = programs.flatMap((one) => [one, programs[random.below(programs.length)] ?? one]);
  for (const { source, isFunction, outcome, memory } of drawn) {
    const title = source.slice(-60);
    t.ok(prepared(source, isFunction).equals(memory), `after another: ${title}`);
    t.equal(run(source, isFunction), outcome, title);
    t.ok(prepared(source, isFunction).equals(memory), `after itself: ${title}`);
  }
});

t.test('a call of a large library leaves little to put back', async (t) => {
  const others = Array.from(
    { length: 2000 },
    (_, i) => `redis.register_function('g${i}', function() return ${i} end)`,
  );
  const source = `${others.join('\n')} ${libraryOf('return 7')}`;
  run(source, true);
  t.match(run(source, true), /^\[7,/);
  const heap = [lua.exports.emscripten_stack_get_base(), lua.memory.readUInt32LE(HEAP_END)];
  const marks = lua.memory.subarray(...heap.map((at) => CARD_MARKS + (at >> CARD_BITS)));
  t.ok(marks.length > 1000 && marks.filter((mark) => mark !== 0).length < 60);
});
