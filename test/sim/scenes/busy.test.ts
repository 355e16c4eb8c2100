import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { SimCluster } from '../sim-cluster.ts';

/** Three connected nodes, and a way to let time pass. */
function scene(
  seed: number,
  ...options: string[]
): {
  cluster: SimCluster;
  pass: (milliseconds: number) => void;
  term: () => number;
} {
  const cluster = new SimCluster(new Simulation({ seed }), 3, options);
  cluster.form();
  const pass = (milliseconds: number): void => {
    cluster.simulation.run(cluster.simulation.now + milliseconds);
  };
  pass(3000);
  const term = (): number => cluster.leader()?.server?.node.replica?.raft.term ?? 0;
  return { cluster, pass, term };
}

t.test('a leader that is busy for 20 s keeps its place', async (t) => {
  const { cluster, pass, term } = scene(1);
  const [leader, before] = [cluster.leader(), term()];
  leader?.machine.keepBusy(20_000);
  pass(19_000);
  for (const node of cluster.nodes) {
    const replica = node.server?.node.replica;
    t.equal(replica?.raft.term, before);
  }
  pass(3000);
  t.equal(cluster.leader(), leader);
  t.equal(term(), before);
});

t.test('so does one that gets busy just after the others have joined', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 3, []);
  const { simulation } = cluster;
  const leader = cluster.node(0);
  const ask = (node, ...words) => cluster.ask(cluster.client([node.address]), words);
  ask(leader, 'RAFT.CLUSTER', 'INIT');
  simulation.run(simulation.now + 150);
  const { host, port } = leader.address;
  for (const node of cluster.nodes.slice(1)) ask(node, 'RAFT.CLUSTER', 'JOIN', `${host}:${port}`);
  const { raft } = leader.server.node.replica;
  cluster.until('all vote', () => raft.configuration.members.filter((m) => m.voting).length === 3);
  simulation.run(simulation.now + 20);
  leader.machine.keepBusy(10_000);
  simulation.run(simulation.now + 13_000);
  t.ok(leader.leads);
  t.equal(raft.term, 1);
});

t.test('without a word from it, it would not', async (t) => {
  const { cluster, pass } = scene(1, '--raft.busy-timeout', '0');
  const leader = cluster.leader();
  leader?.machine.keepBusy(20_000);
  pass(5000);
  t.ok(cluster.nodes.some((node) => node !== leader && node.leads));
});

t.test('followers that are busy, one or all, cost the leader nothing', async (t) => {
  const { cluster, pass, term } = scene(2);
  const [leader, before] = [cluster.leader(), term()];
  const followers = cluster.nodes.filter((node) => node !== leader);
  followers[0]?.machine.keepBusy(15_000);
  pass(16_000);
  for (const { machine } of followers) machine.keepBusy(15_000);
  pass(20_000);
  t.equal(cluster.leader(), leader);
  t.equal(term(), before);
});

t.test('nor do all nodes that run the same long command one after the other', async (t) => {
  const { cluster, pass, term } = scene(3);
  const [leader, before] = [cluster.leader(), term()];
  leader?.machine.keepBusy(9000);
  pass(8990);
  for (const node of cluster.nodes) if (node !== leader) node.machine.keepBusy(9000);
  pass(12_000);
  t.equal(cluster.leader(), leader);
  t.equal(term(), before);
});

t.test('a leader that hangs for good is replaced', async (t) => {
  const { cluster, pass } = scene(4);
  const leader = cluster.leader();
  leader?.machine.keepBusy(1_000_000);
  pass(59_000);
  t.equal(cluster.leader(), leader);
  pass(8000);
  const others = cluster.nodes.filter((node) => node !== leader);
  t.ok(others.some((node) => node.leads));
});

t.test('a machine that stands still as a whole is replaced at once', async (t) => {
  const { cluster, pass } = scene(5);
  const leader = cluster.leader();
  leader?.machine.pause(60_000);
  pass(5000);
  t.ok(cluster.nodes.some((node) => node !== leader && node.leads));
});
