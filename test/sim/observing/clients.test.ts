/** What clients see of each other: order of effects, pauses, subscriber counts, permissions. */
import t from 'tap';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { pass, scene } from '../scene.ts';
import { replicaOf } from '../upgrades/nodes.ts';
import { Listener } from './listener.ts';

t.test('a pipelined read runs after the commands that the write before it wakes', async (t) => {
  const { cluster, leader, followers } = scene(1);
  const waiter = new Listener(cluster, leader);
  for (const node of [leader, followers[0]]) {
    waiter.send('BLPOP q 0');
    t.strictSame(new Listener(cluster, node).send('RPUSH q a', 'LLEN q'), [1, 0]);
    t.strictSame(waiter.send(), [['q', 'a']]);
  }
});

t.test('a pipelined read does not repeat the notification of a write', async (t) => {
  const { cluster, leader, followers } = scene(2, ['--notify-keyspace-events', 'KA']);
  const subscriber = new Listener(cluster, followers[0]);
  subscriber.send('HELLO 3', 'SUBSCRIBE __keyspace@0__:k');
  new Listener(cluster, leader).send('SET k v', 'GET k');
  t.strictSame(subscriber.send(), [['message', '__keyspace@0__:k', 'set']]);
});

t.test('the longer and the stricter pause holds, and its clients count as blocked', async (t) => {
  const { cluster, leader } = scene(5);
  const [operator, client] = [new Listener(cluster, leader), new Listener(cluster, leader)];
  operator.send('MULTI', 'CLIENT PAUSE 2000 ALL', 'CLIENT PAUSE 10 WRITE', 'EXEC');
  t.strictSame(client.send('PING', 'GET k'), []);
  pass(cluster, 2000);
  t.strictSame(client.send(), ['PONG', null]);
  operator.send('CLIENT PAUSE 99999999999 WRITE', 'CLIENT PAUSE 10 WRITE');
  t.strictSame(client.send('GET k', 'SET k v'), [null]);
  t.strictSame(operator.info('blocked_clients'), ['1']);
  operator.send('CLIENT UNPAUSE');
  t.strictSame(client.send(), ['OK']);
});

t.test('after CLIENT NO-TOUCH only TOUCH uses a key', async (t) => {
  const { cluster, followers } = scene(6);
  const client = new Listener(cluster, followers[0]);
  client.send('SET k v', 'CLIENT NO-TOUCH ON');
  pass(cluster, 5000);
  t.ok(Number(client.send('GET k', 'OBJECT IDLETIME k')[1]) >= 5);
  t.strictSame(client.send('TOUCH k', 'OBJECT IDLETIME k'), [1, 0]);
});

t.test('permissions are refused in the words of Redis 7.4', async (t) => {
  const { cluster, leader } = scene(7, ['--acllog-max-len', '2']);
  const client = new Listener(cluster, leader);
  client.send('ACL SETUSER u on nopass +@all -set', 'AUTH u x');
  t.strictSame(client.sendRaw('GET k', 'PUBLISH c x', 'SET k v', 'ACL DRYRUN u GET k'), [
    new ErrorReply('NOPERM No permissions to access a key'),
    new ErrorReply('NOPERM No permissions to access a channel'),
    new ErrorReply("NOPERM User u has no permissions to run the 'set' command"),
    "User u has no permissions to access the 'k' key",
  ]);
  t.equal(client.send('ACL LOG').flat().length, 2);
  const [, log] = client.send("EVAL redis.call('get','b') 0", 'ACL LOG 1');
  t.match(String(log), /^count,1,reason,key,context,lua,object,b,username,u,/);
  for (const rule of ['+select|1 +@all', '+select|1\nuser', '(+select|1\n+@all)']) {
    t.strictSame(client.send(['ACL', 'SETUSER', 'v', rule]), ['ERR'], 'one rule stays one');
  }
  t.strictSame(client.send('COMMAND GETKEYS EVAL x 0', 'COMMAND GETKEYSANDFLAGS FCALL f 0'), [
    [],
    [],
  ]);
});

t.test('CLUSTER MYSHARDID is the same on all nodes', async (t) => {
  const { cluster } = scene(8);
  for (const node of cluster.nodes) {
    t.strictSame(new Listener(cluster, node).send('CLUSTER MYSHARDID'), [
      `${'c'.repeat(32)}00000000`,
    ]);
  }
});

t.test('level 1 does not know the names that level 2 adds', async (t) => {
  const { cluster, leader } = scene(9, ['--raft.max-feature-level', '1']);
  const client = new Listener(cluster, leader);
  t.match(client.sendRaw('RAFT CLUSTER MYSHARDID'), [{ text: /needs feature level 2/ }]);
  const script = ['EVAL', "return redis.pcall('cluster','myshardid').err", '0'];
  t.strictSame(client.sendRaw(script), ['ERR Unknown Redis command called from script']);
  t.match(client.sendRaw('ACL SETUSER u +get +cluster|myshardid'), [{ text: 'OK' }]);
  const { raft, store } = replicaOf(leader);
  const entry = Buffer.concat(store.pieces(raft.last, raft.last)).toString('latin1');
  t.match(entry, '+get');
  t.notMatch(entry, 'myshardid', 'the rule does not reach nodes that would reject it');
});

t.test('subcommands refuse surplus arguments', async (t) => {
  const { cluster, leader } = scene(10);
  const lines = ['CLIENT PAUSE 1 ALL x', 'SLOWLOG GET 1 2', 'PUBSUB CHANNELS a b', 'ACL LOG 1 2'];
  t.strictSame(new Listener(cluster, leader).send(...lines), ['ERR', 'ERR', 'ERR', 'ERR']);
});

t.test('the handshakes of nodes stay out of the slow log', async (t) => {
  const { cluster, leader } = scene(12, ['--slowlog-log-slower-than', '0']);
  const [entries] = new Listener(cluster, leader).send('SLOWLOG GET -1');
  const names = entries.map(([, , , [name]]) => name.toUpperCase());
  t.ok(names.includes('RAFT.CLUSTER'), 'it reaches back to before the nodes met');
  t.notOk(names.includes('RAFT.PEER'));
});
