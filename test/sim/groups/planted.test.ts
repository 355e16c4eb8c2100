/** Deliberately planted bugs: the random runs must find each. PLANTED=no skips them. */
import t from 'tap';
import { Outcomes } from '../../../src/replica/outcomes/outcomes.ts';
import { KEYS, seamless } from '../failover/seamless.ts';
import { MovingCluster } from './moving-cluster.ts';

/** Few runs lose the reply to a write that has run, so the search begins with one that does. */
const FIRST_SEED = 11;
const SEEDS = 10;
const skip = process.env['PLANTED'] === 'no';

function search(run, pattern) {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    const found = run(seed).problems.find((problem) => pattern.test(problem));
    if (found !== undefined) return found;
  }
  return null;
}

t.test('found: a group forgets what it has run for the node of another', { skip }, async (t) => {
  t.capture(Outcomes.prototype, 'of', () => ({ outcomes: [], droppedUpTo: 0 }));
  const run = (seed) =>
    seamless(seed, (simulation, options) => new MovingCluster(simulation, options, KEYS));
  t.type(search(run, /^(INCR|EVAL).*: \d+ instead of \d+/), 'string');
});
