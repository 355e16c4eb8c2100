import t from 'tap';
import { Raft } from '../../../src/raft/raft.ts';
import { formed, send } from '../../support/sent.ts';

const OPTIONS = ['--raft.follower-proxy', 'yes'];

function clusterOf(seed: number, size: number) {
  const { cluster, simulation, leader, followers } = formed(seed, size, OPTIONS);
  const [near = leader, ...far] = followers;
  const client = cluster.client([near.address]);
  cluster.ask(client, ['SET', 'a', '1']);
  simulation.run(simulation.now + 500);
  return { cluster, simulation, leader, near, far, client };
}

/** Of five nodes, the leader and a follower miss a write. Returns a read at that follower. */
function readInMinority(seed: number): string | null {
  const { cluster, simulation, leader, near, far, client } = clusterOf(seed, 5);
  for (const { machine, address } of [leader, near]) {
    cluster.ask(cluster.client([address]), ['CONFIG', 'SET', 'raft.election-timeout', '30000']);
    simulation.run(simulation.now + 200);
    for (const other of far) {
      simulation.network.cut(machine.name, other.machine.name);
      simulation.network.cut(other.machine.name, machine.name);
    }
  }
  const successor = () => far.find((node) => node.server?.node.replica?.servesReads === true);
  cluster.until('another node leads', () => successor() !== undefined);
  cluster.ask(cluster.client([(successor() ?? leader).address]), ['SET', 'a', '2']);
  const read = send(client, 'GET', 'a');
  simulation.run(simulation.now + 500);
  return read.text;
}

t.test(
  'a proxied read needs a barrier only if its sender and the leader are no majority',
  async (t) => {
    for (const size of [3, 4, 5]) {
      const { cluster, leader, client } = clusterOf(1, size);
      const barriers = () => leader.server?.node.replica?.raft.readConfirmed ?? Number.NaN;
      const before = barriers();
      t.equal(cluster.ask(client, ['GET', 'a'])?.toString(), '1');
      t.equal(barriers() - before, size === 3 ? 0 : 1, `${size} nodes`);
    }
  },
);

t.test('a deposed leader answers no read from a follower in its minority', async (t) => {
  for (const seed of [1, 2, 3]) t.equal(readInMinority(seed), null);
});

t.test('it would answer from the past if it did not count the voters', async (t) => {
  const { isConfirmedBy } = Raft.prototype;
  Raft.prototype.isConfirmedBy = () => true;
  t.teardown(() => {
    Raft.prototype.isConfirmedBy = isConfirmedBy;
  });
  t.equal(readInMinority(1), '1');
});
