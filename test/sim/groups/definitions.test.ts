import t from 'tap';
import { allStamps } from '../../../src/commands/definitions/stamps.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { nodeProblems } from '../../../src/status/node-problems.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pipeline } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { ShardedCluster, sharded } from './sharded-cluster.ts';

const PROXY = ['--raft.follower-proxy', 'yes'];
const SECRET = ['--raft.cluster-password', 'nodes'];
/** One key in each of three groups. */
const KEYS = ['b', 'c', 'a'];
const library = (name, value, called = name) =>
  `#!lua name=${name}\nredis.register_function('${called}', function() return '${value}' end)`;
const names = (group) => group.nodes.map(({ machine }) => machine.name);
const isolate = (s, i) =>
  s.simulation.network.partition([
    names(s.groups[i]),
    s.groups.filter((_, j) => j !== i).flatMap(names),
  ]);
const stamps = (node) => JSON.stringify([...allStamps(node.server.node.replica.keyspace)]);
const converge = (s) => {
  s.simulation.network.healAll();
  s.groups[0].until('all have the same stamps', () =>
    s.nodes.every((node) => node.server?.node.replica && stamps(node) === stamps(s.nodes[0])),
  );
};
const libraries = (s, i) => s.call(s.leader(i), 'FUNCTION', 'LIST').map((one) => one[1]);

t.test('a change holds in every group and on every node when it is acknowledged', async (t) => {
  const s = sharded(1, [3, 3, 1], PROXY);
  const client = s.client(s.groups[0].node(1));
  const sha = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';
  const onAll = (...words) => KEYS.map((key) => [...words, '1', key]);
  const run = (...commands) => pipeline(s.groups[0], client, ...commands);
  t.same(run(['SCRIPT', 'LOAD', 'return 1'], ...onAll('EVALSHA', sha)), [sha, 1, 1, 1]);
  t.same(run(['FUNCTION', 'LOAD', library('f', 'x')], ...onAll('FCALL', 'f')), [...'fxxx']);
  t.same(run(['SCRIPT', 'FLUSH'], ...onAll('EVALSHA', sha)), ['OK', ...Array(3).fill('NOSCRIPT')]);
  t.same(run(['FUNCTION', 'FLUSH'], ...onAll('FCALL', 'f')), ['OK', 'ERR', 'ERR', 'ERR']);
  run(['MULTI'], ['SET', 'a', '1'], ['SCRIPT', 'LOAD', 'return 1'], ['EXEC']);
  t.same(run(...onAll('EVALSHA', sha)), [1, 1, 1]);
  run(['ACL', 'SETUSER', 'ann', 'on', '>pw', '+get', '~*']);
  t.ok(s.nodes.every(({ server }) => server.access.accepts('ann', 'pw')));
  t.same(run(['ACL', 'DELUSER', 'ann']), [1]);
  t.notOk(s.nodes.some(({ server }) => server.access.has('ann')));
});

t.test('a cluster client may send the same change to every group', async (t) => {
  const s = sharded(2, [1, 1, 1]);
  const toAll = (...words) => s.groups.map((_, i) => s.call(s.leader(i), 'FUNCTION', ...words));
  t.same(toAll('LOAD', library('f', 'x')), ['f', 'f', 'f']);
  t.match(toAll('LOAD', library('f', 'y')), Array(3).fill(/already exists/));
  const payload = s.call(s.leader(0), 'FUNCTION', 'DUMP');
  t.same(toAll('DELETE', 'f'), ['OK', 'OK', 'OK']);
  t.same(toAll('DELETE', 'never'), Array(3).fill('-ERR Library not found'));
  t.same(toAll('RESTORE', payload), ['OK', 'OK', 'OK']);
});

t.test('groups that were cut off from each other converge on the later changes', async (t) => {
  const s = sharded(3, [3, 1, 1]);
  const at = (i, ...words) => {
    // Longer than the clocks of the machines differ.
    s.pass(2000);
    return s.must(s.leader(i), ...words);
  };
  at(0, 'ACL', 'SETUSER', 'gone', 'on');
  at(0, 'FUNCTION', 'LOAD', library('old', 'x'));
  isolate(s, 0);
  at(0, 'ACL', 'SETUSER', 'ann', 'on', '>first');
  at(1, 'ACL', 'SETUSER', 'ann', 'on', '>second');
  at(1, 'ACL', 'DELUSER', 'gone');
  const flushed = at(0, 'SCRIPT', 'LOAD', 'return 1');
  at(1, 'SCRIPT', 'FLUSH');
  const kept = at(0, 'SCRIPT', 'LOAD', 'return 2');
  at(1, 'FUNCTION', 'DELETE', 'old');
  at(1, 'FUNCTION', 'LOAD', library('early', 'x', 'same'));
  at(0, 'FUNCTION', 'LOAD', library('late', 'y', 'same'));
  const leader = s.leader(0);
  leader.crash('kill');
  s.leader(0);
  leader.restart();
  converge(s);
  for (const i of [0, 1, 2]) {
    t.same(at(i, 'ACL', 'USERS'), ['ann', 'default']);
    t.equal(at(i, 'AUTH', 'ann', 'second'), 'OK');
    t.same(at(i, 'SCRIPT', 'EXISTS', flushed, kept), [0, 1]);
    t.same(libraries(s, i), ['late']);
    t.equal(at(i, 'FCALL', 'same', 0), 'y');
  }
  t.equal(new Set(s.groups[0].converge()).size, 1);
});

t.test('a new group serves nobody before it has the users, and gives up its own', async (t) => {
  const s = sharded(4, [1], [...PROXY, ...SECRET]);
  const first = s.leader(0);
  const admin = s.client(first);
  const run = (client, ...commands) => pipeline(s.groups[0], client, ...commands);
  run(admin, ['SET', 'b', 'secret'], ['FUNCTION', 'LOAD', library('f', 'x')]);
  run(admin, ['ACL', 'SETUSER', 'default', '>pw']);
  const own = '--user default on nopass ~* &* +@all --user stale on nopass +@all'.split(' ');
  const added = s.start(1, own).node(0);
  const stranger = s.client(added);
  const { host, port } = added.address;
  t.same(run(stranger, ['PING']), ['PONG']);
  const tool = s.client(added);
  t.same(run(tool, ['AUTH', 'default', 'pw']), ['OK']);
  t.same(run(admin, ['CLUSTER', 'MEET', host, `${port}`]), ['OK']);
  isolate(s, 1);
  t.same(run(stranger, ['RAFT.SLOTS', 'FOUND', s.id(1)]), ['WRONGPASS']);
  const node = s.client(added);
  t.same(run(node, ['AUTH', 'default', 'nodes'], ['RAFT.SLOTS', 'FOUND', s.id(1)]), ['OK', 'OK']);
  t.match(s.call(added, 'GET', 'b'), /^-CLUSTERDOWN This group has not received the users/);
  t.match(s.call(added, 'SCRIPT', 'FLUSH'), /^-CLUSTERDOWN This group has not received/);
  t.match(nodeProblems(added.server.status.read()), [{ code: 'users-missing' }]);
  s.simulation.network.healAll();
  t.same(run(admin, ['RAFT.SLOTS', 'MOVE', s.id(1), '3300']), ['OK']);
  t.same(run(stranger, ['GET', 'b']), ['NOAUTH']);
  t.same(run(tool, ['GET', 'b']), ['secret']);
  t.same(run(stranger, ['AUTH', 'pw'], ['GET', 'b'], ['FCALL', 'f', '1', 'b']), [
    'OK',
    'secret',
    'x',
  ]);
  converge(s);
  for (const client of [admin, stranger]) t.same(run(client, ['ACL', 'USERS']), [['default']]);
  t.match(s.call(first, 'GET', 'a'), /^-NOAUTH/);
});

t.test('malformed definitions are refused', async (t) => {
  const s = sharded(5, [1, 1]);
  const stamp = `${'9'.repeat(15)} ${s.id(1)}`;
  for (const words of [
    ['slots:state', stamp, '{}'],
    ['user:ann', 'now', 'on'],
    ['library:f', stamp, '{"name":"f"}'],
    [`loaded:${'0'.repeat(40)}`, stamp, 'return 1'],
    ['user:ann', stamp],
  ]) {
    const reply = s.call(s.leader(0), 'RAFT.SLOTS', 'DEFINE', s.id(0), 'merge', ...words);
    t.equal(reply, '-ERR malformed definitions');
  }
});

t.test('deletions are forgotten once there are many and all groups know them', async (t) => {
  const s = sharded(6, [1, 1]);
  const stamp = `${'2'.padStart(15, '0')} ${s.id(1)} deleted`;
  const words = Array.from({ length: 10_001 }, (_, i) => [`library:l${i}`, stamp, '']).flat();
  s.must(s.leader(0), 'RAFT.SLOTS', 'DEFINE', s.id(0), 'merge', ...words);
  s.pass(15_000);
  for (const { server } of s.nodes)
    t.same([...allStamps(server.node.replica.keyspace).keys()], ['flush:deletions']);
});

t.test(
  'a new group holds commands until it has the users, also without an election hold',
  async (t) => {
    const s = sharded(1, [1], [...PROXY, '--raft.election-hold', '0']);
    const first = s.leader(0);
    const added = s.start(1).node(0);
    s.call(first, 'SET', 'b', '1');
    s.call(added, 'CLUSTER', 'MEET', first.address.host, '6379');
    const found = ['CLUSTER', 'SETSLOT', '0', 'IMPORTING', s.call(first, 'CLUSTER', 'MYID')];
    const client = s.client(added);
    t.same(pipeline(s.groups[0], client, found), ['OK']);
    t.same(pipeline(s.groups[0], client, ['GET', 'b']), ['1']);
  },
);

t.test('commands on several groups wait for one that is about to get the users', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), STANDALONE);
  for (const range of ['0 5460', '5461 10922', '10923 16383'])
    s.must(s.start(1).node(0), 'CLUSTER', 'ADDSLOTSRANGE', ...range.split(' '));
  const { network } = s.simulation;
  const all = s.groups.flatMap(names);
  for (const from of all)
    for (const to of all)
      if (from !== to) network.setLatency(from, to, { ...network.options.latency, minimum: 20 });
  const commands = [
    ['MSET', 'a', 1, 'b', 1, 'c', 1],
    ['EXISTS', '{a}', '{b}', '{c}'],
    ['KEYS', 'x'],
  ];
  const clients = s.nodes.map((node) => commands.map(() => new PlainClient(s.simulation, node)));
  for (const group of s.groups) s.link(group);
  const hasUsers = ({ server }) => server.services.sharding.definitions.isComplete;
  s.groups[0].until('one group has the users', () => s.nodes.some(hasUsers));
  const first = clients[s.nodes.findIndex(hasUsers)];
  const late = s.nodes.findLast((node) => !hasUsers(node));
  // It takes half a second to append the users.
  const { own } = late.server;
  const run = own.run.bind(own);
  own.run = (...args) => late.machine.world.timers.after(500, () => run(...args));
  for (const [i, client] of first.entries()) client.send(...commands[i]);
  t.same(
    first.map((client) => client.next()),
    ['OK', 0, []],
  );
});

t.test('a group gets the users as soon as it takes writes again', async (t) => {
  // A call is given up after ten seconds, so these outages end around that moment.
  for (let outage = 9500; outage < 12_000; outage += 250) {
    const s = sharded(1, [1, 1], STANDALONE);
    const { server } = s.leader(1);
    const run = server.own.run;
    server.own.run = (_, done) => done(new ErrorReply('MISCONF The Raft log is full'));
    new PlainClient(s.simulation, s.leader(0)).send('ACL', 'SETUSER', 'ann', 'on');
    s.pass(outage);
    t.notOk(server.access.has('ann'));
    server.own.run = run;
    s.pass(200);
    t.ok(server.access.has('ann'), `after ${outage} ms`);
  }
});
