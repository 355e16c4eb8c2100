import t from 'tap';
import { movingChaos } from './moving-chaos.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 3);

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: linearizable while slots move through all faults`,
  async (t) => {
    let acknowledged = 0;
    let moves = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      const result = movingChaos(seed);
      acknowledged += result.acknowledged;
      moves += result.moves;
      if (result.problems.length > 0)
        t.fail(`seed ${seed}: ${result.problems.slice(0, 3).join('\n')}`);
    }
    t.ok(acknowledged > ROUNDS * 60, `${acknowledged} operations were acknowledged`);
    t.ok(moves > ROUNDS * 5, `${moves} slots have moved`);
  },
);
