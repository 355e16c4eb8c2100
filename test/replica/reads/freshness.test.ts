import t from 'tap';
import { Freshness } from '../../../src/replica/reads/freshness.ts';

const at = (monotonic, wall = monotonic) => ({ monotonic, wall });

t.test('twenty probes are due within a bound', async (t) => {
  const freshness = new Freshness();
  t.same(
    [0, 49, 50].map((time) => freshness.probe(at(time), 1000)),
    [1, null, 2],
  );
});

t.test(
  'an answer holds for nine tenths of the bound from its probe, by either clock',
  async (t) => {
    const requiredAt = (now) => {
      const freshness = new Freshness();
      freshness.answered(freshness.probe(at(0), 1000), 7);
      return freshness.requiredIndex(now, 1000);
    };
    t.same([at(900), at(901, 0), at(0, 901)].map(requiredAt), [7, null, null]);
  },
);

t.test('an answer counts only for its own probe', async (t) => {
  const freshness = new Freshness();
  for (const time of [0, 100, 200]) freshness.probe(at(time), 1000);
  freshness.answered(2, 7);
  freshness.answered(1, 5);
  t.equal(freshness.requiredIndex(at(200), 1000), 7);
  freshness.answered(3, 9);
  t.equal(freshness.requiredIndex(at(1001), 1000), 9);
});

t.test('the index for a lost probe is not taken from a later one', async (t) => {
  const freshness = new Freshness();
  for (const time of [0, 100]) freshness.probe(at(time), 1000);
  freshness.answered(3, 7);
  t.equal(freshness.requiredIndex(at(100), 1000), null);
});
