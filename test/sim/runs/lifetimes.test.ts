import t from 'tap';
import { lifetimes } from './lifetimes.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 3);

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: times end in time, whatever wall clocks show`,
  async (t) => {
    let ended = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      const result = lifetimes(seed);
      ended += result.ended;
      for (const problem of result.problems.slice(0, 3)) t.fail(`seed ${seed}: ${problem}`);
    }
    t.ok(ended > ROUNDS * 20, `${ended} times ended`);
  },
);
