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

t.test('the other groups know of the slots when ADDSLOTS is answered', async (t) => {
  const { s, leaders } = withGap(4);
  s.must(leaders[0], 'CLUSTER', 'ADDSLOTS', 3300);
  const [own, other] = leaders.map(({ server }) => server.node.replica.keyspace.slots);
  t.equal(other.holder(3300), own.state.self);
});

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
  const seize = ['RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS', 'ALSO-LOST', s.id(3)];
  for (const i of [0, 3]) s.leader(i).crash('kill');
  t.same(atOnce(s, leaders, ...seize), ['ERR', 'OK']);
  t.equal(locks(s, leaders).length, 1);
});

t.test('SEIZE spares what a silent group has got from the lost one', async (t) => {
  const s = sharded(8, [1, 1, 1]);
  const [a, b, c] = [0, 1, 2].map((i) => s.leader(i));
  const seize = ['RAFT.SLOTS', 'SEIZE', s.id(2), 'ACCEPT-DATA-LOSS'];
  a.crash('kill');
  t.equal(s.move(2, 1, 15495), 'OK');
  s.must(b, 'SET', 'a', 'kept');
  for (const node of [b, c]) node.crash('kill');
  a.restart();
  t.match(s.call(s.leader(0), ...seize), /^-ERR group (\w+) may hold .* add ALSO-LOST \1 if/);
  b.restart();
  t.equal(s.call(a, ...seize), 'OK');
  s.settle();
  t.equal(s.call(b, 'GET', 'a'), 'kept');
});

/** Both groups take the free slots without asking, as 0.2 does. */
function claimBoth(s, leaders) {
  const operation = { kind: 'claim', slots: [{ first: 3000, last: 3999 }] };
  for (const { machine, server } of leaders)
    machine.call(() => server.services.sharding.store.change(operation, () => {}));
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

t.test('a group with keys in them keeps them, until an operator decides', async (t) => {
  const { s, leaders } = withGap(9, ['--raft.max-feature-level', '2']);
  const higher = leaders[Number(s.id(0) < s.id(1))];
  claimBoth(s, leaders);
  s.must(higher, 'SET', 'b', 'kept');
  for (const node of leaders) s.must(node, 'CONFIG', 'SET', 'raft.max-feature-level', 3);
  s.pass(30_000);
  t.equal(s.call(higher, 'GET', 'b'), 'kept');
  for (const node of leaders) t.match(problemsOf(node), [{ level: 'critical', text: ALARM }]);
  const keep = (...words) => s.call(higher, 'RAFT.SLOTS', 'KEEP', ...words);
  t.match(keep('3000-3999'), /Add ACCEPT-DATA-LOSS/);
  t.match(keep('0-16383', 'ACCEPT-DATA-LOSS'), /not all held by this group/);
  t.equal(keep('3000-3999', 'ACCEPT-DATA-LOSS'), 'OK');
  s.settle();
  s.pass(16_000);
  t.same([locks(s, leaders).length, s.call(higher, 'MGET', 'b', '{b}lock')], [1, ['kept', 'x']]);
  t.same(leaders.flatMap(problemsOf), []);
});

t.test('of two clusters that meet a group without slots at once, one is refused', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 10 }));
  const [x, y, z] = [1, 1, 1].map((size) => s.start(size).node(0));
  for (const node of [x, y]) s.must(node, 'RAFT.CLUSTER', 'INIT');
  s.must(z, 'CONFIG', 'SET', 'raft.slot-config', '');
  s.must(z, 'RAFT.CLUSTER', 'INIT');
  s.pass(500);
  z.machine.pause(400);
  t.same(atOnce(s, [x, y], 'CLUSTER', 'MEET', z.address.host, '6379'), ['ERR', 'OK']);
  s.pass(6000);
  t.equal(locks(s, [x, y]).length, 2, 'they are still two clusters');
});
