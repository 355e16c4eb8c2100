import type { SimCluster, SimNode } from '../sim-cluster.ts';
import type { ChaosVariant } from './chaos.ts';
import { CHECKPOINTS } from './checkpoints.ts';
import type { Fault } from './faults.ts';

/** Milliseconds between checks for nodes that must join again. */
const LOOK = 250;
/** Milliseconds in which a removed node must learn of its removal once it can. */
const MOST_IGNORANCE = 15_000;

/** Puts removed nodes, and those that lost their disk, back into the cluster, as an operator would. */
class Caretaker {
  readonly #cluster: SimCluster;
  readonly #joining: Set<SimNode> = new Set();
  readonly #outsideSince: Map<SimNode, number> = new Map();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#look();
  }

  #look(): void {
    const { nodes, simulation } = this.#cluster;
    for (const node of nodes) {
      if (!node.machine.running) {
        // It has stopped because it was removed.
        if (node.exitCode !== null) node.restart();
      } else if (node.server?.node.state === 'uninitialized') this.#join(node);
      else this.#lookWhetherTold(node);
    }
    simulation.after(LOOK, () => this.#look());
  }

  #join(node: SimNode): void {
    if (this.#joining.has(node)) return;
    const others = this.#cluster.nodes
      .filter((other) => other !== node && other.server?.node.state === 'up')
      .map(({ address: { host, port } }) => `${host}:${port}`);
    if (others.length === 0) return;
    this.#joining.add(node);
    const client = this.#cluster.client([node.address], 60_000, false);
    client.send(['RAFT.CLUSTER', 'JOIN', ...others], () => {
      this.#joining.delete(node);
      client.close();
    });
  }

  #lookWhetherTold(node: SimNode): void {
    const { simulation } = this.#cluster;
    const leader = this.#cluster.leader()?.server?.node.replica ?? null;
    const id = node.server?.node.member?.self;
    const isOutside =
      leader?.servesReads === true &&
      !simulation.network.isTouched(node.machine.name) &&
      !leader.raft.committedConfiguration.members.some((member) => member.id === id);
    if (!isOutside || id === undefined) {
      this.#outsideSince.delete(node);
      return;
    }
    const since = this.#outsideSince.get(node) ?? simulation.now;
    this.#outsideSince.set(node, since);
    if (simulation.now - since > MOST_IGNORANCE) {
      throw new Error(`${node.machine.name} was removed, and nobody has told it`);
    }
  }
}

function votingMembers(cluster: SimCluster): readonly number[] {
  const members = cluster.leader()?.server?.node.replica?.raft.committedConfiguration.members;
  return (members ?? []).filter((member) => member.voting).map(({ id }) => id);
}

function allVote(cluster: SimCluster): boolean {
  const voting = votingMembers(cluster);
  return (
    voting.length === cluster.nodes.length &&
    cluster.nodes.every(({ server }) => voting.includes(server?.node.member?.self ?? 0))
  );
}

/** When a node was last told to go; it counts as lost until that is done. */
const removedAt: WeakMap<SimCluster, number> = new WeakMap();
/** Milliseconds after which a removal has succeeded, or never will. */
const REMOVAL = 5000;

const remove: Fault = (cluster) => {
  const { simulation } = cluster;
  if (!cluster.nodes.every(({ machine }) => machine.running)) return;
  removedAt.set(cluster, simulation.now);
  const leader = cluster.leader();
  const members = votingMembers(cluster);
  const victim = members[simulation.random.below(Math.max(1, members.length))];
  if (leader === undefined || victim === undefined || members.length < 3) return;
  const client = cluster.client([leader.address], 5000, false);
  client.send(['RAFT.NODE', 'REMOVE', String(victim)], () => client.close());
};

/** A removal that waits for a disk already counts in the log: one node fewer may be missing. */
function hasPendingRemoval({ nodes }: SimCluster): boolean {
  return nodes.some(({ server }) => {
    const members = server?.node.member?.raft.configuration.members ?? [];
    return members.filter(({ voting }) => voting).length < nodes.length;
  });
}

/** A machine returns with an empty disk; the others have everything acknowledged. */
const loseDisk: Fault = (cluster) => {
  const { simulation, nodes } = cluster;
  const isWhole =
    allVote(cluster) &&
    nodes.every(({ machine }) => machine.running) &&
    !hasPendingRemoval(cluster);
  const isLeaving = simulation.now < (removedAt.get(cluster) ?? -REMOVAL) + REMOVAL;
  const node = nodes[simulation.random.below(nodes.length)];
  if (!isWhole || isLeaving || node === undefined) return;
  node.crash('power');
  node.machine.disk.erase();
  simulation.after(50 + simulation.random.below(2000), () => node.restart());
};

/** Nodes join and leave all the time, besides everything else. */
export const MEMBERS: ChaosVariant = {
  ...CHECKPOINTS,
  faults: [...(CHECKPOINTS.faults ?? []), remove, remove, remove, loseDisk, loseDisk],
  begin: (cluster) => void new Caretaker(cluster),
  isSettled: allVote,
  expects: (error) => error.includes('NOCLUSTER '),
};
