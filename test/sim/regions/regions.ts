import { runAdmin } from '../../../src/admin/cli.ts';
import { addressOf, ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending } from '../scene.ts';
import type { SimNode } from '../sim-cluster.ts';
import { toolsOn } from '../swarm/admin.ts';

export const READER = ['--raft.reader', 'yes'];
export const prefer = (zone: string): string[] => ['--raft.leader-zone', zone];
export const raftOf = (node: SimNode) => node.server.node.member.raft;

/** Servers in zones, which are started one by one. */
export class Regions extends ShardedCluster {
  readonly log: string[];
  #runs = 0;

  constructor(options: readonly string[] = []) {
    const log: string[] = [];
    super(new Simulation({ seed: 1, log: (_, line) => log.push(line) }), options);
    this.log = log;
  }

  add(zone: string, ...options: string[]): SimNode {
    return this.start(1, ['--availability-zone', zone, ...options]).node(0);
  }

  /** One group with a voter in each zone. The first leads. */
  group(zones: string, ...options: string[]): SimNode[] {
    const nodes = [...zones].map((zone) => this.add(zone, ...options));
    this.must(nodes[0], 'RAFT.CLUSTER', 'INIT');
    for (const node of nodes.slice(1)) this.join(node, nodes[0]);
    return nodes;
  }

  join(node: SimNode, member: SimNode): SimNode {
    this.must(node, 'RAFT.CLUSTER', 'JOIN', addressOf(member));
    this.pass(500);
    return node;
  }

  /** Cuts these servers off from the others. Clients still reach them. */
  cutOff(...nodes: SimNode[]): void {
    for (const { machine: other } of this.nodes.filter((node) => !nodes.includes(node))) {
      for (const { machine } of nodes) {
        this.simulation.network.cut(machine.name, other.name);
        this.simulation.network.cut(other.name, machine.name);
      }
    }
  }

  heal(): void {
    this.simulation.network.healAll();
  }

  /** The reply on a new READONLY connection. */
  readOnly(node: SimNode, ...words: string[]): unknown {
    const client = this.client(node);
    new Pending(client, 'READONLY');
    const read = new Pending(client, ...words);
    this.groups[0].until('it answers', () => read.outcome !== null);
    client.close();
    return read.reply;
  }

  /** The output of `balsa-admin cluster`, with its exit status. */
  async admin(...args: (string | SimNode)[]): Promise<string> {
    const lines: string[] = [];
    const tools = toolsOn(this.simulation.machine(`admin${this.#runs++}`), lines);
    const words = args.map((one) => (typeof one === 'string' ? one : addressOf(one)));
    let status: number | undefined;
    runAdmin(['cluster', ...words], tools).then((code) => (status = code));
    while (status === undefined) {
      this.pass(5);
      await new Promise(setImmediate);
    }
    return `${lines.join('\n')}\nexit ${status}`;
  }
}
