import t from 'tap';
import { formed, send } from '../../support/sent.ts';
import type { SimCluster } from '../sim-cluster.ts';

const ELECTION_TIMEOUT = 1000;

function swallowAll({ nodes, simulation }: SimCluster): void {
  for (const [i, a] of nodes.entries()) {
    for (const b of nodes.slice(i + 1)) {
      simulation.network.swallowConnections(a.machine.name, b.machine.name);
    }
  }
}

t.test('links that a firewall has forgotten are opened anew, whoever leads', async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const { cluster, simulation } = formed(seed, 3, ['--raft.follower-proxy', 'yes']);
    swallowAll(cluster);
    const since = simulation.now;
    const client = cluster.client([cluster.node(seed % 3).address]);
    // Commands in a connection that carries nothing have an unknown outcome; others get through.
    const writes = [send(client, 'SET', 'a', '1')];
    const again = (): void => {
      writes.push(send(cluster.client([cluster.node(seed % 3).address]), 'SET', 'a', '1'));
      simulation.after(200, again);
    };
    again();
    cluster.until('a write is answered', () => writes.some(({ text }) => text === 'OK'));
    const took = simulation.now - since;
    t.ok(took < 5 * ELECTION_TIMEOUT, `seed ${seed}: written after ${Math.round(took)} ms`);
  }
});

t.test('followers whose links are dead elect a leader when theirs dies', async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const { cluster, simulation, leader, followers } = formed(seed, 3);
    const [one, other] = followers.map(({ machine }) => machine.name);
    simulation.run(simulation.now + 2000);
    simulation.network.swallowConnections(one ?? '', other ?? '');
    leader.crash('kill');
    const since = simulation.now;
    cluster.until('somebody leads', () => cluster.leader() !== undefined);
    const took = simulation.now - since;
    t.ok(took < 2.5 * ELECTION_TIMEOUT, `seed ${seed}: ${Math.round(took)} ms`);
  }
});

t.test(
  'after an outage between all nodes there is a leader within three election timeouts',
  async (t) => {
    for (const seconds of [5, 60, 180]) {
      const { cluster, simulation } = formed(seconds, 3);
      simulation.network.partition(cluster.nodes.map(({ machine }) => [machine.name]));
      simulation.run(simulation.now + seconds * 1000);
      t.equal(cluster.leader(), undefined);
      simulation.network.healAll();
      const since = simulation.now;
      cluster.until('somebody leads', () => cluster.leader() !== undefined);
      const took = simulation.now - since;
      t.ok(took < 3 * ELECTION_TIMEOUT, `after ${seconds} s: ${Math.round(took)} ms`);
    }
  },
);

t.test(
  'a proxied client goes on when the link to its leader was forgotten while idle',
  async (t) => {
    const { cluster, simulation, leader, followers } = formed(7, 3, [
      '--raft.follower-proxy',
      'yes',
    ]);
    const [follower] = followers;
    const client = cluster.client([follower?.address ?? leader.address]);
    cluster.ask(client, ['SET', 'a', '1']);
    simulation.network.swallowConnections(leader.machine.name, follower?.machine.name ?? '');
    simulation.run(simulation.now + 4000);
    const since = simulation.now;
    cluster.ask(client, ['SET', 'a', '2']);
    t.ok(simulation.now - since < 100, 'the link was opened anew before anybody needed it');
  },
);

t.test('a follower that loses its leader tests its idle links before it needs them', async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const { simulation, leader, followers } = formed(seed, 3);
    const [one, other] = followers;
    simulation.run(simulation.now + 1000);
    const [a, b] = followers.map(({ server }) => server.node.replica);
    const links = [a.peers.link(b.self), b.peers.link(a.self)];
    simulation.network.swallowConnections(one.machine.name, other.machine.name);
    leader.crash('kill');
    simulation.run(simulation.now + 10);
    t.same(
      links.map(({ unansweredSince }) => unansweredSince !== null),
      [true, true],
      `seed ${seed}: both await an answer`,
    );
    const renewed = links.map(({ connects }) => connects + 1);
    simulation.run(simulation.now + 2.2 * ELECTION_TIMEOUT);
    t.same(
      links.map(({ connects }) => connects),
      renewed,
      `seed ${seed}: both have reconnected`,
    );
  }
});
