/** Deliberately planted bugs: the random runs must find each. PLANTED=no skips them. */
import t from 'tap';
import { ReadIndexes } from '../../../src/replica/reads/read-indexes.ts';
import { Fates } from '../../../src/server/proxy/fates.ts';
import { chaos } from '../runs/chaos.ts';
import { seamless } from './seamless.ts';

const SEEDS = 10;
const skip = process.env['PLANTED'] === 'no';

function search(run, pattern) {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const found = run(seed).problems.find((problem) => pattern.test(problem));
    if (found !== undefined) return found;
  }
  return null;
}

t.test('found: a node misses its write in the log, and sends it again', { skip }, async (t) => {
  t.capture(Fates.prototype, 'ended', () => {});
  t.type(search(seamless, /^(INCR|EVAL).*: \d+ instead of \d+/), 'string');
});

t.test('found: a follower reads without a read index', { skip }, async (t) => {
  t.capture(ReadIndexes.prototype, 'request', () => 0);
  const options = () => ['--raft.follower-reads', 'yes'];
  t.type(
    search((seed) => chaos(seed, 4, { options }), /^stale: /),
    'string',
  );
});
