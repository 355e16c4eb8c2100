import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Dictionary } from '../../../src/search/tables/dictionary.ts';
import { SEED } from '../../support/seed.ts';

t.test('a dictionary keeps its order while it grows and shrinks', async (t) => {
  const random = new Prng(2, SEED);
  const dictionary = new Dictionary({ bytes: 0 });
  const model = new Set<string>();
  for (const share of [0.1, 0.95, 1]) {
    for (let i = 0; i < 20_000; i++) {
      const text = `${random.below(1e5)}\xff`.repeat(random.chance(0.001) ? 3000 : 1);
      dictionary.intern(text);
      model.add(text);
    }
    for (const text of model)
      if (random.chance(share) && model.delete(text)) dictionary.remove(dictionary.find(text));
    deepStrictEqual(
      Array.from(dictionary.withPrefix(''), (id) => dictionary.text(id)),
      [...model].sort(),
    );
    t.equal(
      dictionary.withPrefix('12').length,
      [...model].filter((text) => text.startsWith('12')).length,
    );
  }
});
