import t from 'tap';
import { chaos } from './chaos.ts';
import { LEASES } from './leases.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);

t.test(`seeds ${FIRST} to ${FIRST + ROUNDS - 1}: linearizable with leases`, async (t) => {
  let acknowledged = 0;
  for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
    const result = chaos(seed, 12, LEASES);
    acknowledged += result.acknowledged;
    for (const problem of result.problems.slice(0, 3)) t.fail(`seed ${seed}: ${problem}`);
  }
  t.ok(acknowledged > ROUNDS * 100, `${acknowledged} operations were acknowledged`);
});
