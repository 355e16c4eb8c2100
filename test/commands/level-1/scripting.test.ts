import t from 'tap';
import { sha1 } from '../../../src/base/sha1.ts';
import { Runner } from '../scripting/runner.ts';

t.test('scripts are evicted by age, and by use once the level has risen', async (t) => {
  const runner = new Runner(1);
  const run = (n: number): unknown => runner.call('EVAL', `return ${n}`, '0');
  const first = [0, 1, 2, 3].map((n) => sha1(`return ${n}`));
  for (let n = 0; n < 500; n++) run(n);
  run(0);
  run(500);
  t.strictSame(runner.call('SCRIPT', 'EXISTS', ...first), [0, 1, 1, 1]);
  runner.keyspace.level = 2;
  run(1);
  run(501);
  t.strictSame(runner.call('SCRIPT', 'EXISTS', ...first), [0, 1, 0, 1]);
});
