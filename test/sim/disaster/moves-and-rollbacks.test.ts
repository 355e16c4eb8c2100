/** Slots move while the standby is away, so their keys are in another group's feed than it has read. */
import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { contentOfAll, keys, Sites, snapshotOf } from './sites.ts';

const UPPER = '8192-16383';

/** Runs `prepare` while the standby follows, and `change` while it is down. */
function whileAway(sizes, change, prepare = () => {}) {
  const sites = new Sites(SEED, sizes, [1], ['--repl-backlog-ttl', '2', '--repl-timeout', '3']);
  const { source, standby } = sites;
  const move = (from, to, slots) => {
    t.equal(source.move(from, to, slots), 'OK');
    source.settle();
  };
  sites.write(...keys('first', 20));
  sites.follow();
  sites.compared();
  prepare(move, sites);
  const rollBack = source.groups.map(snapshotOf);
  sites.write(...keys('second', 20));
  const [before] = sites.compared();
  standby.nodes[0].crash('kill');
  change({ sites, move, rollBack });
  // The feeds end meanwhile, so the standby needs a new copy.
  source.pass(30_000);
  standby.nodes[0].restart();
  source.pass(12_000);
  const hasWarned = sites.lines.some((line) => line.includes('to before a slot move'));
  return { state: sites.info().source_state, before, after: contentOfAll(standby), hasWarned };
}

function passOn({ sites, move }, from, slots) {
  for (let i = 0; i < 2; i++) sites.addGroup(1);
  move(from, from + 1, slots);
  move(from + 1, from + 2, slots);
}

function rollBackTarget({ sites, move }, target, slots) {
  const rollBack = snapshotOf(sites.source.groups[target]);
  move(1, target, slots);
  rollBack();
}

function rollBackNewGroup(away) {
  away.sites.addGroup(1);
  // A group has files only from its first slots on.
  away.move(1, 2, '8192');
  rollBackTarget(away, 2, '8193-12000');
  away.sites.source.pass(5000);
}

function unshard({ source }) {
  const leader = source.leader(0);
  source.pass(3000);
  for (const i of [1, 2]) source.must(leader, 'RAFT.SLOTS', 'FORGET', source.id(i));
  source.must(leader, 'RAFT.SLOTS', 'UNSHARD');
}

const LOSSES = {
  'the only group is rolled back and drained': [
    [1],
    (away) => {
      away.rollBack[0]();
      away.sites.source.pass(1000);
      passOn(away, 0, '0-16383');
    },
  ],
  'one of two groups is rolled back and drained': [
    [1, 1],
    (away) => {
      away.rollBack[1]();
      away.sites.source.pass(3000);
      passOn(away, 1, UPPER);
    },
  ],
  'a group is drained, filled again and rolled back': [
    [1, 1],
    ({ move, rollBack }) => {
      move(1, 0, UPPER);
      move(0, 1, UPPER);
      rollBack[1]();
    },
  ],
  'the target of a move is rolled back': [[1, 1], (away) => rollBackTarget(away, 0, '8192-12000')],
  'a new group gets slots and is rolled back': [[1, 1], rollBackNewGroup],
  'a new group is rolled back, and gets the last slots of another': [
    [1, 1],
    (away) => {
      rollBackNewGroup(away);
      away.move(1, 2, '12001-16383');
    },
  ],
  'a new group is rolled back and drained': [
    [1, 1],
    (away) => {
      rollBackNewGroup(away);
      away.move(2, 1, '8192-12000');
    },
  ],
  'a new group is rolled back, and the cluster is unsharded': [
    [1, 1],
    (away) => {
      rollBackNewGroup(away);
      away.move(2, 0, '8192-12000');
      away.move(1, 0, '12001-16383');
      unshard(away.sites);
    },
  ],
};

for (const [name, [sizes, change]] of Object.entries(LOSSES)) {
  t.test(`a standby halts after ${name}`, async (t) => {
    const { state, before, after } = whileAway(sizes, change);
    t.same([state, after], ['halted', before]);
  });
}

for (const [sizes, slots] of [
  [[1], '0-16383'],
  [[1, 1], UPPER],
]) {
  t.test(`a standby follows after slots ${slots} have passed through two groups`, async (t) => {
    const { state, before, after, hasWarned } = whileAway(sizes, (away) =>
      passOn(away, sizes.length - 1, slots),
    );
    t.same([state, after, hasWarned], ['following', before, false]);
  });
}

t.test("an older report of a drained group's feed does not replace a later one", async (t) => {
  const { state, before, after } = whileAway(
    [1, 1],
    ({ move }) => {
      move(1, 0, '0-4000');
      move(2, 0, UPPER);
    },
    (move, sites) => {
      sites.addGroup(1);
      move(1, 2, UPPER);
      move(0, 1, '0-4000');
    },
  );
  t.same([state, after], ['following', before]);
});

t.test('a standby that has accepted the loss of a move halts no more', async (t) => {
  const { state, before, after } = whileAway(
    [1, 1],
    () => {},
    (move, sites) => {
      rollBackTarget({ sites, move }, 0, '8192-12000');
      sites.source.pass(8000);
      t.equal(sites.info().source_state, 'halted');
      sites.follow();
      sites.compared();
    },
  );
  t.same([state, after], ['following', before]);
});

t.test('an accepted loss stays so when its group is drained and filled again', async (t) => {
  const { state, before, after } = whileAway(
    [1, 1],
    ({ move }) => move(1, 2, '8192-12000'),
    (move, sites) => {
      rollBackNewGroup({ sites, move });
      sites.source.pass(8000);
      t.equal(sites.info().source_state, 'halted');
      sites.follow();
      sites.compared();
      move(2, 1, '8192-12000');
    },
  );
  t.same([state, after], ['following', before]);
});

t.test('a group that has missed a move says so', async (t) => {
  t.ok(whileAway([1, 1], rollBackNewGroup).hasWarned);
});
