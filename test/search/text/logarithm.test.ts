import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { binaryExponent, exponential, logarithm } from '../../../src/search/text/logarithm.ts';

t.test('they are within two last digits of those of V8', async (t) => {
  const random = new Prng(1, 1);
  const error = (ours, theirs) => Math.abs(ours - theirs) / Math.abs(theirs) / Number.EPSILON;
  let worst = 0;
  for (let i = 0; i < 20_000; i++) {
    const power = (random.float() - 0.5) * (i % 2 ? 1400 : 2);
    const x = Math.exp(power);
    worst = Math.max(worst, error(exponential(power), x), error(logarithm(x), Math.log(x)));
  }
  t.ok(worst <= 2, `${worst}`);
});

t.test('the edges are exact', async (t) => {
  t.same([1, 0, -1, Infinity].map(logarithm), [0, -Infinity, Number.NaN, Infinity]);
  t.same([0, -800, 800, Number.NaN].map(exponential), [1, 0, Infinity, Number.NaN]);
  t.same([1, 7.9, 8, 0.3, Number.MIN_VALUE].map(binaryExponent), [0, 2, 3, -2, -1074]);
});
