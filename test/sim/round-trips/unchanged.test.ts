/** A command that changes nothing is a read: it has no entry, and is linearizable all the same. */

import t from 'tap';
import { sha1 } from '../../../src/base/sha1.ts';
import { DISK_LOW } from '../../../src/replica/space/verdict.ts';
import { threeGroups } from '../cross-group/three-groups.ts';
import { fill, isFull, sendLarge } from '../disks/disk-fixture.ts';
import { cutOff } from '../failover/in-doubt.ts';
import { group, STANDALONE } from '../standalone/plain-client.ts';

const LOOKUP = "return redis.call('GET', 'node' .. redis.call('HGET', KEYS[1], ARGV[1]))";
const RELEASE =
  "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";
const LIBRARY = `#!lua name=locks
  redis.register_function('take', function(keys) return redis.call('SETNX', keys[1], 'b') end)`;
const LOCK = ['SET', 'lock', 'b', 'NX', 'EX', 30];

/** Each is a pipeline, with its last reply. */
const UNCHANGING = [
  [[LOCK], null],
  [[['DEL', 'absent']], 0],
  [[['LPOP', 'absent']], null],
  [[['HSETNX', 'folder', 'a', 8]], 0],
  [[['EVALSHA', sha1(LOOKUP), 1, 'folder', 'a']], 'attributes'],
  [[['EVAL', RELEASE, 1, 'lock', 'b']], 0],
  [[['FCALL', 'take', 1, 'lock']], 0],
  [[['SCRIPT', 'LOAD', LOOKUP]], sha1(LOOKUP)],
  [
    [['MULTI'], ['GET', 'lock'], LOCK, ['SPOP', 'absent'], ['EXEC']],
    ['a', null, null],
  ],
  [[['GET', 'lock'], LOCK, ['GET', 'lock']], 'a'],
  [[['XREAD', 'BLOCK', 1000, 'STREAMS', 'history', 0]], [['history', [['1-1', ['f', 'v']]]]]],
  [[['XREAD', 'BLOCK', 5, 'STREAMS', 'history', '$']], null],
];

function start(seed, options = []) {
  const g = group(seed, [...STANDALONE, ...options]);
  const direct = g.connect(g.leader);
  direct.pipeline([
    ['SET', 'lock', 'a'],
    ['HSET', 'folder', 'a', 7],
    ['SET', 'node7', 'attributes'],
    ['XADD', 'history', '1-1', 'f', 'v'],
    ['SCRIPT', 'LOAD', LOOKUP],
    ['SCRIPT', 'LOAD', RELEASE],
    ['FUNCTION', 'LOAD', LIBRARY],
  ]);
  const last = () => g.cluster.leader().server.node.replica.raft.last;
  const entriesOf = (work) => {
    const before = last();
    work();
    return last() - before;
  };
  return { ...g, direct, relayed: g.connect(g.followers[0]), entriesOf };
}

t.test('conditional writes, polls, scripts and transactions make no entry', async (t) => {
  const { direct, relayed, entriesOf } = start(1);
  for (const client of [direct, relayed])
    for (const [commands, reply] of UNCHANGING) {
      const many = Array(20).fill(commands).flat();
      const run = () => t.strictSame(client.pipeline(many).at(-1), reply, commands.join(' '));
      t.equal(entriesOf(run), 0);
    }
});

t.test('they work on a full disk, where a write is refused', async (t) => {
  const { cluster, leader, direct, relayed, pass } = start(2);
  direct.pipeline(Array(40).fill(['SET', 'w', 1, 'NX', 'EX', 30]));
  for (const node of cluster.nodes) fill(node);
  sendLarge(cluster.client([leader.address]), 'c');
  cluster.until('the leader is full', () => isFull(leader));
  pass(5000);
  for (const client of [direct, relayed]) {
    for (const [commands, reply] of UNCHANGING)
      t.strictSame(client.pipeline(commands).at(-1), reply, commands.join(' '));
    t.equal(client.call('EVAL', "return redis.call('GET', 'lock')", 0), 'a', 'an unknown script');
    t.match(client.call('SET', 'free', 'b', 'NX'), /^-MISCONF/);
    t.match(client.call('EVAL', RELEASE, 1, 'lock', 'a'), /^-MISCONF/);
  }
});

t.test('a form that always writes is no longer tried, until it changes nothing', async (t) => {
  const { direct, leader, entriesOf, pass } = start(3);
  const { runner } = leader.server.reads;
  const trials = t.capture(runner, 'runTrial', runner.runTrial);
  const fillUp = (from) => {
    for (let i = from; i < from + 100; i++) direct.call('SADD', 'set', i);
  };
  fillUp(0);
  t.equal(trials().length, 16);
  t.equal(
    entriesOf(() => fillUp(0)),
    1,
  );
  fillUp(100);
  pass(5);
  t.equal(
    entriesOf(() => direct.pipeline(Array(100).fill(['SADD', 'set', 0]))),
    0,
  );
});

t.test('a command sees the writes before it, and no read before it sees more', async (t) => {
  const { direct, relayed, followers, connect, cluster } = start(4);
  for (const client of [direct, relayed]) {
    const replies = client.pipeline([LOCK, ['DEL', 'lock'], LOCK, LOCK, ['GET', 'lock']]);
    t.strictSame(replies, [null, 1, 'OK', null, 'b']);
  }
  const other = connect(followers[1]);
  for (let i = 0; i < 200; i++) {
    other.send('INCR', 'n');
    cluster.simulation.run(cluster.simulation.now + (i % 20) / 10);
    const [first, second] = direct.pipeline([
      ['GET', 'n'],
      ['EVAL', "return redis.call('GET', 'n')", 0],
    ]);
    if (Number(first) > Number(second)) t.fail(`GET saw ${first}, and the script ${second}`);
    other.next();
  }
  t.equal(direct.call('GET', 'n'), '200');
});

t.test('a lock can be taken as soon as it has expired', async (t) => {
  const { direct, pass } = start(5);
  direct.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
  const script = ['EVAL', "return redis.call('EXISTS', 'brief')", 0];
  for (const [words, before, after] of [
    [['SET', 'brief', 'b', 'NX'], null, 'OK'],
    [script, 1, 0],
    [['EVAL', "return redis.call('DBSIZE')", 0], 5, 4],
  ]) {
    direct.call('SET', 'brief', 'a', 'PX', 50);
    t.strictSame(direct.call(...words), before);
    pass(51);
    t.strictSame(direct.call(...words), after);
  }
});

t.test('a script that writes by chance does so as often as it should', async (t) => {
  const { direct } = start(6);
  const script = "if math.random() < 0.5 then redis.call('INCR', 'hits') end";
  for (let i = 0; i < 400; i++) direct.call('EVAL', script, 0);
  t.ok(Math.abs(Number(direct.call('GET', 'hits')) - 200) < 40);
});

for (const reads of ['yes', 'lease', 'no'])
  t.test(`a deposed leader does not say "nothing to do", with quorum-reads ${reads}`, async (t) => {
    const g = start(7, ['--raft.quorum-reads', reads]);
    cutOff(g, g.leader);
    g.direct.send('DEL', 'later');
    g.direct.send('GET', 'lock');
    g.cluster.until('another node leads', () => g.followers.some(({ leads }) => leads));
    t.equal(g.relayed.call('SET', 'later', 1), 'OK');
    t.same(g.direct.heard, []);
    g.cluster.simulation.network.healAll();
    t.strictSame([g.direct.next(), g.direct.next()], [1, 'a'], 'it runs at the new leader');
  });

t.test('a lost reply is no error, although a write has followed in the pipeline', async (t) => {
  for (const delay of [0, 3]) {
    const { cluster, leader, followers, relayed, pass } = start(8 + delay);
    const { network } = cluster.simulation;
    relayed.call('GET', 'lock');
    network.cut(leader.machine.name, followers[0].machine.name);
    relayed.send(...LOCK);
    pass(delay);
    relayed.sendAll([
      ['DEL', 'lock'],
      ['INCR', 'n'],
    ]);
    pass(50);
    leader.crash('power');
    t.strictSame([relayed.next(), relayed.next(), relayed.next()], [null, 1, 1]);
  }
});

t.test('a deposed leader keeps the reply before a write that its successor commits', async (t) => {
  const { cluster, leader, followers, direct, pass } = start(9);
  const { network } = cluster.simulation;
  for (const { machine } of followers) network.cut(machine.name, leader.machine.name);
  direct.sendAll([['GET', 'lock'], LOCK, ['DEL', 'lock']]);
  pass(4000);
  network.healAll();
  t.strictSame([direct.next(), direct.next(), direct.next()], ['a', null, 1]);
  t.equal(direct.call('EXISTS', 'lock'), 0);
});

t.test('EVAL_RO needs no majority for its script, if reads need none', async (t) => {
  const g = start(10, ['--raft.quorum-reads', 'no']);
  cutOff(g, g.leader);
  const source = "return redis.call('GET', 'lock')";
  const since = g.cluster.simulation.now;
  const replies = [
    g.direct.call('EVAL_RO', source, 0),
    g.direct.call('EVALSHA_RO', sha1(source), 0),
    g.direct.call('GET', 'lock'),
  ];
  t.strictSame(replies, ['a', 'a', 'a']);
  t.ok(g.cluster.simulation.now - since < 100);
});

t.test('nor do pipelined XREADs that could block', async (t) => {
  const g = start(10, ['--raft.quorum-reads', 'no']);
  g.direct.call('XADD', 'events', '1-1', 'f', 'v');
  cutOff(g, g.leader);
  const read = ['XREAD', 'BLOCK', 1000, 'STREAMS', 'events', 0];
  const since = g.cluster.simulation.now;
  t.same(g.direct.pipeline([read, read]), Array(2).fill([['events', [['1-1', ['f', 'v']]]]]));
  t.ok(g.cluster.simulation.now - since < 100);
});

t.test('a command sees a transaction across groups as soon as that is answered', async (t) => {
  const { s, connect } = threeGroups(11, [3, 3, 3]);
  const [client, other] = [connect(), connect(s.leader(1))];
  const read = ['EVAL', "return redis.call('GET', KEYS[1])", 1];
  for (const key of ['a', 'b', 'c'])
    for (const next of [client, other]) {
      const set = () => client.call('MSET', 'a', 1, 'b', 1, 'c', 1);
      const clear = () => client.call('DEL', 'a', 'b', 'c');
      set();
      t.equal(next.call('DEL', key), 1);
      clear();
      t.equal(next.call('SET', key, 2, 'NX'), 'OK');
      clear();
      set();
      t.equal(next.call(...read, key), '1');
      clear();
    }
});

t.test('a script that an EVAL_RO has brought is found by the command behind it', async (t) => {
  const { direct, relayed } = start(12);
  direct.call('EVAL', RELEASE, 1, 'lock', 'b');
  for (const [i, client] of [direct, relayed].entries()) {
    const source = `return ${i}`;
    const replies = client.pipeline([
      ['EVAL_RO', source, 0],
      ['EVALSHA', sha1(source), 0],
    ]);
    t.same(replies, [i, i]);
  }
});

t.test('with little disk space, they also work behind a deletion', async (t) => {
  const { leader, direct, relayed } = start(13);
  direct.call('RPUSH', 'q', 'a', 'b');
  Object.defineProperty(leader.server.node.replica.space, 'growthRefusal', { value: DISK_LOW });
  for (const client of [direct, relayed]) {
    const replies = client.pipeline([['LPOP', 'q'], LOCK, ['SET', 'free', 1]]);
    t.match(replies, [/^[ab]$/, null, /^-MISCONF/]);
  }
});
