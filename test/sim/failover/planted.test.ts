/** Deliberately planted bugs: the random runs must find each. PLANTED=no skips them. */
import t from 'tap';
import { Fates } from '../../../src/server/proxy/fates.ts';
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
  t.type(search(seamless, /^Error: (INCR|EVAL).*: \d+ instead of \d+/), 'string');
});
