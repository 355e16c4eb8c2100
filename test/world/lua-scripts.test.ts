import t from 'tap';
import { readLuaProgram, sharedScripts } from '../../src/world/lua-scripts.ts';

t.test('each level has one machine', async (t) => {
  t.equal(sharedScripts(1), sharedScripts(1));
  t.not(sharedScripts(1), sharedScripts(2));
});

t.test('another binary than the pinned one is refused', async (t) => {
  t.throws(() => readLuaProgram('package.json'), { code: 'LUA_PROGRAM_MISMATCH' });
});
