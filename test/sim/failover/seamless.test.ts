import t from 'tap';
import { seamless } from './seamless.ts';

/** SEED= first seed, ROUNDS= number of seeds. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 3);

t.test(`seeds ${FIRST} to ${FIRST + ROUNDS - 1}: a failover is only a slow reply`, async (t) => {
  const total = { replies: 0, resent: 0, recovered: 0, snapshots: 0, heard: 0 };
  for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
    const result = seamless(seed);
    for (const name of Object.keys(total)) total[name] += result[name];
    if (result.problems.length > 0)
      t.fail(`seed ${seed}: ${result.problems.slice(0, 3).join('\n')}`);
  }
  t.ok(total.replies > ROUNDS * 500 && total.heard > 0, JSON.stringify(total));
  if (ROUNDS >= 6)
    t.ok(total.resent > 0 && total.recovered > 0, 'commands were in doubt, both ways');
});
