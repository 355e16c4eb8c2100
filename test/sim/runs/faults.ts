import type { SimCluster, SimNode } from '../sim-cluster.ts';

export type Fault = (cluster: SimCluster) => void;

function anyNode(cluster: SimCluster): SimNode {
  const leader = cluster.leader();
  const { random } = cluster.simulation;
  if (leader !== undefined && random.chance(0.5)) return leader;
  return cluster.node(random.below(cluster.nodes.length));
}

function crash(cluster: SimCluster): void {
  const { simulation } = cluster;
  const node = anyNode(cluster);
  const down = cluster.nodes.filter((n) => !n.machine.running).length;
  if (!node.machine.running || down >= Math.floor(cluster.nodes.length / 2)) return;
  node.crash(simulation.random.chance(0.6) ? 'power' : 'kill');
  simulation.after(50 + simulation.random.below(3000), () => node.restart());
}

/** Errors of a wall clock in milliseconds: seconds, hours, days. */
const STEPS: readonly number[] = [3000, 60_000, 7_200_000, 260_000_000];
/** Largest deviation of a clock's rate. */
const MAX_DRIFT = 0.0005;

/** Steps a wall clock forward or back, and sometimes corrects it later. */
function stepClock(cluster: SimCluster): void {
  const { simulation } = cluster;
  const { random } = simulation;
  const { machine } = anyNode(cluster);
  const most = STEPS[random.below(STEPS.length)] ?? 0;
  const step = Math.round((random.float() * 2 - 1) * most);
  machine.stepWallClock(step);
  if (random.chance(0.5)) {
    simulation.after(random.below(3000), () => machine.stepWallClock(-step));
  }
}

function driftClock(cluster: SimCluster): void {
  const { random } = cluster.simulation;
  anyNode(cluster).machine.setClockDrift((random.float() * 2 - 1) * MAX_DRIFT);
}

function transfer(cluster: SimCluster, to: SimNode | null = null): void {
  const leader = cluster.leader();
  if (leader === undefined || leader === to) return;
  const client = cluster.client([leader.address], 2000);
  const id = to?.server?.node.replica?.self;
  client.send(['RAFT.TRANSFER_LEADER', ...(id === undefined ? [] : [String(id)])], () =>
    client.close(),
  );
}

/** A follower cannot reach the leader, which leads again once it can: messages under way are outdated. */
function awayAndBack(cluster: SimCluster): void {
  const { simulation } = cluster;
  const leader = cluster.leader();
  const others = cluster.nodes.filter((node) => node !== leader);
  const cutOff = others[simulation.random.below(others.length)];
  if (leader === undefined || cutOff === undefined) return;
  simulation.network.cut(cutOff.machine.name, leader.machine.name);
  const successor = others.find((node) => node !== cutOff) ?? null;
  simulation.after(50 + simulation.random.below(400), () => transfer(cluster, successor));
  simulation.after(2000 + simulation.random.below(1000), () => transfer(cluster, leader));
  simulation.after(3500 + simulation.random.below(1000), () => simulation.network.healAll());
}

/** Possible faults; each ends without help, except for clocks that stay wrong. */
export const FAULTS: readonly Fault[] = [
  crash,
  crash,
  stepClock,
  stepClock,
  driftClock,
  awayAndBack,
  (cluster) => {
    const node = anyNode(cluster);
    if (node.machine.running) node.machine.pause(100 + cluster.simulation.random.below(4000));
  },
  (cluster) => {
    const { simulation } = cluster;
    simulation.network.isolate(anyNode(cluster).machine.name);
    simulation.after(500 + simulation.random.below(4000), () => simulation.network.healAll());
  },
  (cluster) => {
    const { simulation, nodes } = cluster;
    const names = nodes.map((n) => n.machine.name);
    const at = 1 + simulation.random.below(names.length - 1);
    simulation.network.partition([names.slice(0, at), names.slice(at)]);
    simulation.after(500 + simulation.random.below(4000), () => simulation.network.healAll());
  },
  (cluster) => {
    const { simulation } = cluster;
    const [a, b] = [anyNode(cluster).machine.name, anyNode(cluster).machine.name];
    if (a === b) return;
    simulation.network.cut(a, b);
    simulation.after(500 + simulation.random.below(3000), () => simulation.network.healAll());
  },
  (cluster) => {
    const [a, b] = [anyNode(cluster).machine.name, anyNode(cluster).machine.name];
    if (a !== b) cluster.simulation.network.breakConnections(a, b, 'both');
  },
  (cluster) => {
    const [a, b] = [anyNode(cluster).machine.name, anyNode(cluster).machine.name];
    if (a !== b) cluster.simulation.network.swallowConnections(a, b);
  },
  (cluster) => {
    const { machine } = anyNode(cluster);
    if (!machine.running) return;
    // A disk that hangs, then answers again.
    machine.disk.slowSyncs(4000 + cluster.simulation.random.below(4000));
    cluster.simulation.after(3000, () => machine.disk.slowSyncs(0));
  },
  (cluster) => {
    const node = anyNode(cluster);
    if (node.machine.running) node.machine.disk.slowSyncs(5 + cluster.simulation.random.below(300));
    cluster.simulation.after(2000, () => node.machine.disk.slowSyncs(0));
  },
  (cluster) => transfer(cluster),
];
