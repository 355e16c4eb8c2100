import t from 'tap';
import { reportedProblems } from '../../../src/status/health.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pipeline } from '../scene.ts';
import { ShardedCluster, sharded } from './sharded-cluster.ts';

/** Two linked groups. Nobody holds slots 3000 to 3999, among them that of `{b}`. */
function withGap(seed, options = []) {
  const log = [];
  const simulation = new Simulation({ seed, log: (_name, line) => log.push(line) });
  const s = new ShardedCluster(simulation, options);
  s.must(s.start(1).node(0), 'CLUSTER', 'ADDSLOTSRANGE', 0, 2999);
  s.must(s.start(1).node(0), 'CLUSTER', 'ADDSLOTSRANGE', 4000, 16383);
  s.link(s.groups[1]);
  s.settle();
  return { s, log, leaders: [s.leader(0), s.leader(1)] };
}

function atOnce(s, nodes, ...words) {
  const clients = nodes.map((node) => s.client(node));
  for (const client of clients) pipeline(s.groups[0], client, ['PING']);
  const all = clients.map((client) => new Pending(client, ...words));
  s.groups[0].until('all are answered', () => all.every(({ reply }) => reply !== 'nothing yet'));
  return all.map(({ reply }) => reply).sort();
}

function locks(s, nodes) {
  return nodes.filter((node) => s.call(node, 'SET', '{b}lock', 'x', 'NX') === 'OK');
}

function problemsOf(node) {
  const status = node.server.status.read();
  return reportedProblems(status, [status]);
}

for (const level of ['2', '3']) {
  t.test(`at level ${level} one of two simultaneous ADDSLOTS succeeds`, async (t) => {
    const { s, leaders } = withGap(Number(level), ['--raft.max-feature-level', level]);
    t.same(atOnce(s, leaders, 'CLUSTER', 'ADDSLOTSRANGE', '3000', '3999'), ['ERR', 'OK']);
    t.equal(locks(s, leaders).length, 1);
    s.settle();
    t.same(leaders.flatMap(problemsOf), []);
  });
}

t.test('ADDSLOTS is refused while a group does not answer', async (t) => {
  const { s, leaders } = withGap(4);
  leaders[1].crash('kill');
  t.match(s.call(leaders[0], 'CLUSTER', 'ADDSLOTS', 3300), /^-ERR group \w+ may hold these slots/);
  leaders[1].restart();
  t.equal(s.call(leaders[0], 'CLUSTER', 'ADDSLOTS', 3300), 'OK');
});

t.test('one of two simultaneous SEIZE succeeds, though another group is down too', async (t) => {
  const s = sharded(5, [1, 1, 1, 1]);
  const [lost, leaders] = [s.id(0), [s.leader(1), s.leader(2)]];
  for (const i of [0, 3]) s.leader(i).crash('kill');
  t.same(atOnce(s, leaders, 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS'), ['ERR', 'OK']);
  t.equal(locks(s, leaders).length, 1);
});

/** Both groups take the free slots without asking, as 0.2 does. */
function claimBoth(s, leaders) {
  const operation = { kind: 'claim', slots: [{ first: 3000, last: 3999 }] };
  for (const { machine, server } of leaders)
    machine.call(() => server.groups.store.change(operation, () => {}));
  s.pass(1000);
}

const ALARM = /both claim slots 3000-3999/;

t.test('slots that two groups hold go to the lower id, with an alarm', async (t) => {
  const { s, log, leaders } = withGap(6);
  claimBoth(s, leaders);
  t.match(leaders.flatMap(problemsOf)[0], { level: 'critical', text: ALARM });
  t.match(log.join('\n'), ALARM);
  t.same(
    locks(s, leaders).map((node) => s.view(node).state.self),
    [[s.id(0), s.id(1)].sort()[0]],
  );
  s.settle();
  s.pass(16_000);
  t.same(leaders.flatMap(problemsOf), []);
});

t.test('at level 2 the alarm stays, until the level is raised', async (t) => {
  const { s, leaders } = withGap(7, ['--raft.max-feature-level', '2']);
  claimBoth(s, leaders);
  s.pass(30_000);
  for (const node of leaders) t.match(problemsOf(node), [{ level: 'critical', text: ALARM }]);
  for (const node of leaders) s.must(node, 'CONFIG', 'SET', 'raft.max-feature-level', 3);
  s.settle();
  t.equal(locks(s, leaders).length, 1);
});
