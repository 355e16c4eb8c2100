import t from 'tap';
import { sha1 } from '../../src/base/sha1.ts';
import { Level1Machine } from '../../src/lua/level-1/machine.ts';
import { MeteredMachine } from '../../src/lua/metered-machine.ts';
import { NO_HOST } from '../../src/lua/redis-library.ts';
import { Scripts } from '../../src/lua/scripts.ts';
import { readLuaFile, sharedScripts } from '../../src/world/lua-scripts.ts';

/** Calls each function that JavaScript provides: a wrong place in C's table would show. */
const CALL_ALL = `local all = { tostring({}), redis.sha1hex(''), cjson.encode(1) }
  for _, library in ipairs({ redis, bit, cjson, cmsgpack, struct, math, string, table }) do
    for name, f in next, library do
      all[#all + 1] = name .. tostring(f) .. tostring((select(2, pcall(f, '2'))))
    end
  end
  return table.concat(all)`;

t.test('each level has one machine', async (t) => {
  t.equal(sharedScripts(1), sharedScripts(1));
  t.not(sharedScripts(1), sharedScripts(2));
});

t.test(
  'a machine from the start image answers and charges like one that ran the prelude',
  async (t) => {
    const run = (scripts: Scripts, source: string): unknown => {
      const charges: number[] = [];
      const host = { ...NO_HOST, work: (steps: number) => void charges.push(steps) };
      return [scripts.run({ source, name: 'f', keys: [], args: [] }, host), charges.join()];
    };
    const machines = [
      new Level1Machine(readLuaFile('stock.wasm')),
      new MeteredMachine(readLuaFile('metered.wasm'), sha1),
    ];
    for (const [i, machine] of machines.entries()) {
      const expected = run(new Scripts(machine), CALL_ALL);
      t.match(expected, [/^table: .*da39a3ee/]);
      run(sharedScripts(5), CALL_ALL);
      t.strictSame(run(sharedScripts(i + 1), CALL_ALL), expected);
    }
  },
);

t.test(
  "scripts and libraries see their level's version of Redis, also from the cache",
  async (t) => {
    const library = `local loaded = redis.REDIS_VERSION
    redis.register_function('f', function() return loaded .. ' ' .. server.REDIS_VERSION_NUM end)`;
    const call = { source: library, name: 'f', keys: [], args: [], isFunction: true };
    const script = { source: 'return redis.REDIS_VERSION', name: 's', keys: [], args: [] };
    for (const level of [5, 5, 5, 4, 4, 4, 5, 2]) {
      const [text, number] = level < 5 ? ['7.4.2', 0x070402] : ['8.8.0', 0x080800];
      t.equal(String(sharedScripts(level).run(call, NO_HOST)), `${text} ${number}`);
      t.equal(String(sharedScripts(level).run(script, NO_HOST)), text);
    }
  },
);

t.test('another binary than the pinned one is refused', async (t) => {
  t.throws(() => readLuaFile('metered.wasm', '#lua/stock.wasm'), {
    code: 'LUA_PROGRAM_MISMATCH',
    message: /liblua5.1.wasm has SHA-256 cba969/,
  });
});

t.test('a missing binary is named, with the remedy', async (t) => {
  t.throws(() => readLuaFile('metered.wasm', '#lua/none.wasm'), {
    message: /cannot be read: .*dist.lua.none.wasm.*Reinstall balsa/,
  });
});
