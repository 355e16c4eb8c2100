import t from 'tap';
import { chaos } from './chaos.ts';
import { FULL } from './full-disks.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 3);

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: linearizable through full disks, crashes and partitions`,
  async (t) => {
    let acknowledged = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      const result = chaos(seed, 12, {
        faults: [...FULL, ...FULL],
        expects: (error) => error.includes('MISCONF '),
      });
      acknowledged += result.acknowledged;
      if (result.problems.length > 0) {
        t.fail(`seed ${seed}: ${result.problems.slice(0, 3).join('\n')}`);
      }
    }
    t.ok(acknowledged > ROUNDS * 60, `${acknowledged} operations were acknowledged`);
  },
);
