import t, { type Test } from 'tap';
import { handOver, Pending, pass, pipeline, scene } from '../scene.ts';
import type { SimCluster } from '../sim-cluster.ts';

const HOUR = 3_600_000;

/** A lock for one second, and a client that waits one second: both must end soon after. */
function checkSecond(t: Test, cluster: SimCluster): void {
  const client = cluster.client();
  const waits = new Pending(cluster.client(), 'BLPOP', 'nothing', '1');
  cluster.ask(client, ['SET', 'lock', 'me', 'NX', 'PX', '1000']);
  pass(cluster, 900);
  t.equal(cluster.ask(client, ['GET', 'lock']), 'me', 'the lock is held for its time');
  t.equal(waits.reply, 'nothing yet');
  pass(cluster, 300);
  t.equal(cluster.ask(client, ['GET', 'lock']), null, 'the lock is free');
  t.equal(waits.reply, null, 'BLPOP gives up');
}

t.test('after a write with a clock that was ahead, time goes on', async (t) => {
  const { cluster, leader, other } = scene(1);
  leader.machine.stepWallClock(HOUR);
  cluster.ask(other, ['SET', 'any', '1']);
  leader.machine.stepWallClock(-HOUR);
  checkSecond(t, cluster);
});

t.test('the same when a node whose clock is right takes over', async (t) => {
  const { cluster, leader, other } = scene(2);
  leader.machine.stepWallClock(HOUR);
  cluster.ask(other, ['SET', 'any', '1']);
  leader.crash('kill');
  cluster.until('another node leads', () => cluster.leader() !== undefined);
  checkSecond(t, cluster);
});

for (const [how, step] of [
  ['ahead', HOUR],
  ['behind', -HOUR],
] as const) {
  t.test(`a lock lives as long as it was asked to when a clock ${how} comes to lead`, async (t) => {
    const { cluster, followers } = scene(3);
    const [successor] = followers;
    if (successor === undefined) throw new Error('there are followers');
    const client = cluster.client();
    cluster.ask(client, ['SET', 'lock', 'me', 'PX', '20000']);
    successor.machine.stepWallClock(step);
    handOver(cluster, successor);
    pass(cluster, 19_000);
    t.equal(cluster.ask(client, ['GET', 'lock']), 'me');
    pass(cluster, 1500);
    t.equal(cluster.ask(client, ['GET', 'lock']), null);
  });

  t.test(`the same when the leader's clock is put ${how}`, async (t) => {
    const { cluster, leader, other } = scene(4);
    cluster.ask(other, ['SET', 'lock', 'me', 'PX', '20000']);
    leader.machine.stepWallClock(step);
    pass(cluster, 19_000);
    t.equal(cluster.ask(other, ['GET', 'lock']), 'me');
    pass(cluster, 1500);
    t.equal(cluster.ask(other, ['GET', 'lock']), null);
  });
}

function restartAll({ nodes, simulation }: SimCluster, downtime: number): void {
  for (const node of nodes) node.crash('power');
  simulation.run(simulation.now + downtime);
}

t.test('the time in which no node ran counts', async (t) => {
  const { cluster, other } = scene(5);
  cluster.ask(other, ['SET', 'short', 'v', 'PX', '60000']);
  cluster.ask(other, ['SET', 'long', 'v', 'PX', '600000']);
  restartAll(cluster, 120_000);
  for (const node of cluster.nodes) node.restart();
  cluster.until('there is a leader', () => cluster.leader() !== undefined);
  const client = cluster.client();
  t.equal(cluster.ask(client, ['GET', 'short']), null);
  t.equal(cluster.ask(client, ['GET', 'long']), 'v');
  checkSecond(t, cluster);
});

t.test('time goes on when all nodes start again with clocks that are behind', async (t) => {
  const { cluster, other } = scene(6);
  cluster.ask(other, ['SET', 'any', 'v']);
  restartAll(cluster, 1000);
  for (const node of cluster.nodes) {
    node.machine.stepWallClock(-HOUR);
    node.restart();
  }
  cluster.until('there is a leader', () => cluster.leader() !== undefined);
  checkSecond(t, cluster);
});

t.test(
  'a leader whose time a late report has set back shortens no TTL when it leaves',
  async (t) => {
    const { cluster, leader, followers } = scene(1);
    const [late] = followers;
    const ask = (node, ...words) => pipeline(cluster, cluster.client([node.address]), words)[0];
    const { clock } = late.server.node.replica;
    // Until the log's time has a steady rate, its leaders report it often.
    pass(cluster, 22_000);
    for (const { server } of cluster.nodes.filter((node) => node !== late)) {
      const { self, isLeader, clock: theirs } = server.node.replica;
      const time = theirs.report().time - 2000;
      clock.heard(self, isLeader, { wall: time, time, rate: 1, isKnown: true });
    }
    t.equal(ask(leader, 'RAFT.TRANSFER_LEADER', `${late.server.node.replica.self}`), 'OK');
    t.equal(ask(late, 'SET', 'lock', 'x', 'PX', '10000'), 'OK');
    t.equal(ask(late, 'RAFT.TRANSFER_LEADER', `${leader.server.node.replica.self}`), 'OK');
    const left = ask(leader, 'PTTL', 'lock');
    t.ok(left > 9900, `${left} ms are left`);
  },
);

t.test(
  'a lock from a leader that was suspended keeps its time under the next leader',
  async (t) => {
    const { cluster, leader, direct } = scene(1);
    pass(cluster, 2000);
    leader.machine.pause(600);
    leader.machine.stopClock();
    cluster.simulation.after(599.99, () => leader.machine.startClock());
    pass(cluster, 800);
    t.equal(cluster.leader(), leader);
    cluster.ask(direct, ['SET', 'lock', 'me', 'PX', '5000']);
    const end = cluster.simulation.now + 5000;
    leader.crash('kill');
    cluster.until('another node leads', () => cluster.leader() !== undefined);
    const client = cluster.client();
    cluster.simulation.run(end - 100);
    t.equal(cluster.ask(client, ['GET', 'lock']), 'me');
    pass(cluster, 300);
    t.equal(cluster.ask(client, ['GET', 'lock']), null);
  },
);
