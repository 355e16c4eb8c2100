import t from 'tap';
import { families } from './families.ts';
import { SCRIPTED } from './scripts.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);

t.test(`seeds ${FIRST} to ${FIRST + ROUNDS - 1}: scripts see the same on all nodes`, async (t) => {
  t.setTimeout(0);
  let answered = 0;
  for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
    const result = families(seed, SCRIPTED);
    answered += result.answered;
    t.same(result.problems, [], `seed ${seed}`);
  }
  t.ok(answered > ROUNDS * 500, `${answered} commands were answered`);
});
