import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { PrefixTable } from '../../../src/search/contents/prefix-table.ts';
import { SearchIndex } from '../../../src/search/contents/search-index.ts';
import { Harness } from '../../commands/harness.ts';
import { SEED } from '../../support/seed.ts';

t.test('a key finds each index that covers it once, however many prefixes they have', async (t) => {
  const random = new Prng(5, SEED);
  const word = (length: number) => Array.from({ length }, () => 'abc'[random.below(3)]).join('');
  const { keyspace } = new Harness();
  const indexes = [0, 1, 2, 8, 9, 30, 200, 1024].map((count) => {
    const prefixes = Array.from({ length: count }, () => word(1 + (count >> 7) + random.below(5)));
    const definition = ['PREFIX', `${count}`, ...prefixes, 'SCHEMA', 't', 'TAG'];
    return new SearchIndex(keyspace, JSON.stringify(definition));
  });
  const table = new PrefixTable(indexes);
  const keys = Array.from({ length: 500 }, () => word(random.below(16)));
  const places = (found: readonly SearchIndex[]) => found.map((one) => indexes.indexOf(one)).sort();
  const covering = (key: string) =>
    indexes.filter(({ schema }) => schema.prefixes.some((prefix) => key.startsWith(prefix)));
  t.same(
    keys.map((key) => places(table.indexesOf(key))),
    keys.map((key) => places(covering(key))),
  );
  t.ok(indexes.every(({ prefixes }) => prefixes.entries.length <= 8));
});
