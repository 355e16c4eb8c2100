import t from 'tap';
import { lowerLimits } from '../swarm/limits.ts';
import { pipeline, threeGroups } from './three-groups.ts';

const KEYS = Array.from({ length: 300 }, (_, i) => `key${i}`);
const WIDE = {
  MSET: [['MSET', ...KEYS.flatMap((key) => [key, 1])]],
  FLUSHDB: [['SELECT', 5], ['FLUSHDB']],
  DBSIZE: [['MULTI'], ['DBSIZE'], ['EXEC']],
};

/** Simulated milliseconds that the slowest of these commands takes, sent every 100 ms. */
function slowest({ s, connect }, words, milliseconds, meanwhile = () => {}) {
  const client = connect();
  let longest = 0;
  for (const end = s.simulation.now + milliseconds; s.simulation.now < end; s.pass(100)) {
    meanwhile();
    const start = s.simulation.now;
    if (/^(-[A-Z]|closed)/.test(client.call(...words))) return Number.POSITIVE_INFINITY;
    longest = Math.max(longest, s.simulation.now - start);
  }
  return longest;
}

/** Sends a command, and returns a function that sends it again if it has been answered. */
function repeating(client, ...words) {
  client.send(...words);
  return () => client.heard.splice(0).length > 0 && client.send(...words);
}

t.test('commands that need a hung group lock nothing in the others', async (t) => {
  const { s, connect, ledger } = threeGroups(1, [1, 1, 1]);
  for (const commands of Object.values(WIDE)) pipeline(connect(), commands);
  s.nodes[2].machine.pause(60_000);
  s.pass(1000);
  const clients = Object.values(WIDE).map((commands) => {
    const client = connect();
    for (const words of commands) client.send(...words);
    return client;
  });
  const isLocked = () => ledger(0).hasLocks || ledger(1).hasLocks;
  s.simulation.run(isLocked, { maxTime: s.simulation.now + 11_000 });
  t.notOk(isLocked());
  t.same(
    clients.map(({ heard }) => heard),
    [[], ['OK'], ['OK', 'QUEUED']],
    'they still wait',
  );
});

for (const [name, commands] of Object.entries(WIDE)) {
  t.test(`the locks of a ${name} that is sent just as a group hangs time out`, async (t) => {
    const cluster = threeGroups(1, [1, 1, 1]);
    const client = cluster.connect();
    pipeline(client, commands);
    cluster.s.pass(20);
    cluster.s.nodes[2].machine.pause(60_000);
    for (const words of commands) client.send(...words);
    cluster.until(() => cluster.ledger(1).hasLocks);
    cluster.s.pass(1500);
    t.same([cluster.ledger(0).hasLocks, cluster.ledger(1).hasLocks], [false, false]);
  });
}

t.test('a client that retries a write to a dead group delays no read', async (t) => {
  const cluster = threeGroups(1, [1, 1, 1]);
  const { s, connect } = cluster;
  connect().call('MSET', 'a', 1, 'b', 1, 'c', 1);
  s.nodes[2].crash('kill');
  s.pass(200);
  const writers = ['b', 'c'].map((key) => repeating(connect(), 'MSET', 'a', 1, key, 1));
  t.ok(slowest(cluster, ['MGET', 'b', 'c'], 9000, () => writers.map((write) => write())) < 50);
});

t.test('a script that finds a key of a hung group releases its locks', async (t) => {
  const cluster = threeGroups(1, [1, 1, 1]);
  cluster.s.nodes[2].machine.pause(60_000);
  cluster.connect().send('EVAL', "return redis.call('incr', 'a')", 2, 'b', 'c');
  t.ok(slowest(cluster, ['MGET', 'b', 'c'], 1000) < 50);
});

t.test('CLIENT PAUSE WRITE leaves no locks in the way of reads', async (t) => {
  const cluster = threeGroups(1, [1, 1, 1]);
  const { s, connect } = cluster;
  for (const port of [undefined, 6379]) {
    const writers = [...s.nodes, ...s.nodes].map((node) => connect(node));
    for (const writer of writers) for (let i = 0; i < 3; i++) writer.send('MSET', 'a', i, 'b', i);
    t.equal(connect(s.nodes[2], port).call('CLIENT', 'PAUSE', 2000, 'WRITE'), 'OK');
    t.ok(slowest(cluster, ['MGET', 'a', 'b'], 1700) < 200);
    t.ok(writers.some(({ heard }) => heard.length < 3));
    for (const writer of writers)
      t.same([writer.next(), writer.next(), writer.next()], ['OK', 'OK', 'OK']);
  }
});

t.test('those who wait for a stuck lock hold up no other slot', async (t) => {
  const cluster = threeGroups(1, [1, 1, 1]);
  const { s, connect, until, ledger } = cluster;
  connect().send('MSET', 'a', 1, 'c', 1);
  until(() => ledger(1).hasLocks);
  s.nodes[2].machine.pause(4000);
  s.pass(1200);
  const waiting = [connect(), connect()];
  waiting[0].send('MSET', 'b', 2, 'c', 2, 'g', 2);
  waiting[1].send('EXISTS', 'c', 'g');
  t.ok(slowest(cluster, ['MSET', 'b', 3, 'g', 3], 2000) < 100);
  t.match(
    waiting.map((client) => client.next()),
    ['OK', Number],
  );
});

t.test('the locks of a read end although its home and its coordinator are dead', async (t) => {
  const { s, connect, until, ledger } = threeGroups(1, [1, 1, 1]);
  const client = connect();
  for (const words of WIDE.DBSIZE) client.send(...words);
  until(() => ledger(1).hasLocks);
  s.nodes[0].crash('kill');
  t.equal(connect(s.nodes[1]).call('MSET', 'a', 1, 'c', 1), 'OK');
});

t.test('a read that has lost a lock starts over', async (t) => {
  const { s, connect, until, ledger } = threeGroups(1, [1, 1, 1]);
  const [reader, writer] = [connect(), connect(s.nodes[1])];
  writer.call('SADD', 'c', 'token');
  reader.send('SINTER', 'a', 'c');
  until(() => ledger(1).hasLocks);
  s.nodes[0].machine.pause(1400);
  t.equal(writer.call('SMOVE', 'c', 'a', 'token'), 1);
  t.same(reader.next(), []);
});

t.test('a read that takes longer than its locks last gets longer ones', async (t) => {
  const { s, connect, until, ledger } = threeGroups(1, [1, 1, 1]);
  const reader = connect();
  reader.send('SINTER', 'a', 'c');
  for (let attempt = 0; attempt < 2; attempt++) {
    until(() => ledger(1).hasLocks);
    s.nodes[2].machine.pause(4000);
    until(() => !ledger(1).hasLocks);
  }
  s.pass(100);
  t.same(reader.heard, [[]]);
});

t.test('an answer that has aged during a slow ping takes no lock', async (t) => {
  const { s, connect, ledger } = threeGroups(1, [1, 1, 1]);
  const client = connect();
  s.nodes[1].machine.pause(2000);
  client.send('MSET', 'a', 1, 'b', 1, 'c', 1);
  s.pass(100);
  s.nodes[2].machine.pause(60_000);
  const isLocked = () => ledger(0).hasLocks || ledger(1).hasLocks;
  s.simulation.run(isLocked, { maxTime: s.simulation.now + 5000 });
  t.notOk(isLocked());
});

t.test('the locks of a hung home do not keep those of another from recovery', async (t) => {
  t.teardown(lowerLimits({ recoveries: 1 }));
  const { s, connect, until, ledger } = threeGroups(1, [1, 1, 1]);
  connect().send('MSET', 'a', 1, 'c', 1);
  until(() => ledger(1).hasLocks);
  s.nodes[2].machine.pause(60_000);
  s.pass(3000);
  // This transaction's coordinator dies as soon as it has its first lock.
  connect().send('EVAL', "return redis.call('mset', KEYS[1], 1, KEYS[2], 1)", 2, 'b', 'g');
  until(() => ledger(1).locks.size === 2);
  s.nodes[0].crash('kill');
  s.nodes[0].restart();
  s.pass(3000);
  t.equal(ledger(1).locks.size, 1);
});
