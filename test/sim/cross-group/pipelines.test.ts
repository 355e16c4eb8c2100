import t from 'tap';
import { WITH_ERRORS } from '../standalone/plain-client.ts';
import { threeGroups } from './three-groups.ts';

/** Keys of the groups 0, 1 and 2 in turns. */
const keys = (name, count = 12) =>
  Array.from({ length: count }, (_, i) => `{${'bca'[i % 3]}}${name}${i}`);
const each = (command, name, ...rest) => keys(name).map((key) => [command, key, ...rest]);
const codes = (replies) => replies.map((reply) => String(reply).split(' ')[0]);
const fourTimes = (...replies) => [...replies, ...replies, ...replies, ...replies];

const { s, connect, follower, records } = threeGroups(1);
const { counters } = follower().server.services.sharding.crossGroup;
const client = connect();
client.call('MSET', 'a', 1, 'b', 1, 'c', 1);

t.test('commands of a batch see each other, and fail singly', async (t) => {
  const { writes } = counters;
  const replies = client.pipeline([
    ['INCR', 'a'],
    ['LPUSH', 'b', 'x'],
    ['SET', 'c', 1, 'NONSENSE'],
    ['SELECT', 1],
    ['APPEND', 'a', 'other'],
    ['SELECT', 0],
    ['INCRBYFLOAT', 'c', 0.5],
    ['MGET', 'a', 'b', 'c'],
  ]);
  t.same(codes(replies), ['2', '-WRONGTYPE', '-ERR', 'OK', '5', 'OK', '1.5', '2,1,1.5']);
  t.equal(counters.writes, writes + 1);
});

t.test('the clients of one node share batches, and never meet a lock', async (t) => {
  const clients = Array.from({ length: 10 }, () => connect());
  const { writes, retries } = counters;
  for (const one of clients) one.sendAll(each('INCR', 'shared'));
  s.pass(500);
  t.same(client.pipeline(each('GET', 'shared')), Array(12).fill('10'));
  t.ok(counters.writes - writes <= 4, `${counters.writes - writes} transactions`);
  t.same([counters.retries, records()], [retries, [0, 0, 0]]);
});

t.test('a command that does not qualify keeps its place', async (t) => {
  const sum = [
    'EVAL',
    "return redis.call('GET', KEYS[1]) + redis.call('GET', KEYS[2])",
    2,
    ...keys('n', 2),
  ];
  const replies = client.pipeline([...each('INCR', 'n'), sum, ...each('INCR', 'n'), sum]);
  t.same([replies[12], replies[25]], [2, 4]);
});

t.test('scripts behind one that needs another group run in their order', async (t) => {
  const script = "redis.call('GET', ARGV[1]) return redis.call('RPUSH', KEYS[1], ARGV[2])";
  const numbers = ['1', '2', '3', '4', '5'];
  client.pipeline(numbers.map((n) => ['EVAL', script, 1, '{b}order', n === '1' ? 'a' : 'b', n]));
  t.same(client.call('LRANGE', '{b}order', 0, -1), numbers);
});

t.test('large replies are not lost, and their pipeline writes once', async (t) => {
  for (const key of ['{b}large', '{c}large']) {
    client.call('SETRANGE', key, 1_100_000, 'x');
    const replies = client.pipeline([...each('INCR', key), ['GET', key]]);
    t.equal(replies.pop().length, 1_100_001);
    t.same(replies, Array(12).fill(1));
  }
});

t.test('a group without memory refuses only its own writes', async (t) => {
  s.must(s.leader(1), 'CONFIG', 'SET', 'maxmemory', 1);
  s.pass(200);
  t.same(codes(client.pipeline(each('INCR', 'full'))), fourTimes('1', '-OOM', '1'));
  s.must(s.leader(1), 'CONFIG', 'SET', 'maxmemory', 0);
  s.pass(200);
});

t.test('each command runs with the rights and the protocol that it was sent with', async (t) => {
  client.call('ACL', 'SETUSER', 'some', 'on', '>secret', '+@all', '~{b}*', '~{c}*');
  const other = connect();
  other.call('AUTH', 'some', 'secret');
  t.same(codes(other.pipeline(each('HSET', 'h', 'f', 1))), fourTimes('1', '1', '-NOPERM'));
  const replies = connect().pipeline([
    ...each('ZINCRBY', 'z', 1.5, 'm'),
    ['HELLO', 3],
    ...each('ZSCORE', 'z', 'm'),
  ]);
  t.equal(replies[11], '1.5');
  t.not(typeof replies[24], 'string');
});

t.test('a client that caches hears of changes to what a batch has read', async (t) => {
  const cache = connect();
  cache.pipeline([
    ['HELLO', 3],
    ['CLIENT', 'TRACKING', 'ON'],
  ]);
  cache.pipeline(each('GET', 'cached'));
  client.pipeline(each('SET', 'cached', 1));
  s.pass(200);
  t.same([...new Set(cache.pushes.flatMap(([, names]) => names))].sort(), keys('cached').sort());
});

t.test('CLIENT PAUSE does not overtake the writes before it', async (t) => {
  const other = connect();
  other.sendAll([...each('INCR', 'paused'), ['CLIENT', 'PAUSE', 1000, 'WRITE']]);
  s.pass(500);
  t.same(other.heard, [...Array(12).fill(1), 'OK']);
  s.pass(600);
});

t.test('a pipeline goes in batches again after a pause', async (t) => {
  const { retries } = counters;
  s.must(s.leader(1), 'CLIENT', 'PAUSE', 1500, 'WRITE');
  const entries = () => s.leader(2).server.node.replica.applied;
  const before = entries();
  t.same(client.pipeline(keys('resumed', 300).map((key) => ['INCR', key])), Array(300).fill(1));
  t.ok(counters.retries > retries, 'a batch has failed');
  t.ok(entries() - before < 20, `${entries() - before} entries for 100 commands`);
});

t.test('SUBSCRIBE does not overtake a message before it', async (t) => {
  const other = connect();
  other.sendAll([...each('INCR', 'n'), ['PUBLISH', 'news', 1], ['SUBSCRIBE', 'news']]);
  s.pass(300);
  t.same(other.heard.slice(12), [0, ['subscribe', 'news', 1]]);
});

t.test('the reads of a batch that writes obey CLIENT NO-TOUCH', async (t) => {
  const other = connect();
  other.pipeline(each('SET', 'idle', 1));
  s.pass(5000);
  other.pipeline([['CLIENT', 'NO-TOUCH', 'ON'], ...each('GET', 'idle'), ...each('INCR', 'n')]);
  t.ok(keys('idle').every((key) => other.call('OBJECT', 'IDLETIME', key) >= 4));
});

t.test('the slow log does not call a batch a transaction', async (t) => {
  s.must(s.leader(1), 'CONFIG', 'SET', 'slowlog-log-slower-than', 0);
  s.pass(500);
  client.pipeline(each('INCR', 'slow'));
  const names = s.must(s.leader(1), 'SLOWLOG', 'GET', 100).map((entry) => String(entry[3][0]));
  t.same([names.includes('PIPELINE'), names.includes('EXEC')], [true, false]);
  s.must(s.leader(1), 'CONFIG', 'SET', 'slowlog-log-slower-than', 10_000);
});

t.test('a group that dies under a batch fails only its own commands', async (t) => {
  const { s, connect } = threeGroups(1, undefined, WITH_ERRORS);
  const client = connect();
  client.pipeline(each('INCR', 'last'));
  s.leader(2).crash('power');
  client.sendAll(each('INCR', 'last'));
  s.pass(3000);
  t.same(client.heard, [2, 2], 'those before its first are answered meanwhile');
  s.pass(15_000);
  t.same(
    client.heard.filter((_, i) => i % 3 < 2),
    Array(8).fill(2),
  );
  t.ok(client.heard.every((reply, i) => i % 3 < 2 || /^-(TRYAGAIN|TIMEOUT)/.test(reply)));
});
