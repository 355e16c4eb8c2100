/** Deliberately planted bugs: the random runs must find each. PLANTED=no skips them. */
import t from 'tap';
import { Outcomes } from '../../../src/replica/outcomes/outcomes.ts';
import { KEYS, seamless } from '../failover/seamless.ts';
import { MovingCluster } from './moving-cluster.ts';

/** In some runs another command than an increment is the first to run twice. */
const FIRST_SEED = 4;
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
  const twoGroups = (simulation, options) =>
    Object.assign(new MovingCluster(simulation, options, KEYS, [1, 1]), { isMoving: false });
  // This outage loses the replies to writes that have run.
  const run = (seed) => seamless(seed, twoGroups, ['homeDeaf']);
  t.type(search(run, /^Error: (INCR|EVAL).*: \d+ instead of \d+/), 'string');
});
