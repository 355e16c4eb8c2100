import t from 'tap';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { pass } from '../scene.ts';
import { AclCluster, BOSS, NODE_PASSWORD, PEERS, WITH_FILE } from './acl-cluster.ts';

const OPTIONS = [...PEERS, ...WITH_FILE, ...NODE_PASSWORD];
const LINES = '--user default off --user boss on >secret ~* &* +@all'.split(' ');
const fileWith = (password: string): string => `${BOSS}user app on >${password} +ping +psync\n`;

t.test(
  'a file is enforced before there is a cluster, and precedes the first ACL SETUSER',
  async (t) => {
    for (const level of ['1', '2']) {
      const acl = new AclCluster([...WITH_FILE, '--raft.max-feature-level', level], BOSS);
      t.same(acl.run(0, 'CONFIG SET timeout 1', 'AUTH boss secret', 'ACL USERS'), [
        'NOAUTH',
        'OK',
        ['boss', 'default'],
      ]);
      pass(acl.cluster, 100);
      const replies = acl.run(
        0,
        'AUTH boss secret',
        'RAFT.CLUSTER INIT',
        'ACL SETUSER x',
        'ACL USERS',
      );
      t.same(replies[3], ['boss', 'default', 'x']);
      t.same(acl.run(0, 'SET a 1'), ['NOAUTH']);
    }
  },
);

t.test('nodes with default off form a cluster if they can log in, or log the remedy', async (t) => {
  for (const source of [WITH_FILE, LINES]) {
    for (const login of [NODE_PASSWORD, ['--masteruser', 'boss', '--masterauth', 'secret']]) {
      const acl = new AclCluster([...PEERS, ...source, ...login], BOSS).settle();
      loseVolume(acl.cluster.node(2));
      acl.restart(2, BOSS);
      for (const i of [0, 1, 2]) {
        t.same(acl.run(i, 'SET a 1', 'AUTH boss secret', 'SET a 1'), ['NOAUTH', 'OK', 'OK']);
      }
    }
    const { cluster, log } = new AclCluster([...PEERS, ...source], BOSS);
    pass(cluster, 5000);
    t.match(log.join('\n'), /NOAUTH.*raft.cluster-password/);
  }
});

t.test('an edited line takes effect once, and other users stay as they are', async (t) => {
  const acl = new AclCluster(OPTIONS, fileWith('a')).settle();
  acl.admin('ACL SETUSER other on >x');
  acl.restart(0, fileWith('b'));
  t.same(acl.valid('app', 'a', 'b'), ['b']);
  acl.admin('ACL SETUSER app resetpass >c');
  acl.restart(0);
  acl.restart(1, fileWith('b'));
  acl.restart(2);
  t.same(acl.valid('app', 'a', 'b', 'c'), ['c']);
  t.match(acl.log.join('\n'), /ACL users differ from \S*users.acl: app\./);
  acl.restart(0, BOSS);
  t.same(acl.admin('ACL USERS'), ['boss', 'default', 'other']);
  t.equal(new Set(acl.cluster.converge()).size, 1);
});

t.test('a stale file brings no password back, but a rollback does', async (t) => {
  const acl = new AclCluster(OPTIONS, fileWith('a')).settle();
  acl.restart(0, fileWith('b'));
  acl.restart(0, fileWith('c'));
  for (const i of [0, 1, 2]) acl.admin('SAVE', i);
  acl.restart(1, fileWith('b'));
  loseVolume(acl.cluster.node(2));
  acl.restart(2, fileWith('a'));
  acl.restart(2, `${fileWith('a')}user new on >n`);
  t.same([acl.valid('app', 'a', 'b', 'c'), acl.valid('new', 'n')], [['c'], ['n']]);
  acl.restart(0, fileWith('b'));
  t.same(acl.valid('app', 'a', 'b', 'c'), ['b']);
});

t.test('user lines that are added or edited take effect when all nodes restart', async (t) => {
  const acl = new AclCluster(PEERS).settle();
  acl.run(0, 'ACL SETUSER app on >a');
  acl.options.push('--user', 'app', 'on', '');
  for (const password of ['b', 'c']) {
    acl.options.splice(-1, 1, `>${password}`);
    for (const node of acl.cluster.nodes) acl.start(node);
    t.same(acl.settle().valid('app', 'a', 'b', 'c'), [password]);
  }
});

t.test('what ACL SAVE writes is no edit, and ACL LOAD replaces all users', async (t) => {
  const acl = new AclCluster(OPTIONS, fileWith('a')).settle();
  for (const command of [
    'SETUSER app resetpass >b',
    'SAVE',
    'SETUSER app resetpass >c',
    'SETUSER x',
  ]) {
    t.equal(acl.admin(`ACL ${command}`), 'OK');
  }
  acl.restart(0);
  t.same(acl.valid('app', 'a', 'b', 'c'), ['c']);
  t.equal(acl.admin('ACL LOAD'), 'OK');
  t.same(acl.valid('app', 'a', 'b', 'c'), ['b']);
  t.same(acl.admin('ACL USERS'), ['app', 'boss', 'default']);
});

t.test('level 1 logs only what balsa 0.1 knows, and raising it changes no user', async (t) => {
  const acl = new AclCluster([...OPTIONS, '--raft.max-feature-level', '1'], fileWith('a')).settle();
  for (const command of [
    'LOAD',
    'SAVE',
    'SETUSER app resetpass >b alldbs (+cluster|myshardid +raft.slots -@json +get)',
  ]) {
    t.equal(acl.admin(`ACL ${command}`), 'OK');
  }
  const replica = acl.cluster.leader()?.server?.node.replica;
  const log = Buffer.concat(replica?.store.pieces(1, replica.raft.last) ?? []).latin1Slice();
  t.match(log, /raft.user-first.*raft.user-replace.*\(\+get\)/s);
  t.notMatch(log, /psync|alldbs|myshardid|raft.slots|json|user-source/);
  acl.options.splice(-2);
  for (const i of [0, 1, 2]) acl.restart(i);
  t.same(acl.settle().valid('app', 'a', 'b'), ['b']);
  acl.restart(1, fileWith('c'));
  t.same(acl.valid('app', 'a', 'b', 'c'), ['c']);
  t.match(String(acl.admin('ACL LIST')), '-@all +ping +psync');
});

t.test('at level 1 scripts know no command that balsa 0.1 lacks', async (t) => {
  const acl = new AclCluster([...PEERS, '--raft.max-feature-level', '1']).settle();
  const call = (name) => acl.admin(`EVAL return(redis.pcall('${name}','x').err) 0`);
  t.match(call('nosuchcommand'), /Unknown Redis command/);
  for (const name of ['raft.slots', 'raft.shardgroup', 'raft.load', 'migrate', 'replicaof'])
    t.equal(call(name), call('nosuchcommand'), name);
});

t.test('one rule cannot become several, at any level', async (t) => {
  for (const level of ['1', '2']) {
    const { cluster } = new AclCluster([...PEERS, '--raft.max-feature-level', level]).settle();
    for (const rule of [
      '+select|1 +@all',
      '+select|1\nuser eve on nopass +@all',
      '(+select|1\t+@all)',
    ]) {
      t.throws(() => cluster.ask(cluster.client(), ['ACL', 'SETUSER', 'u', rule]), /Syntax error/);
    }
  }
});

t.test('a line that a new node brings takes effect only when a member gets it', async (t) => {
  const acl = new AclCluster(OPTIONS, BOSS).settle();
  loseVolume(acl.cluster.node(2));
  acl.restart(2, fileWith('a'));
  t.same(acl.valid('app', 'a'), []);
  acl.restart(0, fileWith('a'));
  t.same(acl.valid('app', 'a'), ['a']);
  acl.restart(0, '');
  t.same(acl.run(0, 'PING', 'AUTH app a'), ['NOAUTH', 'OK'], 'an empty file changes nothing');
});

t.test('a relative aclfile is looked for in dir, then in the working directory', async (t) => {
  const acl = new AclCluster(WITH_FILE, BOSS);
  const node = acl.cluster.node(0);
  node.machine.call(({ files }) => files.makeDirectory('data'));
  pass(acl.cluster, 100);
  acl.options.push('--dir', 'data');
  acl.start(node);
  t.same(acl.run(0, 'PING', 'AUTH boss secret'), ['NOAUTH', 'OK']);
  node.machine.call(({ files }) => files.rename('users.acl', 'data/users.acl'));
  pass(acl.cluster, 100);
  acl.start(node, 'user default on nopass +@all');
  t.same(acl.run(0, 'PING', 'AUTH boss secret'), ['NOAUTH', 'OK']);
});
