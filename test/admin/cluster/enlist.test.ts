import t from 'tap';
import { planRepairs, planTeams } from '../../../src/admin/cluster/enlist.ts';

function server(address: string, announced = address) {
  return {
    address,
    host: address.split(':')[0],
    zone: '',
    status: {
      server: { address: announced },
      raft: { members: [{ id: 3, link: { state: 'connect_error' } }] },
    },
  };
}

/** A group of three whose last member does not answer as itself. */
function degraded(id: string) {
  const live = [server(`h1:${id}`), server(`h2:${id}`)];
  const members = [
    ...live.map((one) => ({ address: one.address, server: one })),
    { id: 3, address: `h3:${id}`, server: 'no longer this node' },
  ];
  return { id, members, leader: live[0], slots: [] };
}

function plan(groups, empty) {
  return planTeams(groups, empty, { copies: 3, free: [] }).map(({ group, added }) => [
    group?.id ?? 'new',
    ...added.map(({ address }) => address),
  ]);
}

t.test('a wiped member of each of three groups returns to its own', async (t) => {
  const empty = [server('h3:3'), server('alias:1', 'h3:1'), server('h3:2')];
  t.same(plan(['1', '2', '3'].map(degraded), empty), [
    ['1', 'alias:1'],
    ['2', 'h3:2'],
    ['3', 'h3:3'],
  ]);
});

t.test('other empty servers still form a new group', async (t) => {
  const empty = ['h1:9', 'h2:9', 'h3:9', 'h3:1'].map((address) => server(address));
  t.same(plan([degraded('1')], empty), [
    ['1', 'h3:1'],
    ['new', 'h1:9', 'h2:9', 'h3:9'],
  ]);
});

t.test('a wiped member of a group without a leader is not used', async (t) => {
  t.throws(
    () => plan([{ ...degraded('1'), leader: null }], [server('h3:1')]),
    /h3:1 was a member of group 1, which has no leader/,
  );
});

t.test('a member that is down keeps its place when the cluster grows', async (t) => {
  const empty = ['h1:9', 'h2:9', 'h4:9'].map((address) => server(address));
  t.same(plan([degraded('1')], empty), [['new', 'h1:9', 'h2:9', 'h4:9']]);
  t.throws(() => plan([degraded('1')], empty.slice(2)), /use cluster repair/);
});

t.test(
  'a repair takes the best placed server, and keeps a member that its leader hears',
  async (t) => {
    const empty = ['h1:9', 'h2:9', 'h4:9'].map((address) => server(address));
    const group = degraded('1');
    const [{ added, replaced }] = planRepairs([group], empty, undefined).teams;
    t.same([added, replaced], [[empty[2]], [group.members[2]]]);
    group.leader.status.raft.members[0].link.state = 'connected';
    t.same(planRepairs([group], empty, undefined), { teams: [], spares: empty });
  },
);
