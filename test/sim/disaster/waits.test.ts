/** WAIT counts the copies that have stored a client's writes, and no others. */
import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { SimReplica } from '../feed/sim-replica.ts';
import { PlainClient } from '../standalone/plain-client.ts';
import { start } from './archiving.ts';
import { Sites, snapshotOf } from './sites.ts';

for (const source of [[1], [1, 1]]) {
  t.test(`a standby of ${source.length} groups does not count until it has loaded`, async (t) => {
    const sites = new Sites(SEED, source, [1]);
    const [from, to] = [sites.source, sites.standby].map(({ nodes }) => nodes[0].machine.name);
    const client = sites.connect(sites.source);
    client.pipeline(Array.from({ length: 30 }, (_, i) => ['SET', i, `${i}-`.repeat(10_000)]));
    sites.simulation.network.setBandwidth(from, to, 0.5);
    client.sendAll([
      ['SET', 'order', 'paid'],
      ['WAIT', 1, 60_000],
    ]);
    sites.follow();
    t.same([client.next(), client.next()], ['OK', 1]);
    t.equal(sites.standby.nodes[0].server.node.replica.keyspace.database(0).peek('order'), 'paid');
  });
}

t.test('each node of one group counts a standby once, wherever it is connected', async (t) => {
  const sites = new Sites(SEED, [3], [1]);
  const { source, standby } = sites;
  sites.follow(0, source.nodes.find((node) => !node.leads).address);
  source.pass(2000);
  for (const node of source.nodes) {
    const client = new PlainClient(sites.simulation, node);
    standby.nodes[0].machine.pause(1500);
    client.call('INCR', 'n');
    t.same([client.call('WAIT', 3, 1000), client.call('WAIT', 4, 3000)], [2, 3]);
  }
});

t.test("a replica of one group does not stand for another group's write", async (t) => {
  const sites = new Sites(SEED, [1, 1], [1]);
  const { source } = sites;
  const replicaOf = (i) => new SimReplica(source.groups[i], [source.nodes[i].address]);
  const client = sites.connect(source);
  const waited = (key) =>
    client.pipeline([
      ['INCR', key],
      ['WAIT', 1, 3000],
    ])[1];
  replicaOf(0);
  source.pass(2000);
  t.same([waited('b'), waited('a')], [1, 0]);
  replicaOf(1);
  t.equal(waited('a'), 1);
});

for (const [event, count] of [
  ['restarts', 1],
  ['is rolled back', 0],
]) {
  t.test(`WAIT answers ${count} if the group of the write ${event} meanwhile`, async (t) => {
    const sites = new Sites(SEED, [1, 1], [1]);
    const { source, standby } = sites;
    sites.follow();
    source.pass(2000);
    const client = new PlainClient(sites.simulation, source.nodes[0]);
    const rollBack = snapshotOf(source.groups[1]);
    standby.nodes[0].crash('kill');
    client.call('SET', 'a', 'paid');
    client.send('WAIT', 1, 20_000);
    source.pass(500);
    (count === 0 ? rollBack : snapshotOf(source.groups[1]))();
    standby.nodes[0].restart();
    t.equal(client.next(), count);
    t.equal(sites.info().source_state, 'following');
  });
}

t.test('a standby is counted once although its leader changes', async (t) => {
  const sites = new Sites(SEED, [3], [3]);
  const { source, standby } = sites;
  sites.follow();
  source.pass(2000);
  const client = sites.connect(source);
  client.call('SET', 'k', 'v');
  client.send('WAIT', 4, 6000);
  source.pass(1500);
  const leader = standby.nodes.find((node) => node.leads);
  // The source does not hear that the old link has ended.
  sites.simulation.network.swallowConnections(leader.machine.name, source.nodes[0].machine.name);
  standby.must(leader, 'RAFT.TRANSFER_LEADER');
  t.equal(client.next(), 3);
});

for (const event of ['reconnects', 'restarts', 'loses its node']) {
  t.test(`an archive is counted once although it ${event}`, async (t) => {
    const { sites, source, machine, pass, archive } = start([3]);
    const follower = source.nodes.find((node) => !node.leads);
    const tool = await archive('all', follower);
    const client = sites.connect(source);
    client.call('SET', 'k', 'v');
    client.send('WAIT', 4, 6000);
    await pass(1500);
    if (event === 'reconnects')
      sites.simulation.network.breakConnections(machine.name, follower.machine.name);
    else if (event === 'restarts') {
      tool.kill();
      tool.start(follower.address);
    } else follower.crash('kill');
    await pass(5000);
    t.equal(client.next(), 3);
  });
}

t.test('the link that a standby has given up does not hold back its count', async (t) => {
  const sites = new Sites(SEED, [3], [1]);
  const { source, standby, simulation } = sites;
  const leader = source.nodes.find((node) => node.leads);
  sites.follow(0, leader.address);
  source.pass(2000);
  simulation.network.swallowConnections(leader.machine.name, standby.nodes[0].machine.name);
  simulation.network.cut(standby.nodes[0].machine.name, leader.machine.name);
  source.pass(15_000);
  const client = sites.connect(source);
  const waited = () => client.call('INCR', 'n') && client.call('WAIT', 3, 1500);
  t.same(Array.from({ length: 10 }, waited), new Array(10).fill(3));
});

t.test('a standby is counted once although it is promoted and follows again', async (t) => {
  const sites = new Sites(SEED, [1, 1], [1]);
  sites.follow();
  sites.source.pass(2000);
  const client = sites.connect(sites.source);
  client.call('SET', 'a', 1);
  t.equal(client.call('WAIT', 1, 5000), 1);
  client.send('WAIT', 2, 1500);
  t.equal(sites.connect(sites.standby).call('REPLICAOF', 'NO', 'ONE'), 'OK');
  sites.follow();
  t.equal(client.next(), 1);
});

t.test('an archive is counted once although its machine has lost power', async (t) => {
  const { sites, source, machine, archive } = start([1]);
  const client = sites.connect(source);
  await archive('archive', source.nodes[0]);
  client.call('SET', 'a', 1);
  t.equal(client.call('WAIT', 1, 5000), 1);
  sites.simulation.network.swallowConnections(source.nodes[0].machine.name, machine.name);
  machine.crash({ kind: 'power' });
  machine.restart();
  await archive('archive', source.nodes[0]);
  t.equal(client.call('WAIT', 2, 1500), 1);
  await archive('another', source.nodes[0]);
  t.equal(client.call('WAIT', 3, 1500), 2);
});
