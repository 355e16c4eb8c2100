import { Simulation } from '../../machine/sim-world.ts';
import { SimCluster, type SimNode } from '../../sim-cluster.ts';
import { askNode, leaderOf } from '../disk-fixture.ts';
import { filesOf } from './harm.ts';

export const item = (n: number): string => `item-${n}-`;

/** A group with one list, which must keep every element. */
export class Scene {
  readonly simulation: Simulation;
  readonly cluster: SimCluster;
  readonly nodes: readonly SimNode[];
  log = '';
  length = 0;

  constructor(
    seed: number,
    size: number,
    options: ConstructorParameters<typeof SimCluster>[2] = [],
  ) {
    const log = (machine: string, line: string): void => {
      this.log += `${machine} ${line}\n`;
    };
    this.simulation = new Simulation({ seed, log });
    this.cluster = new SimCluster(this.simulation, size, options);
    this.nodes = this.cluster.nodes;
    this.cluster.form();
  }

  ask(node: SimNode, command: string): string {
    return askNode(this.cluster, node, command.split(' '));
  }

  info(node: SimNode, field: string): string | undefined {
    return new RegExp(`^${field}:(.*)`, 'm').exec(this.ask(node, 'INFO everything'))?.[1];
  }

  pass(milliseconds: number): void {
    this.simulation.run(this.simulation.now + milliseconds);
  }

  push(count: number): void {
    const client = this.cluster.client([leaderOf(this.cluster).address]);
    for (let i = 0; i < count; i++) this.cluster.ask(client, ['RPUSH', 'l', item(++this.length)]);
    client.close();
  }

  compact(nodes = this.nodes): void {
    this.pass(100);
    for (const node of nodes) this.ask(node, 'RAFT.DEBUG COMPACT');
    this.pass(200);
  }

  /** Waits until these nodes are sound and up to date. Returns what is wrong then. */
  heal(nodes = this.nodes): string[] {
    const isSound = ({ server }: SimNode): boolean => {
      const [member, leader] = [server?.node.member, this.cluster.leader()?.server.node.replica];
      if (!member || !leader?.servesReads || member.snapshots.isLoading) return false;
      return member.storage.state === 'ok' && member.applied === leader.raft.last;
    };
    this.cluster.until('all nodes are sound', () => nodes.every(isSound));
    this.pass(50);
    const found = this.ask(leaderOf(this.cluster), 'LRANGE l 0 -1');
    const wanted = Array.from({ length: this.length }, (_, i) => item(i + 1)).join();
    const holders = nodes.filter(({ server }) => server.node.replica !== null);
    const digests = new Set(holders.map(({ server }) => server.admin.digest().digest));
    return [
      ...(found === wanted ? [] : [`the list is ${found}`]),
      ...(digests.size === 1 ? [] : ['the digests differ']),
      ...nodes.flatMap(({ machine }) => filesOf(machine.disk)).filter((f) => /damaged|bak/.test(f)),
    ];
  }
}
