import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { site } from '../disaster/sites.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient } from './plain-client.ts';

t.test(
  'a dead link to another group is replaced soon, also after its leader has hung',
  async (t) => {
    const simulation = new Simulation({ seed: SEED });
    const cluster = site(simulation, [1, 1], 0);
    const [home, other] = cluster.nodes;
    const client = new PlainClient(simulation, home);
    t.equal(client.call('SET', 'a', 1), 'OK');
    other.machine.pause(6000);
    t.equal(client.call('GET', 'a'), '1');
    cluster.pass(2000);
    simulation.network.swallowConnections(home.machine.name, other.machine.name);
    const start = simulation.now;
    t.equal(client.call('INCR', 'a'), 2);
    t.ok(simulation.now - start < 3000, `it took ${simulation.now - start} ms`);
  },
);

t.test('a follower replaces a link that dies while it waits for a reply', async (t) => {
  const simulation = new Simulation({ seed: SEED });
  const cluster = site(simulation, [3], 0);
  const leader = cluster.nodes.find((node) => node.leads);
  const follower = cluster.nodes.find((node) => !node.leads);
  const client = new PlainClient(simulation, follower);
  t.equal(client.call('SET', 'a', 1), 'OK');
  // The leader confirms that it has the command, and the link dies before the reply.
  t.equal(cluster.call(leader, 'CLIENT', 'PAUSE', 300, 'WRITE'), 'OK');
  const start = simulation.now;
  client.send('INCR', 'a');
  cluster.pass(100);
  simulation.network.swallowConnections(follower.machine.name, leader.machine.name);
  t.equal(client.next(), 2);
  t.ok(simulation.now - start < 3000, `it took ${simulation.now - start} ms`);
  const { connections } = follower.server.proxy.member;
  const { current } = connections;
  cluster.pass(3000);
  t.ok(connections.current === current, 'the new link stays when the others are found dead too');
});

t.test('a link that is first used long after its death is replaced with the others', async (t) => {
  const simulation = new Simulation({ seed: SEED });
  const cluster = site(simulation, [3], 0);
  const leader = cluster.nodes.find((node) => node.leads);
  const follower = cluster.nodes.find((node) => !node.leads);
  const client = new PlainClient(simulation, follower);
  t.equal(client.call('SET', 'a', 1), 'OK');
  simulation.network.swallowConnections(follower.machine.name, leader.machine.name);
  const start = simulation.now;
  cluster.pass(950);
  t.equal(client.call('INCR', 'a'), 2);
  t.ok(simulation.now - start < 2300, `it took ${simulation.now - start} ms`);
});
