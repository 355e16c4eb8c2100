/** Nodes that join, are replaced, move or are removed, while others have troubles of their own. */
import t from 'tap';
import { NodeConsole } from '../../support/node-console.ts';
import { formed, type Sent, send } from '../../support/sent.ts';
import { pass } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';

const addressOf = ({ address: { host, port } }: SimNode): string => `${host}:${port}`;
const idOf = (node: SimNode): number => node.server?.node.replica?.self ?? 0;
/** It votes, and knows it; the fourth node may lead, too. */
const votes = (node: SimNode): boolean =>
  node.server?.node.replica?.raft.committedConfiguration.members.some(
    ({ id, voting }) => voting && id === idOf(node),
  ) === true;

/** A cluster of three nodes, and a fourth outside it. */
function withFourth(
  seed: number,
  options: readonly string[] = [],
): ReturnType<typeof formed> & { readonly fourth: SimNode } {
  const found = formed(seed, 3, options);
  const other = new SimCluster(found.simulation, 1, options, 3);
  return { ...found, fourth: other.node(0) };
}

function ask(cluster: SimCluster, node: SimNode, ...words: string[]): Sent {
  return send(cluster.client([node.address], 0, false), ...words);
}

t.test(
  'a node that lost its disk joins again at its address, in the place of its old self',
  async (t) => {
    const { cluster, simulation, leader, followers } = formed(1, 3);
    const [node, other] = followers as [SimNode, SimNode];
    const old = idOf(node);
    for (let round = 0; round < 2; round++) {
      node.crash('power');
      node.machine.disk.erase();
      node.restart();
      pass(cluster, 50);
      const joined = ask(cluster, node, 'RAFT.CLUSTER', 'JOIN', addressOf(other));
      cluster.until('it has joined', () => joined.text !== null);
      t.equal(joined.text, 'OK');
      cluster.until('it votes', () => votes(node));
      t.equal(leader.server?.node.replica?.raft.configuration.members.length, 3);
    }
    t.not(idOf(node), old);
    simulation.run(simulation.now + 1000);
  },
);

t.test('a JOIN that does not hear its answer takes no second place', async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const { cluster, followers, leader, fourth } = withFourth(seed);
    for (const { machine } of followers) machine.pause(2500);
    const joined = ask(cluster, fourth, 'RAFT.CLUSTER', 'JOIN', ...cluster.nodes.map(addressOf));
    cluster.until('it is answered', () => joined.text !== null);
    t.equal(joined.text, 'OK', `seed ${seed}`);
    cluster.until('it votes', () => votes(fourth));
    const { members } = fourth.server?.node.replica?.raft.configuration ?? {};
    t.equal(members?.length, 4);
    t.ok(leader.machine.running);
  }
});

t.test('addresses that know no cluster do not keep a node from the others', async (t) => {
  const { cluster, leader, fourth } = withFourth(3);
  const lonely = new SimCluster(cluster.simulation, 1, [], 4).node(0);
  const nobody = '10.9.9.9:1';
  const joined = ask(
    cluster,
    fourth,
    'RAFT.CLUSTER',
    'JOIN',
    nobody,
    addressOf(lonely),
    addressOf(leader),
  );
  cluster.until('it is answered', () => joined.text !== null);
  t.equal(joined.text, 'OK');
});

t.test('an id is used from the moment it is in the log', async (t) => {
  const { cluster, followers, leader, simulation } = formed(4, 3);
  for (const { machine } of followers) machine.pause(700);
  const added = ask(cluster, leader, 'RAFT.NODE', 'ADD', '77', '10.9.9.9:1');
  pass(cluster, 5);
  const removed = ask(cluster, leader, 'RAFT.NODE', 'REMOVE', '77');
  pass(cluster, 5);
  const again = ask(cluster, leader, 'RAFT.NODE', 'ADD', '77', '10.9.9.8:1');
  simulation.run(simulation.now + 3000);
  t.match(added.text, /^77,/);
  t.equal(removed.text, 'OK');
  t.equal(again.text, 'ERR node id has already been used in this cluster');
});

t.test('a node that was away when it was removed is told when it comes back', async (t) => {
  const { cluster, followers, leader, simulation } = formed(5, 3);
  const [node] = followers as [SimNode];
  simulation.network.isolate(node.machine.name);
  pass(cluster, 4000);
  const removed = ask(cluster, leader, 'RAFT.NODE', 'REMOVE', String(idOf(node)));
  pass(cluster, 4000);
  t.equal(removed.text, 'OK');
  simulation.network.healAll();
  cluster.until('it has ended', () => node.exitCode !== null, 10_000);
  t.equal(node.exitCode, 0);
});

t.test('the only node that votes stays until another one does', async (t) => {
  const { cluster, leader } = formed(7, 1);
  const console = new NodeConsole(cluster, leader);
  t.match(console.ask('RAFT.NODE ADD 77 10.9.9.9:1'), /^77,/);
  const own = `RAFT.NODE REMOVE ${idOf(leader)}`;
  t.match(console.ask(own), /^ERR node \d+ is the only voter: .* FORCE$/);
  t.equal(console.ask('RAFT.NODE REMOVE 77'), 'OK');
});

t.test('a removal that would leave too few that answer must be forced', async (t) => {
  const { cluster, followers, leader } = formed(6, 3);
  const [dead, alive] = followers as [SimNode, SimNode];
  dead.crash('kill');
  pass(cluster, 1500);
  const console = new NodeConsole(cluster, leader);
  t.match(
    console.ask(`RAFT.NODE REMOVE ${idOf(alive)}`),
    /^ERR removing node \d+ would lose the quorum: only 1 of 2 .* FORCE$/,
  );
  const deadId = leader.server?.node.replica?.raft.configuration.members.find(
    ({ id }) => id !== idOf(alive) && id !== idOf(leader),
  )?.id;
  t.equal(console.ask(`RAFT.NODE REMOVE ${deadId}`), 'OK', 'the dead one may go');
  t.match(console.ask(`RAFT.NODE REMOVE ${idOf(alive)}`), 'OK', 'and then one node is a cluster');
});

t.test('a new node gets its snapshot, whoever starts again meanwhile', async (t) => {
  const small = ['--raft.snapshot-req-max-size', '1000', '--raft.snapshot-req-max-count', '1'];
  for (let seed = 1; seed <= 20; seed++) {
    const { cluster, leader, followers, fourth } = withFourth(seed, small);
    const console = new NodeConsole(cluster, leader);
    for (let i = 0; i < 50; i++) console.ask(`SET k${i} ${'v'.repeat(500)}`);
    console.ask('RAFT.DEBUG COMPACT');
    for (let i = 0; i < 50; i++) console.ask(`SET l${i} v`);
    const joined = ask(cluster, fourth, 'RAFT.CLUSTER', 'JOIN', addressOf(leader));
    cluster.until('it has joined', () => joined.text === 'OK');
    pass(cluster, 20);
    for (const node of [leader, ...followers.slice(0, 1)]) {
      node.crash('kill');
      node.restart();
    }
    cluster.until(`seed ${seed}: it votes`, () => votes(fourth), 60_000);
  }
  t.pass('all of them vote');
});

t.test('one snapshot is enough, however much is written meanwhile', async (t) => {
  const { cluster, leader, fourth, simulation } = withFourth(9, [
    ...['--raft.log-max-file-size', '200000'],
    ...['--raft.snapshot-req-max-size', '10000', '--raft.snapshot-req-max-count', '1'],
  ]);
  const client = cluster.client([leader.address]);
  for (let i = 0; i < 1000; i++) client.send(['SET', `k${i}`, 'v'.repeat(1000)], () => {});
  cluster.until('all are stored', () => client.outstanding === 0);
  const name = fourth.machine.name;
  const slow = { minimum: 10, mean: 1, spikeChance: 0, spike: 0 };
  simulation.network.setLatency(leader.machine.name, name, slow);
  const joined = ask(cluster, fourth, 'RAFT.CLUSTER', 'JOIN', addressOf(leader));
  let written = 0;
  const write = (): void => {
    client.send(['SET', `w${written++ % 1000}`, 'v'.repeat(1000)], () => {});
    simulation.after(2.5, write);
  };
  write();
  cluster.until('it votes', () => joined.text === 'OK' && votes(fourth), 60_000);
  t.ok(written > 300, `${written} writes of 1 KB meanwhile`);
  t.equal(fourth.server?.node.replica?.snapshots.received, 1);
});
