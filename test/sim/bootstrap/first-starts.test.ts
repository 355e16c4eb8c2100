/** Nodes with `raft.peers` form one cluster, through crashes, partitions and lost volumes. */
import t from 'tap';
import { Pending } from '../scene.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { isFormed, loseVolume, peersCluster } from './peers-cluster.ts';

const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 8);

/** Fails as soon as two cluster ids exist side by side, or two have ever had a leader. */
class Watch {
  readonly led = new Set<string>();
  readonly #cluster: SimCluster;
  /** The cluster on each node's disk. */
  readonly held = new Map<SimNode, string>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** Runs for this long, or until `isDone`. */
  run(milliseconds: number, isDone: () => boolean): void {
    const { simulation, nodes } = this.#cluster;
    const look = () => {
      for (const node of nodes) {
        const replica = node.machine.running ? node.server?.node.replica : null;
        if (replica?.isLeader) this.led.add(replica.clusterId);
        if (!replica || this.held.get(node) === replica.clusterId) continue;
        this.held.set(node, replica.clusterId);
        if (new Set(this.held.values()).size > 1) throw new Error('two clusters exist');
      }
      if (this.led.size > 1) throw new Error('two clusters have had a leader');
      return isDone();
    };
    simulation.run(look, { maxTime: simulation.now + milliseconds });
  }
}

/** Random faults; at most a minority loses its volume. Each step ends early when a node joins. */
function disturb(cluster: SimCluster, watch: Watch, write: () => void, steps: number): void {
  const { random, network } = cluster.simulation;
  const { nodes } = cluster;
  let losses = (nodes.length - 1) >> 1;
  for (let step = 0; step < steps; step++) {
    const before = watch.held.size;
    watch.run(random.below(2500), () => watch.held.size > before);
    const newest = watch.held.size > before ? [...watch.held.keys()].at(-1) : undefined;
    if (newest !== undefined) watch.run(random.below(2) * random.below(300), () => false);
    const node = newest ?? cluster.node(random.below(nodes.length));
    const fault = random.below(newest === undefined ? 11 : 5);
    const other = cluster.node((nodes.indexOf(node) + 1 + random.below(2)) % nodes.length).machine;
    if (fault <= 1 && losses > 0 && watch.held.size > 0) {
      losses--;
      loseVolume(node);
      watch.held.delete(node);
      node.restart();
    } else if (!node.machine.running) node.restart();
    else if (fault === 1) node.machine.disk.crashInOperation(1 + random.below(14));
    else if (fault === 2) node.crash('power');
    else if (fault === 3) network.isolate(node.machine.name);
    else if (fault === 4 && other.running) other.pause(random.below(2800));
    else if (fault === 5) network.clog(node.machine.name, other.name, random.below(2800));
    else heal(cluster);
    write();
  }
  for (const node of nodes) node.machine.disk.clearFaults();
  heal(cluster);
}

function heal({ simulation, nodes }: SimCluster): void {
  simulation.network.healAll();
  for (const node of nodes) if (!node.machine.running) node.restart();
}

for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
  t.test(`seed ${seed}`, async (t) => {
    const { cluster, log } = peersCluster(seed, seed % 4 === 0 ? 5 : 3);
    const { random } = cluster.simulation;
    const watch = new Watch(cluster);
    const clients = cluster.nodes.map(({ address }) => cluster.client([address], 3000));
    const locks: Pending[] = [];
    const write = () => {
      for (const client of clients) {
        locks.push(new Pending(client, 'SET', 'lock', String(locks.length), 'NX'));
      }
    };
    for (const node of cluster.nodes) if (random.below(2) === 0) node.crash('kill');
    for (const [phase, steps] of Object.entries({ 'the first start': 14, 'lost volumes': 6 })) {
      disturb(cluster, watch, write, steps);
      watch.run(90_000, () => isFormed(cluster));
      if (!t.ok(isFormed(cluster), `all are members after ${phase}`, { log: log.slice(-25) }))
        return;
      write();
    }
    const holder = cluster.ask(cluster.client(), ['GET', 'lock']);
    const others = locks.filter(({ reply }, i) => reply === 'OK' && String(i) !== holder);
    t.equal(others.length, 0, 'the lock was granted once, and is still held');
    t.equal(watch.led.size, 1);
  });
}
