/** How soon a cluster reacts, in virtual time. `test/system` has the same scenes on real processes. */
import t from 'tap';
import { formed, send } from '../support/sent.ts';
import type { SimClient } from './sim-client.ts';
import type { SimCluster, SimNode } from './sim-cluster.ts';

const TTL = 1500;
const ELECTION_TIMEOUT = 1000;

/** The milliseconds until `isDone`. */
function timeUntil(cluster: SimCluster, isDone: () => boolean): number {
  const since = cluster.simulation.now;
  cluster.until('the awaited event', isDone);
  return cluster.simulation.now - since;
}

/** Keeps a client writing. Returns a function that counts its acknowledged writes. */
function keepWriting(cluster: SimCluster): () => number {
  const client = cluster.client();
  let count = 0;
  const write = (): void => {
    client.send(['INCR', 'n'], (outcome) => {
      if (outcome.kind === 'reply' && typeof outcome.reply === 'number') count++;
      cluster.simulation.after(20, write);
    });
  };
  write();
  cluster.until('some writes', () => count > 3);
  return () => count;
}

function timeToStop(cluster: SimCluster, node: SimNode): number {
  node.machine.call(() => node.server?.shutdown('graceful'));
  return timeUntil(cluster, () => node.exitCode === 0);
}

for (const change of ['one leader', 'a change of leader']) {
  t.test(`a key vanishes on all nodes within 250 ms of its deadline, with ${change}`, async (t) => {
    const { cluster, simulation, leader } = formed(1, 3);
    const readers = cluster.nodes.map(({ address }) =>
      cluster.client([address], 0, false, [['READONLY']]),
    );
    const client = cluster.client([leader.address]);
    const deadline = simulation.now + TTL;
    cluster.ask(client, ['SET', 'k', 'v', 'PX', `${TTL}`]);
    if (change !== 'one leader') cluster.ask(client, ['RAFT.TRANSFER_LEADER']);
    simulation.run(deadline - 100);
    const delays: number[] = [];
    const poll = (reader: SimClient): void => {
      reader.send(['GET', 'k'], (outcome) => {
        if (outcome.kind === 'reply' && outcome.reply === null)
          delays.push(simulation.now - deadline);
        else poll(reader);
      });
    };
    readers.forEach(poll);
    cluster.until('the key is gone', () => delays.length === readers.length);
    // These machines' clocks differ, and while the log's time converges a TTL may be 1 % short.
    for (const delay of delays) t.ok(delay >= -TTL / 100 && delay < 250, `${delay} ms late`);
    simulation.run(simulation.now + 250);
    for (const reader of readers) t.equal(cluster.ask(reader, ['DBSIZE']), 0);
  });
}

t.test('writes resume within three election timeouts after a leader is killed', async (t) => {
  const { cluster, simulation } = formed(2, 3);
  const acknowledged = keepWriting(cluster);
  for (let kill = 0; kill < 3; kill++) {
    const leader = cluster.leader();
    leader.crash('kill');
    // One reply of the dead leader may still be on its way.
    const goal = acknowledged() + 2;
    const took = timeUntil(cluster, () => acknowledged() >= goal);
    t.ok(took <= 3 * ELECTION_TIMEOUT, `${took} ms`);
    leader.restart();
    simulation.run(simulation.now + 300);
  }
});

t.test('under writes a follower stops within a second, and a leader within three', async (t) => {
  const { cluster, leader, followers } = formed(3, 3);
  keepWriting(cluster);
  t.ok(timeToStop(cluster, followers[0]) < 1000);
  followers[0].restart();
  t.ok(timeToStop(cluster, leader) < 3000);
});

t.test('a second request ends a shutdown that waits for a successor, at once', async (t) => {
  const { cluster, simulation, leader } = formed(4, 3);
  cluster.converge();
  simulation.network.partition(cluster.nodes.map(({ machine }) => [machine.name]));
  leader.machine.call(() => leader.server?.shutdown('graceful'));
  simulation.run(simulation.now + 300);
  t.equal(leader.exitCode, null);
  t.ok(timeToStop(cluster, leader) < 100);
});

t.test('without a majority a command is held for raft.election-hold', async (t) => {
  const { cluster, simulation, leader, followers } = formed(5, 3, ['--raft.election-hold', '400']);
  for (const node of [leader, followers[0]]) node.crash('kill');
  simulation.run(simulation.now + 100);
  const write = send(cluster.client([followers[1].address]), 'SET', 'a', '1');
  const took = timeUntil(cluster, () => write.text !== null);
  t.equal(write.text, 'CLUSTERDOWN No raft leader');
  t.ok(took >= 400 && took < 1000, `${took} ms`);
});

t.test('timeout 1 closes a silent client after a second, and spares an active one', async (t) => {
  const { cluster, simulation, leader } = formed(6, 3, ['--timeout', '1']);
  const [silent, active] = [cluster.client([leader.address]), cluster.client([leader.address])];
  const ping = (): void => {
    send(active, 'PING');
    simulation.after(200, ping);
  };
  ping();
  cluster.until('the connection', () => silent.connection === 1);
  const took = timeUntil(cluster, () => silent.connection === 0);
  t.ok(took >= 950 && took < 2500, `${took} ms`);
  simulation.run(simulation.now + 3000);
  t.equal(active.connection, 1);
  t.equal(cluster.leader(), leader);
});
