import t from 'tap';
import { exec, threeGroups } from './three-groups.ts';

const { s, connect, follower, ledger, until } = threeGroups(1, [2, 3, 1]);
const producer = connect(s.leader(2));

function blocked(...words) {
  const client = connect();
  const id = client.call('CLIENT', 'ID');
  client.send(...words);
  s.pass(100);
  return Object.assign(client, { id });
}

function setLatencies(latency) {
  const names = s.groups.flatMap(({ nodes }) => nodes.map(({ machine }) => machine.name));
  for (const from of names)
    for (const to of names) if (from !== to) s.simulation.network.setLatency(from, to, latency);
}

t.beforeEach(() => producer.call('FLUSHALL'));

t.test('clients are served in their order, from the keys in theirs', async (t) => {
  const workers = [1, 2, 3, 4].map(() => blocked('BLPOP', 'c', 'a', 'b', 2));
  t.match(connect().info('clients'), { blocked_clients: '4', total_blocking_keys: '3' });
  exec(producer, ['RPUSH', 'b', 3], ['RPUSH', 'a', 2], ['RPUSH', 'c', 1]);
  t.same(
    workers.map((worker) => worker.next()),
    [['c', '1'], ['a', '2'], ['b', '3'], null],
  );
});

t.test('a later push to an earlier key waits for the pop of the first', async (t) => {
  // The promise holds only after two messages, so these must take a known time.
  setLatencies({ minimum: 0.25, mean: 0, spikeChance: 0, spike: 0 });
  t.teardown(() => setLatencies(s.simulation.network.options.latency));
  for (const pusher of [connect(), connect(s.leader(0))]) {
    for (const keys of [
      ['a', 'b', 'c'],
      ['c', 'b', 'a'],
      ['{c}2', 'a', 'c'],
      ['c', 'a', 'b'],
    ]) {
      const worker = blocked('BRPOP', ...keys, 0);
      s.pass(600);
      pusher.call('RPUSH', keys[2], 'one');
      // That is the time of two messages: to the worker's node, and from there to the other groups.
      s.pass(0.8);
      pusher.call('RPUSH', keys[0], 'two');
      t.same(worker.next(), [keys[2], 'one']);
      pusher.call('DEL', ...keys);
    }
  }
});

t.test('the timeout holds for clients that wait for their turn', async (t) => {
  const { network } = s.simulation;
  const link = [s.leader(2).machine.name, follower().machine.name];
  const workers = Array.from({ length: 30 }, () => connect());
  network.setLatency(...link, { ...network.options.latency, minimum: 150 });
  t.teardown(() => network.setLatency(...link, network.options.latency));
  const start = s.simulation.now;
  for (const worker of workers) worker.send('BRPOP', 'a', 'c', 1);
  for (const worker of workers) t.equal(worker.next(), null);
  t.ok(s.simulation.now - start < 1500, `after ${s.simulation.now - start} ms`);
});

t.test('a client that hangs up or is unblocked takes nothing', async (t) => {
  const unblocked = blocked('BLMOVE', 'a', 'c', 'LEFT', 'LEFT', 0);
  t.equal(producer.call('CLIENT', 'UNBLOCK', unblocked.id, 'ERROR'), 1);
  t.match(unblocked.next(), /^-UNBLOCKED/);
  // The node must see the connection close before it has the element.
  const { network } = s.simulation;
  const link = [s.leader(2).machine.name, follower().machine.name];
  network.setLatency(...link, { ...network.options.latency, minimum: 5 });
  t.teardown(() => network.setLatency(...link, network.options.latency));
  for (const words of [
    ['BLMOVE', 'a', 'c', 'LEFT', 'LEFT', 0],
    ['BLPOP', 'c', 'a', 0],
  ]) {
    for (const isTaking of [false, true]) {
      const worker = blocked(...words);
      if (!isTaking) worker.close();
      producer.call('RPUSH', 'a', 'job');
      if (isTaking) until(() => ledger(1).hasLocks || ledger(2).hasLocks);
      worker.close();
      s.pass(200);
      t.same([producer.call('LPOP', 'a', 9), producer.call('EXISTS', 'c')], [['job'], 0]);
    }
  }
});

t.test('a key of another type does not end a wait', async (t) => {
  const worker = blocked('BLPOP', 'c', 'a', 0);
  producer.call('SET', 'c', 'text');
  s.pass(100);
  producer.call('RPUSH', 'a', 'job');
  t.same(worker.next(), ['a', 'job']);
});

t.test('readers of streams get what is new, and notice a deleted group', async (t) => {
  for (const key of 'ac') {
    producer.call('XADD', key, 1, 'f', 'old');
    producer.call('XGROUP', 'CREATE', key, 'g', '$');
  }
  const readers = [1, 2].map(() =>
    blocked('XREAD', 'BLOCK', 0, 'STREAMS', 'a', 'b', 'c', '$', '$', '$'),
  );
  const consume = () =>
    blocked('XREADGROUP', 'GROUP', 'g', 'me', 'BLOCK', 0, 'STREAMS', 'a', 'c', '>', '>');
  readers.push(consume());
  producer.call('XADD', 'c', 2, 'f', 'new');
  for (const reader of readers) t.same(reader.next(), [['c', [['2-0', ['f', 'new']]]]]);
  const last = consume();
  producer.call('XGROUP', 'DESTROY', 'a', 'g');
  t.match(last.next(), /^-NOGROUP/);
});

t.test('a wait goes on through a snapshot, an election and a move', async (t) => {
  const worker = blocked('BZPOPMIN', 'a', 'c', 0);
  const old = s.leader(1);
  old.crash('power');
  s.pass(5000);
  s.must(s.leader(1), 'RAFT.DEBUG', 'COMPACT');
  old.restart();
  s.pass(2000);
  t.equal(old.server.node.replica.applied, s.leader(1).server.node.replica.applied);
  t.equal(s.move(1, 2, 7365), 'OK');
  producer.call('ZADD', 'c', 1, 'job');
  t.same(worker.next(), ['c', 'job', '1']);
});

t.test('a node whose log lags asks where a slot has gone', async (t) => {
  const { s, connect, follower } = threeGroups(1, [3, 1, 1]);
  const worker = connect();
  worker.call('RPUSH', 'c', 'job');
  const { network } = s.simulation;
  const latency = { ...network.options.latency, minimum: 800 };
  network.setLatency(s.leader(0).machine.name, follower().machine.name, latency);
  t.equal(s.move(1, 2, 7365), 'OK');
  const start = s.simulation.now;
  t.same(worker.call('BRPOP', 'a', 'c', 2), ['c', 'job']);
  t.ok(s.simulation.now - start < 200, `after ${s.simulation.now - start} ms`);
});
