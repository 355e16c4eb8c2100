import t from 'tap';
import { logarithm } from '../../../src/keyspace/bloom/logarithm.ts';

t.test('logarithms are the nearest doubles', async (t) => {
  // Computed with 60 decimal digits.
  const known = [
    [0.25, -1.3862943611198906],
    [0.01, -4.605170185988091],
    [0.005, -5.298317366548036],
    [0.0025, -5.991464547107982],
    [0.175, -1.742969305058623],
    [0.18, -1.7147984280919266],
    [1e-9, -20.72326583694641],
    [1e-300, -690.7755278982137],
    [5e-324, -744.4400719213812],
  ];
  for (const [x, expected] of known) t.equal(logarithm(x), expected, `${x}`);
});
