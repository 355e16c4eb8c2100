import t from 'tap';
import { KeyComparison } from '../../../src/admin/migrate/key-comparison.ts';
import type { Side } from '../../../src/admin/migrate/side.ts';
import { Dataset } from '../../redis-files/fixture.ts';

/** Compares the key `k` of two datasets. Each is made by commands with semicolons between them. */
async function compared(
  ...scripts: readonly string[]
): Promise<{ finding: string | null; turns: number }> {
  let turns = 0;
  const [a, b] = scripts.map((script) => {
    const data = new Dataset(script.split('; ').map((line) => line.split(' ')));
    return {
      typeOf: async (key: string) => data.call('TYPE', key),
      ask: async (_key: string, words: readonly string[]) => data.call(...words),
      inTurn(work: () => unknown) {
        turns++;
        return work();
      },
    } as unknown as Side;
  });
  return { finding: await new KeyComparison(a, b, 'k').run(), turns };
}

t.test('documents are compared by value, with exact integers', async (t) => {
  const documents = (...texts: string[]) =>
    compared(...texts.map((text) => `JSON.SET k $ ${text}`));
  t.same(await documents('{"a":1e3,"b":[]}', '{"b":[],"a":1000.0}'), { finding: null, turns: 0 });
  t.match(await documents('[9007199254740992]', '[9007199254740993]'), { finding: 'differ' });
});

t.test(
  'filters are compared by their settings and all their bits, large ones in turn',
  async (t) => {
    const large = 'BF.INSERT k CAPACITY 6 EXPANSION 30000 ITEMS a b c d e f g';
    t.same(await compared(`${large} h`, `${large}; BF.ADD k h`), { finding: null, turns: 1 });
    t.match(await compared(`${large} h`, `${large} i`), { finding: 'bits' });
    t.match(await compared(`${large} h`, large), { finding: 'numbers of items' });
    t.match(await compared('BF.ADD k a', 'BF.INSERT k EXPANSION 3 ITEMS a'), {
      finding: 'settings',
    });
  },
);
