/** An append-only file with keys of missing types. `sim/follow/skipping.test.ts` has a live source. */
import t from 'tap';
import { aof, type Command, imported } from './fixture.ts';
import { file } from './handmade.ts';

const BASE = file('REDIS0014', 28, 'array', 1, 0, 0, 0, 'x', 0, 'plain', 'old');
const replayed = (...commands: Command[]) =>
  imported(Buffer.concat([BASE, aof(...commands)]), { skipsUnsupported: true });

t.test(
  'a skipped key is named wherever it goes, and the rest of a transaction is kept',
  async (t) => {
    const { data, warnings } = replayed(
      ['COPY', 'array', 'copy'],
      ['MULTI'],
      ['VADD', 'vectors', 'VALUES', '1', '1', 'e'],
      ['SET', 'new', 'v'],
      ['EXEC'],
      ['RENAME', 'vectors', 'renamed'],
      ['SET', 'array', 'a string now'],
    );
    t.same(data.call('KEYS', '*').sort(), ['array', 'new', 'plain']);
    t.same(
      warnings.map((text) => /key "(\w+)": left out/.exec(text)?.[1]),
      ['array', 'copy', 'vectors', 'renamed'],
    );
  },
);

t.test('a command whose result would be wrong without a skipped key is refused', async (t) => {
  for (const command of [
    ['RENAME', 'array', 'plain'],
    ['COPY', 'array', 'plain', 'REPLACE'],
    ['SET', 'array', 'v', 'XX'],
    ['SET', 'array', 'v', 'KEEPTTL'],
  ])
    t.throws(() => replayed(command), { message: /skipped key "array".*BGREWRITEAOF/ });
});
