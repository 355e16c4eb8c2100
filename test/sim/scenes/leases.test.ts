import t from 'tap';
import { Lease } from '../../../src/replica/reads/lease.ts';
import { formed, type Sent, send } from '../../support/sent.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { cutOff, suspend } from '../suspension.ts';

const OPTIONS = ['--raft.quorum-reads', 'lease'];

/** What `GET a` at the first leader returns, asked for when another leader has changed `a` from 1 to 2. */
function readBehind(
  seed: number,
  harm: (cluster: SimCluster, leader: SimNode) => void,
): { readonly read: Sent; readonly cluster: SimCluster } {
  const { cluster, simulation, leader, followers } = formed(seed, 3, OPTIONS);
  const client = cluster.client([leader.address]);
  cluster.ask(client, ['SET', 'a', '1']);
  simulation.run(simulation.now + 500);
  cutOff(cluster, leader);
  harm(cluster, leader);
  cluster.until('another node leads', () =>
    followers.some((node) => node.server?.node.replica?.servesReads === true),
  );
  const successor = followers.find((node) => node.server?.node.replica?.servesReads === true);
  cluster.ask(cluster.client([(successor ?? leader).address]), ['SET', 'a', '2']);
  return { read: send(client, 'GET', 'a'), cluster };
}

const HARMS: Record<string, (cluster: SimCluster, leader: SimNode) => void> = {
  'is cut off': () => {},
  'is cut off and has a slow clock': (_cluster, leader) => leader.machine.setClockDrift(-0.09),
  'is paused': (_cluster, leader) => leader.machine.pause(4000),
  'stands still with its clock': (cluster, leader) => suspend(cluster, leader, 4000),
};

for (const [title, harm] of Object.entries(HARMS)) {
  t.test(`a leader that ${title} never answers from the past`, async (t) => {
    for (let seed = 1; seed <= 5; seed++) {
      const { read, cluster } = readBehind(seed, harm);
      cluster.simulation.run(cluster.simulation.now + 6000);
      t.not(read.text, '1');
    }
  });
}

t.test('it would if it did not notice that its clock stood still', async (t) => {
  const { look } = Lease.prototype;
  Lease.prototype.look = () => {};
  t.teardown(() => {
    Lease.prototype.look = look;
  });
  const { read, cluster } = readBehind(1, (all, leader) => suspend(all, leader, 4000));
  cluster.simulation.run(cluster.simulation.now + 6000);
  t.equal(read.text, '1');
});

t.test('reads need no other node while a lease lasts, and one soon after it is over', async (t) => {
  const { cluster, simulation, leader } = formed(3, 3, OPTIONS);
  const client = cluster.client([leader.address]);
  cluster.ask(client, ['SET', 'a', '1']);
  simulation.run(simulation.now + 500);
  cutOff(cluster, leader);
  t.equal(cluster.ask(client, ['GET', 'a'])?.toString(), '1');
  simulation.run(simulation.now + 600);
  const read = send(client, 'GET', 'a');
  simulation.run(simulation.now + 200);
  t.equal(read.text, null, 'it waits for a majority');
});
