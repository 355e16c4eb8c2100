import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { pipeline } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { addressOf, ShardedCluster } from './sharded-cluster.ts';

const MADE_UP = '1'.repeat(32);
const NODE = [`${MADE_UP}00000001`, 'nowhere:1111'];
/** Of the key `b`. */
const SLOT = 3300;

/** Clusters as RedisRaft's guide forms them, each with its `raft.slot-config`. */
function clusters(seed, size, slotConfigs, ...options) {
  const s = new ShardedCluster(new Simulation({ seed }), [
    '--cluster-enabled',
    'no',
    '--raft.sharding',
    'yes',
    ...options,
  ]);
  for (const [i, slots] of slotConfigs.entries())
    s.start(size, ['--raft.slot-config', slots]).form('abc'.charAt(i).repeat(32));
  return s;
}

/** Two clusters, of which the first has all slots. `open` makes it migrate SLOT to the second. */
function orchestrated(seed, size, options = []) {
  const external = ['--raft.external-sharding', 'yes', ...options];
  const s = clusters(seed, size, ['0:16383', '0:16383'], ...external);
  const leader = (i) => {
    s.groups[i].until(
      'there is a leader',
      () => s.groups[i].leader()?.server.services.sharding.store.leader,
    );
    return s.groups[i].leader();
  };
  const at = (i, ...words) => s.call(leader(i), ...words);
  const described = [0, 1].map((i) => at(i, 'RAFT.SHARDGROUP', 'GET'));
  const replace = (...ranges) => {
    const words = described.flatMap(([id, , nodes], i) => [
      id,
      ranges[i].length,
      nodes.length,
      ...ranges[i].flat(),
      ...nodes.flat(),
    ]);
    for (const i of [0, 1]) s.must(leader(i), 'RAFT.SHARDGROUP', 'REPLACE', 2, ...words);
    s.pass(300);
  };
  const rest = [
    [0, SLOT - 1, 1, 0],
    [SLOT + 1, 16383, 1, 0],
  ];
  replace([[0, 16383, 1, 0]], []);
  return {
    s,
    at,
    leader,
    open: () => replace([...rest, [SLOT, SLOT, 3, 7]], [[SLOT, SLOT, 2, 7]]),
    close: () => replace(rest, [[SLOT, SLOT, 1, 0]]),
    cancel: () => replace([[0, 16383, 1, 0]], []),
    migrate: (...keys) => at(0, 'MIGRATE', '', '', '', '', '', 'KEYS', ...keys),
    talk: (node, ...commands) => pipeline(s.groups[0], s.client(node), ...commands),
  };
}

t.test('ADD and REPLACE list groups that need not exist', async (t) => {
  const s = clusters(1, 1, ['0:5000'], '--raft.follower-proxy', 'yes');
  const run = (...words) => s.call(s.leader(0), ...words);
  const group = (...words) => run('RAFT.SHARDGROUP', ...words);
  t.same(group('GET'), [
    s.id(0),
    [[0, 5000, 1]],
    [[run('CLUSTER', 'MYID'), addressOf(s.leader(0))]],
  ]);
  t.equal(group('ADD', 'short', 0, 0), '-ERR shard group id must be 32 characters (argv[2])');
  t.equal(
    group('ADD', MADE_UP, 1, 1, 9, 8, 1, 0, ...NODE),
    '-ERR failed to parse slot range (argv[5]:argv[8])',
  );
  t.equal(group('ADD', MADE_UP, 0, 1, NODE[0], 'x'), '-ERR failed to parse node address (argv[6])');
  t.match(group('ADD', MADE_UP, 2, 1, 0), /wrong number of arguments/);
  t.match(group('ADD', MADE_UP, 1, 1, 5000, 6000, 1, 0, ...NODE), /^-ERR invalid shardgroup conf/);
  t.match(group('ADD', MADE_UP, 1, 1, 6000, 7000, 2, 0, ...NODE), /need raft.external-sharding/);
  t.equal(group('ADD', MADE_UP, 1, 1, 5001, 16383, 1, 0, ...NODE), 'OK');
  t.equal(group('ADD', MADE_UP, 0, 0), '-ERR Invalid ShardGroup Update');
  t.equal(run('GET', 'foo'), '-MOVED 12182 nowhere:1111');
  t.same([run('SET', 'b', 1), run('SCRIPT', 'FLUSH')], ['OK', 'OK']);
  t.match(group('REPLACE', 1, MADE_UP, 1, 1, 0, 16383, 1, 0, ...NODE), /^-ERR slot 0 is held by/);
  t.match(
    group('REPLACE', 1, MADE_UP, 2, 0, 0, 1, 3, 0, 1, 1, 1, 0),
    /: slot marked for resharding$/,
  );
  t.match(group('REPLACE', 1, MADE_UP, 0, 0, 'more'), /extra arguments/);
  t.equal(group('REPLACE', 1, s.id(0), 1, 0, 0, 16383, 1, 0), 'OK');
  t.same([run('GET', 'foo'), run('GET', 'b')], [null, '1']);
  run('CONFIG', 'SET', 'raft.sharding', 'no');
  t.equal(group('GET'), '-ERR RedisRaft sharding not enabled');
});

t.test('LINK joins clusters, which then follow the leaders of each other', async (t) => {
  const s = clusters(2, 3, ['0:8000', '8001:16383', '8000:8001']);
  const follower = (i) => s.groups[i].nodes.find((node) => node !== s.leader(i));
  const link = (from, to) =>
    s.call(s.leader(from), 'RAFT.SHARDGROUP', 'LINK', addressOf(follower(to)));
  t.match(link(0, 2), /^-ERR failed to connect to cluster for link/);
  t.same([link(0, 1), link(1, 0)], ['OK', 'OK']);
  t.match(s.call(follower(0), 'RAFT.SHARDGROUP', 'GET'), /^-MOVED /);
  s.leader(1).crash('kill');
  const next = s.leader(1);
  s.pass(2000);
  t.equal(s.call(s.leader(0), 'GET', 'foo'), `-MOVED 12182 ${addressOf(next)}`);
  t.equal(s.move(0, 1, SLOT), 'OK');
});

t.test('an orchestrator moves a slot key by key, with deadlines', async (t) => {
  const { s, at, leader, open, close, migrate, talk } = orchestrated(3, 3);
  t.same([at(0, 'SET', 'b', 1, 'EX', 1000), at(0, 'MSET', '{b}2', 2, '{b}3', 3)], ['OK', 'OK']);
  at(0, 'SET', 'foo', 'stays');
  const deadline = at(0, 'PEXPIRETIME', 'b');
  t.equal(migrate('b'), '-ERR keys are not migratable');
  open();
  t.match(at(0, 'RAFT.SLOTS', 'MOVE', s.id(1), 1), /^-ERR an orchestrator makes the slot map/);
  t.match(
    at(0, 'CLUSTER', 'NODES'),
    new RegExp(`myself,master .* 0-16383 \\[${SLOT}->-${s.id(1)}`),
  );
  const [cursor, found] = at(0, 'RAFT.SCAN', 0, `1,${SLOT}-4000`);
  t.same(
    [cursor, found.sort()],
    [
      '0',
      [
        ['b', SLOT],
        ['{b}2', SLOT],
        ['{b}3', SLOT],
      ],
    ],
  );
  const listed = leader(1);
  listed.crash('kill');
  leader(1);
  t.equal(migrate('b', '{b}none'), 'OK');
  listed.restart();
  s.pass(2000);
  t.equal(at(0, 'GET', 'b'), `-ASK ${SLOT} ${addressOf(listed)}`);
  t.same([at(0, 'MGET', 'b', '{b}2'), at(0, 'INCR', '{b}2')], ['-TRYAGAIN', 3]);
  t.same(talk(leader(0), ['MULTI'], ['GET', 'b'], ['EXEC']), ['OK', 'QUEUED', 'ASK']);
  t.same(talk(listed, ['ASKING'], ['GET', 'b']), ['OK', 'ASK']);
  const asking = (...commands) => talk(leader(1), ['ASKING'], ...commands).slice(1);
  t.same(asking(['INCR', 'b'], ['GET', 'b']), [2, 'MOVED']);
  t.same(asking(['GET', '{b}2']), ['TRYAGAIN']);
  t.same(asking(['MULTI'], ['GET', 'b'], ['INCR', 'b'], ['EXEC']).at(-1), ['2', 3]);
  t.equal(migrate('{b}2', '{b}3'), 'OK');
  close();
  t.same(at(1, 'MGET', 'b', '{b}2', '{b}3'), ['3', '3', '3']);
  t.equal(at(1, 'PEXPIRETIME', 'b'), deadline);
  t.match(at(0, 'GET', 'b'), /^-MOVED 3300 /);
  t.equal(at(0, 'DBSIZE'), 1);
  for (const group of s.groups) t.equal(new Set(group.converge()).size, 1);
});

t.test('keys stay locked after a failure, until MIGRATE or the map ends it', async (t) => {
  const { s, at, leader, open, cancel, migrate } = orchestrated(4, 1);
  at(0, 'MSET', 'b', 1, '{b}2', 2);
  const payload = at(0, 'DUMP', 'b');
  t.equal(at(1, 'RAFT.IMPORT', 1, 7, 'b', payload), '-ERR not an importing slot');
  open();
  s.simulation.network.isolate(leader(1).machine.name);
  t.match(migrate('b', '{b}2'), /^-ERR failed to connect to cluster for migrate/);
  s.simulation.network.healAll();
  t.equal(at(0, 'SAVE'), 'OK');
  const source = leader(0);
  source.crash('kill');
  source.restart();
  t.same([at(0, 'GET', 'b'), at(0, 'SET', 'b', 5)], ['-TRYAGAIN', '-TRYAGAIN']);
  t.match(at(0, 'EVAL', 'return redis.call("DEL", "b")', 0), /TRYAGAIN/);
  t.equal(migrate('b'), 'OK');
  t.equal(at(1, 'RAFT.IMPORT', 99, 8, 'b', payload), '-ERR invalid migration_session_key');
  t.equal(at(1, 'RAFT.IMPORT', 99, 7, '{b}4', payload), 'OK');
  t.equal(migrate('{b}2'), '-ERR RAFT.IMPORT failed: ERR invalid term');
  cancel();
  t.equal(at(0, 'GET', '{b}2'), '2');
});

t.test('a repeated import does not undo what clients have written since the first', async (t) => {
  const { at, talk, leader, open, cancel } = orchestrated(4, 1);
  const asking = (...words) => talk(leader(1), ['ASKING'], words)[1];
  at(0, 'MSET', 'b', 1, '{b}2', 5);
  const [one, five] = [at(0, 'DUMP', 'b'), at(0, 'DUMP', '{b}2')];
  const afterImport = (payload) => {
    t.equal(at(1, 'RAFT.IMPORT', 1, 7, 'b', payload), 'OK');
    return asking('GET', 'b');
  };
  open();
  t.equal(afterImport(one), '1');
  asking('INCR', 'b');
  t.equal(afterImport(one), '2');
  asking('DEL', 'b');
  t.equal(afterImport(one), 'TRYAGAIN', 'a deleted key stays deleted');
  t.equal(afterImport(five), '5', 'another value is stored');
  asking('INCR', 'b');
  cancel();
  open();
  t.equal(afterImport(five), '5', 'a new migration stores it again');
});

t.test('the standalone port answers a refusal that the next command has passed', async (t) => {
  const { s, at, leader, open } = orchestrated(4, 1, STANDALONE);
  at(0, 'SET', 'b', 1);
  open();
  const replies = new PlainClient(s.simulation, leader(0)).pipeline([
    ['SET', '{b}absent', 1],
    ['MSET', 'b', 2, '{b}absent', 2],
    ['INCR', 'b'],
  ]);
  t.match(replies, [/^-TRYAGAIN/, /^-TRYAGAIN/, 2]);
});
