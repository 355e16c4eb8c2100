import t from 'tap';
import { handOver, Pending, pass, scene } from '../scene.ts';
import type { SimClient } from '../sim-client.ts';
import type { SimCluster } from '../sim-cluster.ts';

t.test('a relayed write never comes after a later one that was acknowledged', async (t) => {
  for (let seed = 1; seed <= 5; seed++) {
    const { cluster, leader, followers, relayed } = scene(seed);
    const [relay, successor] = followers;
    if (relay === undefined || successor === undefined) throw new Error('there are two');
    const { network } = cluster.simulation;
    cluster.ask(relayed, ['SET', 'x', '0']);
    network.cut(relay.machine.name, leader.machine.name);
    const early = new Pending(relayed, 'SET', 'x', '1');
    pass(cluster, 300);
    handOver(cluster, successor);
    cluster.until('the client is told', () => early.outcome !== null);
    cluster.ask(relayed, ['SET', 'x', '2']);
    t.equal(cluster.ask(relayed, ['GET', 'x']), '2');
    pass(cluster, 2000);
    handOver(cluster, leader);
    pass(cluster, 500);
    network.healAll();
    pass(cluster, 3000);
    t.equal(cluster.ask(relayed, ['GET', 'x']), '2', `seed ${seed}, after ${String(early.reply)}`);
  }
});

t.test('a leader that wakes up deposed passes on what came meanwhile', async (t) => {
  for (let seed = 1; seed <= 5; seed++) {
    const { cluster, leader, direct, relayed } = scene(seed);
    cluster.ask(direct, ['SET', 'x', '1']);
    cluster.converge();
    leader.machine.pause(4000);
    // Elected before silent links are reopened: a link in its handshake would carry no message.
    cluster.ask(relayed, ['RAFT.TIMEOUT_NOW']);
    cluster.until('another node leads', () => cluster.nodes.some((n) => n !== leader && n.leads));
    // The new leader's messages arrive first, and are handled in the same turn.
    pass(cluster, 500);
    const write = new Pending(direct, 'SET', 'x', '2');
    cluster.until('it is answered', () => write.outcome !== null);
    t.equal(write.reply, 'OK', `seed ${seed}`);
  }
});

t.test('what a READONLY client read under WATCH is as new as what it watches', async (t) => {
  const { cluster, other, relayed } = scene(1);
  cluster.ask(relayed, ['READONLY']);
  let acknowledged = 0;
  for (let i = 0; i < 20; i++) {
    cluster.ask(other, ['INCR', 'n']);
    acknowledged++;
    if (increment(cluster, relayed)) acknowledged++;
  }
  t.equal(cluster.ask(other, ['GET', 'n']), String(acknowledged));
});

/** Increments like a client without INCR; false if another client was faster. */
function increment(cluster: SimCluster, client: SimClient): boolean {
  new Pending(client, 'WATCH', 'n');
  const read = new Pending(client, 'GET', 'n');
  cluster.until('it is read', () => read.outcome !== null);
  new Pending(client, 'MULTI');
  new Pending(client, 'SET', 'n', String(Number(read.reply) + 1));
  const exec = new Pending(client, 'EXEC');
  cluster.until('it is answered', () => exec.outcome !== null);
  return Array.isArray(exec.reply);
}
