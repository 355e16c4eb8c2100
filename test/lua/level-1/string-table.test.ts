import t from 'tap';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';

/** Steps that a script pays for `count` strings made by this expression. */
function price(text: string, count: number): number {
  const source = `local t = {} for i = 1, ${count} do t[i] = ${text} end return #t`;
  let steps = 0;
  const host = {
    call: () => null,
    allows: () => null,
    work: (more: number) => {
      steps += more;
    },
    log: () => {},
  };
  const reply = sharedScripts(1).run({ source, name: 'test', keys: [], args: [] }, host);
  t.equal(reply, count);
  return steps;
}

t.test('long strings that share a hash are paid for, and others are not', async (t) => {
  const alike = "string.rep('z', 1000) .. i";
  const different = "i .. string.rep('z', 20)";
  t.ok(price(alike, 16_000) > 8 * price(alike, 4000), 'the price grows faster than the number');
  t.ok(price(different, 16_000) < 6 * price(different, 4000));
});
