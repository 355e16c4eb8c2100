/** Which invalidations a caching client gets: in Redis, at the leader, and through a follower. */
import { once } from 'node:events';
import net from 'node:net';
import t from 'tap';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { RedisServer } from '../../commands/redis-server.ts';
import { redis8, skipWithoutRedis8 } from '../../support/redis-8.ts';
import { handOver, pass, scene } from '../scene.ts';
import { type Line, Listener, split } from './listener.ts';

const INVALID = ['invalidate', ['k']];
const ON = 'CLIENT TRACKING ON';
const NOLOOP = `${ON} NOLOOP`;
const READ = "return redis.call('GET','k')";

/** A pipeline; the invalidations that it causes; those after another client has changed `k`. */
const CASES: readonly (readonly [lines: readonly Line[], own: number, later: number])[] = [
  [[NOLOOP, 'SET k 1', 'GET k'], 0, 1],
  [[NOLOOP, 'GET k', 'SET k 1'], 0, 0],
  [[ON, 'SET k 1', 'GET k'], 0, 1],
  [[ON, 'GET k', 'SET k 1', 'GET k'], 1, 1],
  [[NOLOOP, 'MULTI', 'SET k 1', 'GET k', 'EXEC'], 0, 1],
  [[ON, 'MULTI', 'GET k', 'SET k 1', 'EXEC'], 1, 0],
  [[ON, 'WATCH w', 'MULTI', 'GET a', 'PING', 'MGET b k', 'EXEC'], 0, 1],
  [[ON, 'MULTI', ['EVAL', "redis.call('GET','a')", '0'], 'SET b 1', 'GET k', 'EXEC'], 0, 1],
  [[ON, 'MULTI', 'GET k', 'DISCARD'], 0, 0],
  [['MULTI', ON, 'GET k', 'EXEC'], 0, 1],
  [[`${NOLOOP} BCAST`, 'SET k 1'], 0, 1],
  [[ON, 'WATCH k'], 0, 0],
  [[ON, ['EVAL', READ, '0']], 0, 1],
  [[ON, ['EVAL_RO', READ, '0']], 0, 1],
  [[ON, ['EVAL', 'return 1', '1', 'k']], 0, 0],
  [[NOLOOP, ['EVAL', `redis.call('SET','k',1) ${READ}`, '1', 'k']], 0, 1],
  [['AUTH ann x', NOLOOP, 'MULTI', 'SET k 1', 'GET k', 'EXEC'], 0, 1],
  [[`${ON} OPTIN`, 'CLIENT CACHING YES', 'MULTI', 'PTTL k', 'EXEC', 'GET a'], 0, 1],
  [[`${ON} OPTIN`, 'CLIENT CACHING YES', 'GET a', 'GET k'], 0, 0],
  [[`${ON} OPTOUT`, 'CLIENT CACHING NO', ['EVAL', READ, '0']], 0, 0],
  [[`${ON} OPTIN`, 'CLIENT CACHING YES', 'CLIENT TRACKING OFF', `${ON} OPTOUT`, 'GET k'], 0, 1],
  [[ON, 'GET k', 'CLIENT TRACKING OFF'], 0, 0],
];
const USER = 'ACL SETUSER ann on nopass ~k +@all';

function count(heard: readonly unknown[]): number {
  return heard.filter((one) => JSON.stringify(one) === JSON.stringify(INVALID)).length;
}

t.test('the expected counts are those of Redis', { skip: skipWithoutRedis8() }, async (t) => {
  const redis = await RedisServer.start(redis8());
  t.teardown(() => redis.stop());
  await redis.call(...split(USER));
  for (const [lines, own, later] of CASES) {
    const socket = net.connect(redis.port, '127.0.0.1');
    let text = '';
    socket.on('data', (chunk) => {
      text += chunk;
    });
    const send = async (sent: readonly Line[]): Promise<number> => {
      socket.write(
        Buffer.concat([...sent, 'ECHO the-end'].map((line) => encodeCommand(split(line)))),
      );
      while (!text.includes('the-end')) await once(socket, 'data');
      const found = text.split('invalidate').length - 1;
      text = '';
      return found;
    };
    const first = await send(['HELLO 3', ...lines]);
    await redis.call('SET', 'k', '2');
    t.strictSame([first, await send([])], [own, later], lines.join('; '));
    socket.destroy();
  }
});

for (const where of ['leader', 'follower', 'READONLY follower']) {
  t.test(`keys are tracked when they are read, at a ${where}`, async (t) => {
    const { cluster, leader, followers, other } = scene(1);
    cluster.ask(other, split(USER));
    for (const [lines, own, later] of CASES) {
      const client = new Listener(cluster, where === 'leader' ? leader : followers[0]);
      client.send('HELLO 3', where.startsWith('READONLY') ? 'READONLY' : 'PING');
      const first = count(client.send(...lines));
      cluster.ask(other, ['SET', 'k', '2']);
      t.strictSame([first, count(client.send())], [own, later], lines.join('; '));
      client.close();
    }
  });
}

t.test('an invalidation comes between the write and the next read', async (t) => {
  const { cluster, leader } = scene(2);
  const client = new Listener(cluster, leader);
  client.send('HELLO 3', ON);
  t.strictSame(client.send('GET k', 'SET k 1', 'GET k'), [null, 'OK', INVALID, '1']);
});

t.test('NOLOOP holds at a follower that applies a write before its reply arrives', async (t) => {
  const { cluster, followers } = scene(3);
  const { proxyLinks } = followers[1].server;
  const opened = t.capture(proxyLinks, 'open', proxyLinks.open);
  handOver(cluster, followers[1]);
  const client = new Listener(cluster, followers[0]);
  client.send('HELLO 3', `${NOLOOP} BCAST`, 'SET k 0');
  const sockets = opened().map(({ args: [socket] }) => socket.peer);
  for (const socket of sockets) socket.pause();
  t.strictSame(client.send('SET k 1', 'SET k 2'), []);
  for (const socket of sockets) socket.resume();
  t.strictSame(client.send(), ['OK', 'OK']);
});

t.test('NOLOOP does not hide that a key expires', async (t) => {
  const { cluster, leader } = scene(3, ['--enable-debug-command', 'yes']);
  const client = new Listener(cluster, leader);
  client.send('HELLO 3', `${NOLOOP} BCAST`);
  client.send('DEBUG SET-ACTIVE-EXPIRE 0');
  t.equal(count([...client.send('SET k v PX 1'), ...client.send('SET other v')]), 1);
});

t.test('tracking-table-max-keys invalidates the oldest keys', async (t) => {
  const { cluster, leader } = scene(4);
  const [client, operator] = [new Listener(cluster, leader), new Listener(cluster, leader)];
  client.send('HELLO 3', ON, 'MGET k a b');
  t.strictSame(operator.info('tracking_clients', 'tracking_total_keys'), ['1', '3']);
  operator.send('CONFIG SET tracking-table-max-keys 2');
  t.strictSame(client.send(), [INVALID]);
});

t.test('a proxied client drops its cache when the leader can no longer tell it', async (t) => {
  const { cluster, leader, followers, other } = scene(5);
  const client = new Listener(cluster, followers[0]);
  client.send('HELLO 3', ON, 'GET k');
  cluster.ask(other, ['FLUSHALL']);
  t.strictSame(client.send(), [['invalidate', null]], 'a flush');
  client.send('GET k');
  for (const { transport } of leader.server?.clients.relayed ?? [])
    leader.machine.call(() => transport.close());
  pass(cluster, 1000);
  t.strictSame(client.send(), [['invalidate', null]], 'a broken link');
  client.send('GET k');
  handOver(cluster, followers[1] ?? leader);
  t.strictSame(client.send()[0], ['invalidate', null], 'another leader');
});

t.test('at level 1 a follower tracks the keys that proxied commands name', async (t) => {
  const { cluster, leader, followers, other } = scene(6, ['--raft.max-feature-level', '1']);
  const client = new Listener(cluster, followers[0]);
  client.send('HELLO 3', ON, 'MULTI', 'GET k', 'EXEC');
  t.strictSame(new Listener(cluster, leader).info('tracking_total_keys'), ['0']);
  cluster.ask(other, ['SET', 'k', '2']);
  t.strictSame(client.send(), [INVALID]);
});
