import t from 'tap';
import { handOver, Pending, pass } from '../scene.ts';
import {
  compact,
  deafen,
  failoverScene,
  killLeader,
  repliesOf,
  snapshotsReceived,
} from './in-doubt.ts';

function waiters({ cluster }) {
  return cluster.leader().server.node.replica.waiters.count;
}

t.test('waits on every node outlast transfers, and are served in their order', async (t) => {
  const s = failoverScene(1);
  const waits = [];
  for (const [node, key] of [
    [s.home, 'a'],
    [s.home, 'a'],
    [s.leader, 'b'],
    [s.third, 'c'],
  ]) {
    waits.push(new Pending(s.cluster.client([node.address]), 'BLPOP', key, '0'));
    pass(s.cluster, 50);
  }
  for (const node of [s.third, s.home, s.leader]) {
    handOver(s.cluster, node);
    pass(s.cluster, 600);
    t.equal(waiters(s), 4);
  }
  for (const key of ['a', 'b', 'c']) s.cluster.ask(s.other, ['RPUSH', key, '1', '2']);
  t.same(repliesOf(s, ...waits), [
    ['a', '1'],
    ['a', '2'],
    ['b', '1'],
    ['c', '1'],
  ]);
});

t.test('a wait keeps its deadline', async (t) => {
  const s = failoverScene(2);
  const began = s.cluster.simulation.now;
  const wait = new Pending(s.relayed, 'BLPOP', 'q', '8');
  pass(s.cluster, 3000);
  killLeader(s);
  t.same(repliesOf(s, wait), [null]);
  const took = s.cluster.simulation.now - began;
  t.ok(took > 7900 && took < 8300, `${took} ms of virtual time`);
});

t.test('XREAD from $ gets what is added while no leader has it', async (t) => {
  const s = failoverScene(3);
  s.cluster.ask(s.direct, ['XADD', 's', '1-0', 'f', 'old']);
  const wait = new Pending(s.relayed, 'XREAD', 'BLOCK', '0', 'STREAMS', 'none', 's', '$', '$');
  pass(s.cluster, 100);
  deafen(s);
  handOver(s.cluster, s.third);
  s.cluster.ask(s.other, ['XADD', 's', '2-0', 'f', 'new']);
  s.network.healAll();
  t.same(repliesOf(s, wait), [[['s', [['2-0', ['f', 'new']]]]]]);
});

for (const bySnapshot of [false, true]) {
  t.test(`an element whose reply was lost is delivered, by snapshot: ${bySnapshot}`, async (t) => {
    const s = failoverScene(4, ['--raft.election-hold', '20000']);
    const wait = new Pending(s.relayed, 'BLPOP', 'q', '0');
    pass(s.cluster, 100);
    deafen(s);
    s.cluster.ask(s.direct, ['RPUSH', 'q', 'one', 'two']);
    if (bySnapshot) compact(s, s.leader, s.third);
    killLeader(s);
    t.same(repliesOf(s, wait), [['q', 'one']]);
    t.same(s.cluster.ask(s.relayed, ['LRANGE', 'q', '0', '-1']), ['two']);
    t.equal(snapshotsReceived(s.home), Number(bySnapshot));
  });
}

t.test('an element for a client that left meanwhile is put back, once', async (t) => {
  const s = failoverScene(5);
  new Pending(s.relayed, 'BLPOP', 'q', '0');
  pass(s.cluster, 100);
  deafen(s);
  s.cluster.ask(s.direct, ['RPUSH', 'q', 'one', 'two']);
  s.relayed.close();
  killLeader(s);
  pass(s.cluster, 5000);
  t.same(s.cluster.ask(s.cluster.client([s.home.address]), ['LRANGE', 'q', '0', '-1']), [
    'one',
    'two',
  ]);
});

t.test('without a majority a waiting client is disconnected, and takes nothing', async (t) => {
  const s = failoverScene(6);
  const wait = new Pending(s.relayed, 'BLPOP', 'q', '0');
  pass(s.cluster, 100);
  deafen(s);
  s.cluster.ask(s.direct, ['RPUSH', 'q', 'one']);
  t.same(repliesOf(s, wait), ['unknown']);
  t.same(repliesOf(s, new Pending(s.relayed, 'BLPOP', 'q', '0')), ['unknown'], 'a new wait too');
  s.network.healAll();
  pass(s.cluster, 5000);
  t.same(s.cluster.ask(s.direct, ['LRANGE', 'q', '0', '-1']), ['one']);
});

for (const dies of [true, false]) {
  t.test(
    `an element on its way to a node that ${dies ? 'dies' : 'loses its link'} is requeued`,
    async (t) => {
      const s = failoverScene(10);
      const wait = new Pending(s.relayed, 'BLPOP', 'q', '0');
      pass(s.cluster, 100);
      for (const { machine } of s.cluster.nodes) machine.disk.slowSyncs(30);
      const push = new Pending(s.direct, 'RPUSH', 'q', 'one', 'two');
      pass(s.cluster, 5);
      if (dies) s.home.crash('kill');
      else s.network.breakConnections(s.home.machine.name, s.leader.machine.name);
      t.same(repliesOf(s, push, wait), [2, dies ? 'unknown' : ['q', 'one']]);
      pass(s.cluster, 500);
      t.same(s.cluster.ask(s.direct, ['LRANGE', 'q', '0', '-1']), dies ? ['one', 'two'] : ['two']);
      t.equal(s.home.server?.proxy.stats.recovered, dies ? undefined : 1);
    },
  );
}

t.test('waits outlast disks that hang under a leader which stays', async (t) => {
  const s = failoverScene(11, ['--raft.election-hold', '0']);
  const waits = [s.relayed, s.direct].map((client) => new Pending(client, 'BLPOP', 'q', '0'));
  new Pending(s.other, 'BLPOP', 'q', '0');
  pass(s.cluster, 100);
  const { term } = s.leader.server.node.replica.raft;
  for (const { machine } of s.cluster.nodes) machine.disk.slowSyncs(4800);
  // A leader whose own disk still hangs would rightly refuse the waits.
  s.leader.machine.disk.slowSyncs(4799);
  const producer = s.cluster.client([s.leader.address]);
  t.same(repliesOf(s, new Pending(producer, 'INCR', 'n')), ['TIMEOUT']);
  s.other.close();
  for (const { machine } of s.cluster.nodes) machine.disk.slowSyncs(0);
  pass(s.cluster, 6000);
  t.same([waiters(s), s.leader.server.node.replica.raft.term], [2, term]);
  s.cluster.ask(producer, ['RPUSH', 'q', 'x', 'x']);
  t.same(repliesOf(s, ...waits), [
    ['q', 'x'],
    ['q', 'x'],
  ]);
});

t.test('CLIENT UNBLOCK works during an election', async (t) => {
  const s = failoverScene(7);
  const id = s.cluster.ask(s.relayed, ['CLIENT', 'ID']);
  const admin = s.cluster.client([s.home.address]);
  const wait = new Pending(s.relayed, 'BLPOP', 'q', '0');
  killLeader(s);
  t.equal(s.cluster.ask(admin, ['CLIENT', 'UNBLOCK', String(id), 'ERROR']), 1);
  t.same(repliesOf(s, wait), ['UNBLOCKED']);
  t.equal(waiters(s), 0);
});

for (const role of ['home', 'leader']) {
  t.test(
    `a stopping node (${role}) answers its writes and disconnects waiting clients`,
    async (t) => {
      const s = failoverScene(8);
      const node = s[role];
      const [worker, writer] = [0, 1].map(() => s.cluster.client([node.address]));
      const wait = new Pending(worker, 'BLPOP', 'q', '0');
      pass(s.cluster, 100);
      const writes = [1, 2, 3].map(() => new Pending(writer, 'INCR', 'n'));
      s.cluster.until('they are accepted', () => node.server.lifecycle.shutdown.unanswered === 3);
      node.machine.call(() => node.server.shutdown('graceful'));
      t.same(repliesOf(s, wait, ...writes), ['unknown', 1, 2, 3]);
      const survivor = s.cluster.client([s.third.address]);
      s.cluster.ask(survivor, ['RPUSH', 'q', 'one']);
      t.equal(s.cluster.ask(survivor, ['LLEN', 'q']), 1);
    },
  );
}

t.test('waits go on without raft.follower-proxy too', async (t) => {
  const s = failoverScene(9, ['--raft.follower-proxy', 'no']);
  s.cluster.ask(s.direct, ['CLUSTER', 'SLOTS']);
  const wait = new Pending(s.direct, 'BLPOP', 'q', '0');
  pass(s.cluster, 100);
  handOver(s.cluster, s.third);
  pass(s.cluster, 1000);
  s.cluster.ask(s.other, ['RPUSH', 'q', 'one']);
  t.same(repliesOf(s, wait), [['q', 'one']]);
});
