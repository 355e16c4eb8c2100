import t from 'tap';
import { sha1 } from '../../src/base/sha1.ts';
import { CELL, FIRST_UNCACHED } from '../../src/lua/binary/layout.ts';
import { Lua } from '../../src/lua/lua.ts';
import type { MeteredLua } from '../../src/lua/metered-lua.ts';
import { MeteredMachine } from '../../src/lua/metered-machine.ts';
import { readLuaFile } from '../../src/world/lua-scripts.ts';

const machine = new MeteredMachine(readLuaFile('metered.wasm'), sha1, readLuaFile('metered.image'));

/** The results and charges of `act`, with short and long strings and a number on the stack. */
function outcomes(act: (lua: MeteredLua, index: number) => number): string[] {
  const { lua } = machine;
  return [0, FIRST_UNCACHED].flatMap((taken) =>
    [0, 118, 119, 100_000].map((fuel) => {
      machine.prepareScript('return 1');
      lua.allocate(taken);
      for (const value of ['', 'short', 'm'.repeat(100), 'l'.repeat(50_000), 1.5]) lua.push(value);
      const seen: unknown[] = [];
      lua.meter((steps) => seen.push(`charged ${steps}`));
      for (const index of [1, 3, 4, 5, 6, 7, 20, -1]) {
        lua.words[CELL.fuel >> 2] = fuel;
        seen.push(act(lua, index), lua.textLength, lua.words[CELL.fuel >> 2]);
      }
      return seen.join();
    }),
  );
}

t.test('a string that is read without C costs what C charges', async (t) => {
  t.same(
    outcomes((lua, index) => lua.textStart(index)),
    outcomes((lua, index) => Lua.prototype.textStart.call(lua, index)),
  );
});

t.test('a copy within memory has the address and cost of a pushed string', async (t) => {
  const halves = (push: (lua: MeteredLua, start: number, length: number) => void): string[] =>
    outcomes((lua, index) => {
      push(lua, lua.textStart(index), lua.textLength >> 1);
      return lua.textStart(-1);
    });
  t.same(
    halves((lua, start, length) => lua.pushCopy(start, length)),
    halves((lua, start, length) => lua.push(lua.memory.latin1Slice(start, start + length))),
  );
});
