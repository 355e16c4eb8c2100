/** Deliberately planted bugs: the random runs must find each. PLANTED=no skips them. */
import t from 'tap';
import { Outcomes } from '../../../src/replica/outcomes/outcomes.ts';
import { OutgoingKeys } from '../../../src/server/groups/moves/outgoing-keys.ts';
import { SlotView } from '../../../src/slots/slot-view.ts';
import { KEYS, seamless } from '../failover/seamless.ts';
import { movingChaos } from './moving-chaos.ts';
import { MovingCluster } from './moving-cluster.ts';

const SEEDS = 10;
const skip = process.env['PLANTED'] === 'no';

function search(run, pattern) {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const found = run(seed).problems.find((problem) => pattern.test(problem));
    if (found !== undefined) return found;
  }
  return null;
}

t.test('found: changes during a copy are not sent', { skip }, async (t) => {
  t.capture(OutgoingKeys.prototype, 'changed', () => {});
  t.type(search(movingChaos, /^H3: /), 'string');
});

t.test('found: a group serves slots that it has released', { skip }, async (t) => {
  const { serves } = SlotView.prototype;
  SlotView.prototype.serves = function (slot) {
    return this.holder(slot) === this.state.self;
  };
  t.teardown(() => {
    SlotView.prototype.serves = serves;
  });
  t.type(search(movingChaos, /^(H4|stale|twice): /), 'string');
});

t.test('found: a group forgets what it has run for the node of another', { skip }, async (t) => {
  t.capture(Outcomes.prototype, 'of', () => ({ outcomes: [], droppedUpTo: 0 }));
  const run = (seed) =>
    seamless(seed, (simulation, options) => new MovingCluster(simulation, options, KEYS));
  t.type(search(run, /^(INCR|EVAL).*: \d+ instead of \d+/), 'string');
});
