import t from 'tap';
import { chaos } from './chaos.ts';
import { MEMBERS } from './members.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: nodes are removed, lost, and join again`,
  async (t) => {
    let acknowledged = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      const result = chaos(seed, 16, MEMBERS);
      acknowledged += result.acknowledged;
      if (result.problems.length > 0) {
        t.fail(`seed ${seed}: ${result.problems.slice(0, 3).join('\n')}`);
      }
    }
    t.ok(acknowledged > ROUNDS * 100, `${acknowledged} operations were acknowledged`);
  },
);
