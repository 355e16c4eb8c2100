/** Deliberately planted bugs: each check of the search must find one. PLANTED=no skips them. */
import t from 'tap';
import { asMonotonicMs } from '../../../src/base/ids.ts';
import { ReadIndexes } from '../../../src/replica/reads/read-indexes.ts';
import { WitnessCompaction } from '../../../src/replica/witness/compaction.ts';
import { OutgoingKeys } from '../../../src/server/groups/moves/outgoing-keys.ts';
import { Ledger } from '../../../src/slots/commit/ledger.ts';
import { SlotView } from '../../../src/slots/slot-view.ts';
import type { World } from '../../../src/world/world.ts';
import { play } from './play.ts';
import { drawScenario } from './scenario.ts';

const SEEDS = 25;
const skip = process.env['PLANTED'] === 'no';
const MOVES = {
  features: ['pipelines', 'modelled', 'move'],
  shape: { groups: [3, 3] },
  settings: {},
};
const BANK = {
  features: ['cross-bank', 'status'],
  shape: { groups: [1, 1, 1] },
  settings: { 'raft.standalone-port': '6400' },
};

async function search(t, focus, pattern, plant = undefined) {
  const others = [];
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { problem } = await play({ ...drawScenario(seed, focus), clocks: 'right' }, { plant });
    if (problem === null) continue;
    const text = `${problem.check}: ${problem.text}`;
    if (pattern.test(text)) return t.pass(`seed ${seed}`);
    // A bug may also make a run hang, which ends it before the check that is being tested.
    others.push(text);
  }
  t.fail('it is not found', { others });
}

function replace(t, prototype, name, by) {
  const original = prototype[name];
  prototype[name] = by;
  t.teardown(() => {
    prototype[name] = original;
  });
}

t.test('found: changes during a copy are not sent', { skip }, async (t) => {
  replace(t, OutgoingKeys.prototype, 'changed', () => {});
  await search(t, MOVES, /^history: /);
});

t.test('found: a group serves slots that it has released', { skip }, async (t) => {
  replace(t, SlotView.prototype, 'serves', function (slot) {
    return this.holder(slot) === this.state.self;
  });
  await search(t, { ...MOVES, features: [...MOVES.features, 'crash', 'reset'] }, /^history: /);
});

t.test('found: a follower reads without a read index', { skip }, async (t) => {
  replace(t, ReadIndexes.prototype, 'request', () => 0);
  const settings = { 'raft.follower-reads': 'yes', 'raft.follower-proxy': 'yes' };
  const features = ['pipelines', 'readers', 'partition'];
  await search(t, { features, shape: { groups: [3] }, settings }, /^history: stale/);
});

t.test('found: a home denies a commit when it is asked', { skip }, async (t) => {
  replace(t, Ledger.prototype, 'inquire', () => false);
  await search(t, { ...BANK, features: ['cross-bank', 'crash'] }, /^history: Bank/);
});

t.test('found: locks keep nothing out', { skip }, async (t) => {
  replace(t, Ledger.prototype, 'conflict', () => undefined);
  await search(t, BANK, /^history: Bank/);
});

/** Deadlines are measured by a clock that runs at half speed. */
function slowClock(world: World): World {
  const { clock } = world;
  const from = clock.monotonic();
  return {
    ...world,
    clock: {
      monotonic: () => asMonotonicMs(from + (clock.monotonic() - from) / 2),
      wall: () => clock.wall(),
      microseconds: () => clock.microseconds(),
    },
  };
}

t.test('found: time runs at half the pace', { skip }, async (t) => {
  const focus = { features: ['locks', 'status'], shape: { groups: [3] }, settings: {} };
  await search(t, focus, /^ttl: .* is still there/, (node) => {
    node.view = slowClock;
  });
});

t.test('found: a witness compacts what is committed, without a snapshot', { skip }, async (t) => {
  let witness = null;
  replace(t, WitnessCompaction.prototype, 'turn', () => {
    const member = witness.server?.node.member;
    const checkpoints = member?.snapshots.checkpoints;
    checkpoints?.mendStore();
    if (member?.applied > 20 && checkpoints.isBusy === false)
      checkpoints.cut(member.applied, () => {});
  });
  const focus = {
    features: ['pipelines', 'relay', 'crash', 'power-cut'],
    shape: { groups: [2], witness: true },
    settings: { 'raft.log-max-file-size': '1500' },
  };
  await search(t, focus, /^files: .*Log (refers to|starts behind)/, (node) => {
    witness = node;
  });
});
