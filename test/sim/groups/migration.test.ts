import t from 'tap';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pipeline } from '../scene.ts';
import { ShardedCluster, sharded } from './sharded-cluster.ts';

const PLAIN = ['--cluster-enabled', 'no'];

/** Adds a cluster of its own to migrate to. */
function withTarget(s: ShardedCluster) {
  const cluster = s.start(1, PLAIN);
  cluster.form();
  const target = cluster.node(0);
  const words = (key, ...options) =>
    ['MIGRATE', target.address.host, target.address.port, key, 0, 5000, ...options].map(String);
  return { s, target, words, there: (...command) => s.call(target, ...command) };
}

function unsharded(seed, size = 1) {
  const s = new ShardedCluster(new Simulation({ seed }), PLAIN);
  s.start(size).form();
  const here = (...command) => s.call(s.groups[0].leader(), ...command);
  return { ...withTarget(s), here };
}

t.test('keys move with their times to live, and only if the target has them', async (t) => {
  const { s, words, here, there } = unsharded(1, 3);
  const follower = s.groups[0].nodes.find((node) => !node.leads);
  here('MSET', 'a', 1, 'b', 2, 'c', 3);
  here('EXPIRE', 'a', 100);
  t.equal(s.call(follower, ...words('a')), 'OK');
  t.same([here('EXISTS', 'a'), there('GET', 'a'), there('TTL', 'a')], [0, '1', 100]);
  t.equal(here(...words('a')), 'NOKEY');
  t.equal(here(...words('b', 'COPY')), 'OK');
  t.match(
    here(...words('', 'KEYS', 'b', 'c', 'none')),
    /^-ERR Target instance replied with error: BUSYKEY/,
  );
  t.same([here('KEYS', '*'), there('DBSIZE')], [['b'], 3]);
  t.match(here(...words('b', 'KEYS', 'b')), /must be set to the empty string/);
  t.equal(here(...words('b', 'AUTH')), '-ERR syntax error');
  there('ACL', 'SETUSER', 'ann', 'on', '>keys', '+@all', '~*');
  t.match(here(...words('b', 'REPLACE', 'AUTH2', 'ann', 'wrong')), /WRONGPASS/);
  const client = s.client(s.groups[0].leader());
  t.same(
    pipeline(
      s.groups[0],
      client,
      ['SET', 'b', 'new'],
      words('b', 'AUTH2', 'ann', 'keys', 'REPLACE'),
      ['GET', 'b'],
    ),
    ['OK', 'OK', null],
  );
  t.equal(there('GET', 'b'), 'new');
});

t.test('a key stays if the target is silent, absent or the cluster itself', async (t) => {
  const { s, target, words, here } = unsharded(2);
  here('SET', 'a', 1);
  const { host, port } = s.groups[0].leader().address;
  t.match(here('MIGRATE', host, port, 'a', 0, 1000, 'REPLACE'), /^-TRYAGAIN a key has changed/);
  t.match(here('MIGRATE', host, 'none', 'a', 0, 1000), /^-IOERR /);
  t.match(here(...words('a').with(4, '99')), /DB index is out of range/);
  s.simulation.network.isolate(target.machine.name);
  t.match(here(...words('a')), /^-IOERR /);
  t.equal(here('GET', 'a'), '1');
});

t.test('a connection is kept for a while, and only for the same login', async (t) => {
  const { s, target, words, here, there } = unsharded(6);
  const cached = () => /migrate_cached_sockets:(\d+)/.exec(here('INFO', 'stats'))?.[1];
  here('MSET', 'a', 1, 'b', 2, 'c', 3);
  there('CONFIG', 'SET', 'requirepass', 'pw');
  t.equal(here(...words('a', 'AUTH', 'pw')), 'OK');
  t.match(here(...words('b')), /NOAUTH/);
  t.same([here(...words('b', 'AUTH', 'pw')), cached()], ['OK', '1']);
  const names = [s.groups[0].leader(), target].map(({ machine }) => machine.name);
  s.simulation.network.breakConnections(names[0], names[1], 'half-open');
  t.equal(here(...words('c', 'AUTH', 'pw')), 'OK');
  s.pass(11_000);
  t.equal(cached(), '0');
});

t.test('what happens to keys on their way is not lost', async (t) => {
  const { s, target, words, here, there } = unsharded(3, 3);
  const follower = s.groups[0].nodes.find((node) => !node.leads);
  here('MSET', 'counter', 1, 'deleted', 1);
  here('XADD', 'stream', '1-1', 'f', 'v');
  here('XGROUP', 'CREATE', 'stream', 'g', 0);
  s.simulation.network.clog(follower.machine.name, target.machine.name, 1000);
  const migration = new Pending(
    s.client(follower),
    ...words('', 'KEYS', 'counter', 'deleted', 'stream'),
  );
  s.pass(300);
  t.same([here('INCR', 'counter'), here('DEL', 'deleted')], [2, 1]);
  here('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'stream', '>');
  s.groups[0].leader().crash('kill');
  s.groups[0].until('MIGRATE ends', () => migration.outcome !== null);
  t.equal(migration.reply, 'OK');
  t.same([here('DBSIZE'), there('MGET', 'counter', 'deleted')], [0, ['2', null]]);
  t.equal(there('XPENDING', 'stream', 'g')[0], 1);
});

t.test('two migrations of one key do not delete it at the target', async (t) => {
  const { s, words, here, there } = unsharded(4);
  here('SET', 'a', 1);
  const both = [0, 1].map(
    () => new Pending(s.client(s.groups[0].leader()), ...words('a', 'REPLACE')),
  );
  s.pass(1000);
  t.same([both.map(({ reply }) => reply), there('GET', 'a')], [['OK', 'OK'], '1']);
});

t.test('in a sharded cluster it goes by the slot of its keys', async (t) => {
  const { s, words, there } = withTarget(sharded(5, [1, 1]));
  const [a, b] = [s.leader(0), s.leader(1)];
  s.must(a, 'MSET', '{b}1', 1, '{b}2', 2);
  t.match(s.call(b, ...words('{b}1')), /^-MOVED 3300 /);
  t.match(s.call(a, ...words('', 'KEYS', 'b', 'f')), /^-CROSSSLOT /);
  t.equal(s.call(a, ...words('{b}1')), 'OK');
  s.must(b, 'CONFIG', 'SET', 'raft.follower-proxy', 'yes');
  t.equal(s.call(b, ...words('{b}2')), 'OK');
  t.same([s.call(a, 'DBSIZE'), there('MGET', '{b}1', '{b}2')], [0, ['1', '2']]);
});

t.test(
  'a refusal after the keys were sent does not pass for a MIGRATE that has not run',
  async (t) => {
    const { s, words, here, there } = unsharded(3);
    here('SET', 'a', 1);
    const { space } = s.groups[0].leader().server.node.replica;
    Object.defineProperty(space, 'refusal', {
      get: () =>
        s.groups[1].leader().server.node.replica.keyspace.size > 0
          ? new ErrorReply('MISCONF full')
          : null,
    });
    t.match(here(...words('a')), /^-IOERR .*MISCONF.*with REPLACE/);
    t.same([here('GET', 'a'), there('GET', 'a')], ['1', '1']);
  },
);

t.test('on a restarted node it waits until the feature level is known', async (t) => {
  const { s, words, here, there } = unsharded(7, 3);
  const follower = s.groups[0].nodes.find((node) => !node.leads);
  here('SET', 'a', 1);
  follower.crash('kill');
  s.simulation.network.clog(s.groups[0].leader().machine.name, follower.machine.name, 300);
  follower.restart();
  s.pass(50);
  const migration = new Pending(s.client(follower), ...words('a'));
  s.pass(3000);
  t.same([migration.reply, there('GET', 'a')], ['OK', '1']);
});
