import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { SequenceMap } from '../../src/base/sequence-map.ts';

for (const first of [0, 2 ** 31 - 5000, 2 ** 32 - 5000, 2 ** 50]) {
  t.test(`it agrees with a Map, from key ${first} on`, async (t) => {
    const random = new Prng(1, 2);
    const [map, model] = [new SequenceMap(), new Map()];
    let high = first;
    const near = () => high + 2 - random.below(random.chance(0.5) ? 8 : 3000);
    for (const oddity of [0, 0.001, 0.1, 0]) {
      let differences = 0;
      for (let i = 0; i < 6000; i++) {
        const key = random.chance(oddity) ? near() + random.below(4000) : high + 1;
        high = Math.max(high, key);
        const value = { i };
        for (const each of [map, model]) each.set(key, value);
        const [deleted, read] = [near(), near()];
        if (map.delete(deleted) !== model.delete(deleted)) differences++;
        if (map.get(read) !== model.get(read) || map.size !== model.size) differences++;
      }
      t.equal(differences, 0);
      t.equal(JSON.stringify([...map.inOrder()]), JSON.stringify([...model]));
    }
  });
}

t.test('an iteration skips what is deleted meanwhile', async (t) => {
  const map = new SequenceMap();
  for (const key of [1, 2, 3]) map.set(key, {});
  const seen = [];
  for (const key of map.inOrder().keys()) {
    seen.push(key);
    map.delete(key + 1);
  }
  t.same(seen, [1, 3]);
});
