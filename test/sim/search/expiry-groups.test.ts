/** With several groups, a temporary index expires only if all agree. */
import t from 'tap';
import { isMarkedIdle } from '../../../src/commands/search/expired.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { exec, pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { adminOn } from '../data/sim-admin.ts';
import { addressOf, ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';
import { copyFolder } from '../swarm/actions/backups.ts';

const words = (line) => line.split(' ');
const say = (client, ...lines) => pipeline(client, lines.map(words)).at(-1);
const MAIN_PORT = 6379;
/** A temporary index with one document in each group. */
const setUp = (name) => [
  ...[...'bca'].map((tag) => `HSET ${name}:{${tag}} t x`),
  `FT.CREATE ${name} PREFIX 1 ${name}: TEMPORARY 2 SCHEMA t TAG`,
];

function groups(seed, sizes = [1, 1, 1]) {
  const { s, connect } = threeGroups(seed, sizes);
  const inGroup = (i, ...lines) => say(connect(s.leader(i), MAIN_PORT), ...lines);
  const inEach = (line) => [0, 1, 2].map((i) => inGroup(i, line));
  const wait = (milliseconds) => pass(s.groups[0], milliseconds);
  const isMarked = (i) => isMarkedIdle(s.leader(i).server.node.replica.keyspace, 'i');
  const untilMarked = (i) => s.groups[i].until('the group has agreed', () => isMarked(i));
  return { s, connect, inGroup, inEach, wait, untilMarked };
}

/** Group 1 has agreed to the expiry, and a pause of group 2 puts it off. */
function halfAgreed(seed, sizes = undefined) {
  const scene = groups(seed, sizes);
  say(scene.connect(), ...setUp('i'));
  scene.untilMarked(1);
  scene.inGroup(2, 'CLIENT PAUSE 60000 WRITE');
  scene.wait(1000);
  return scene;
}

t.test('a pause of any group puts the expiry off', async (t) => {
  const { inGroup, inEach, wait } = halfAgreed(1);
  t.same(inEach('FT._LIST'), [['i'], ['i'], ['i']]);
  inGroup(2, 'CLIENT UNPAUSE');
  wait(2000);
  t.same(inEach('FT._LIST'), [[], [], []]);
  t.same(inEach('DBSIZE'), [0, 0, 0]);
});

t.test('a group that has agreed deletes nothing when the index is dropped', async (t) => {
  for (const [line, sizes] of [
    ['FLUSHDB', [0, 1, 1]],
    ['FT.DROPINDEX i _FORCEKEEPDOCS', [1, 1, 1]],
  ]) {
    const { inGroup, inEach, wait } = halfAgreed(2);
    inGroup(0, line);
    inGroup(2, 'CLIENT UNPAUSE');
    wait(5000);
    t.same(inEach('FT._LIST'), [[], [], []]);
    t.same(inEach('DBSIZE'), sizes, line);
  }
});

t.test('a group that has agreed takes that back after a failover', async (t) => {
  const { s, inGroup, inEach, wait } = halfAgreed(3, [1, 3, 1]);
  const old = s.leader(1);
  old.crash('kill');
  old.restart();
  s.groups[1].until('a new leader', () => s.groups[1].leader()?.server.node.replica.servesReads);
  inGroup(2, 'CLIENT UNPAUSE');
  t.equal(inGroup(1, 'FT.ALIASADD other i'), 'OK');
  wait(1500);
  t.same(inEach('DBSIZE'), [1, 1, 1]);
  wait(5000);
  t.same(inEach('DBSIZE'), [0, 0, 0]);
});

t.test('a command there is answered after a pause that outlasts the lifetime', async (t) => {
  const { inGroup } = halfAgreed(6);
  t.match(inGroup(1, 'CLIENT PAUSE 3000 WRITE', 'FT.EXPLAIN i *'), /WILDCARD/);
});

t.test('no group holds commands while another uses the index', async (t) => {
  const { s, connect, inGroup, wait } = groups(7);
  say(connect(), ...setUp('i'));
  for (let i = 0; i < 5; i++) {
    wait(1000);
    inGroup(2, 'HSET i:{a} t y');
  }
  const script = ['EVAL', "return redis.call('FT.EXPLAIN', 'i', '*')", 0];
  t.match(connect(s.leader(1), MAIN_PORT).call(...script), /WILDCARD/);
});

t.test('all groups keep up with many small indexes', async (t) => {
  const { connect, inEach, wait } = groups(8);
  say(connect(), ...Array.from({ length: 60 }, (_, i) => setUp(i)).flat());
  wait(3000);
  t.same(inEach('DBSIZE'), [0, 0, 0]);
});

t.test('a transaction across groups waits there too', async (t) => {
  const { s, connect, inGroup } = halfAgreed(11);
  const lines = ['SET c 1', 'SET b 1', 'FT.ALTER i SCHEMA ADD u TAG'];
  t.same(exec(connect(s.leader(1)), ...lines.map(words)), ['OK', 'OK', 'OK']);
  t.match(inGroup(0, 'FT.EXPLAIN i @u:{x}'), /TAG:@u/);
});

t.test('a command waits for a mark that is not applied yet', async (t) => {
  const { s, connect } = groups(12, [1, 3, 1]);
  const client = connect(s.leader(1));
  const { replica } = s.leader(1).server.node;
  say(client, ...setUp('i'));
  const { uses } = indexesOf(replica.keyspace).find('i');
  s.groups[1].until('the mark is appended', () => uses.markEntry > 0);
  t.equal(say(client, 'FT.ALIASADD other i'), 'OK');
});

t.test('a script there is refused once', async (t) => {
  const { s, connect, wait } = halfAgreed(4);
  const client = connect(s.leader(1), MAIN_PORT);
  const alter = () =>
    client.call(
      'EVAL',
      'return redis.call(unpack(ARGV))',
      0,
      ...words('FT.ALTER i SCHEMA ADD u TAG'),
    );
  t.match(JSON.stringify(alter()), /TRYAGAIN the index has been unused/);
  wait(300);
  t.equal(alter(), 'OK');
});

t.test('a change at the last moment renews the index everywhere, or finds none', async (t) => {
  const { s, connect, inEach, wait, untilMarked } = groups(5);
  const client = connect(s.leader(2));
  const outcomes = new Set();
  for (const line of ['FT.ALTER i SCHEMA ADD u TAG', 'FT.ALIASADD other i', 'FT.EXPLAIN i *'])
    for (const delay of [0, 50, 120]) {
      say(client, 'FLUSHALL', ...setUp('i'));
      untilMarked(2);
      wait(delay);
      const isRenewed = !/no such index|unknown index/i.test(JSON.stringify(say(client, line)));
      outcomes.add(isRenewed);
      wait(1000);
      t.same(
        inEach('FT._LIST'),
        Array(3).fill(isRenewed ? ['i'] : []),
        `${line} after ${delay} ms`,
      );
      t.same(inEach('DBSIZE'), Array(3).fill(isRenewed ? 1 : 0));
    }
  t.equal(outcomes.size, 2, 'some came in time, and some too late');
});

t.test('a restored group does not decide alone', async (t) => {
  const { s, connect, inGroup, wait } = groups(9);
  const node = s.leader(0);
  const { run, machine } = adminOn(s.groups[0]);
  say(connect(), ...setUp('i'));
  await run('backup', '--from', addressOf(node), 'first.bak');
  node.crash('kill');
  node.machine.disk.erase();
  node.machine.restart();
  await run('restore', '--dir', 'restored', '--addr', addressOf(node), 'first.bak');
  copyFolder(machine, 'restored', node.machine.world.files, '');
  node.machine.crash({ kind: 'kill' });
  node.restart();
  wait(6000);
  t.same([inGroup(0, 'FT._LIST'), inGroup(0, 'DBSIZE')], [['i'], 1]);
});

t.test('with external sharding, each group has its own index', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 10 }), []);
  const [own, other] = ['a', 'b'].map((digit) => digit.repeat(32));
  const group = s.start(1, ['--raft.sharding', 'yes', '--raft.external-sharding', 'yes']);
  group.form(own);
  const node = group.node(0);
  const listed = (id, first, last) => [
    id,
    1,
    1,
    first,
    last,
    1,
    7,
    `${id}00000001`,
    addressOf(node),
  ];
  const both = [...listed(other, 0, 8191), ...listed(own, 8192, 16383)];
  s.must(node, 'RAFT.SHARDGROUP', 'REPLACE', 2, ...both);
  s.must(node, ...words('HSET a t x'));
  s.must(node, ...words('FT.CREATE i TEMPORARY 1 SCHEMA t TAG'));
  pass(group, 2000);
  t.same([s.call(node, 'FT._LIST'), s.call(node, 'DBSIZE')], [[], 0]);
});
