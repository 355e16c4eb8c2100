import { isFormed } from '../bootstrap/peers-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass, pipeline } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';

export const BOSS = 'user default off\nuser boss on >secret ~* &* +@all\n';
export const PEERS: readonly string[] = ['--raft.peers', 'node1:6379,node2:6379,node3:6379'];
export const WITH_FILE: readonly string[] = ['--aclfile', 'users.acl'];
export const NODE_PASSWORD: readonly string[] = ['--raft.cluster-password', 'nodes'];

/** Three nodes with one launch line, each with its own `users.acl`. */
export class AclCluster {
  readonly cluster: SimCluster;
  readonly log: string[] = [];
  /** For the next start of any node. */
  readonly options: string[] = ['--raft.follower-proxy', 'yes'];

  constructor(options: readonly string[], file: string = '') {
    const simulation = new Simulation({ seed: 1, log: (_name, line) => this.log.push(line) });
    this.cluster = new SimCluster(simulation, 3, this.options);
    this.options.push(...options);
    for (const node of this.cluster.nodes) this.start(node, file);
  }

  /** Starts or restarts a node, with a new ACL file if one is given. */
  start(node: SimNode, text?: string): void {
    if (node.machine.running) node.crash('kill');
    node.machine.restart();
    node.machine.call(({ files }) => {
      if (text === undefined) return;
      const file = files.open('users.acl', { create: true });
      file.truncate(0);
      file.write([Buffer.from(text)], 0);
      file.close();
    });
    node.boot();
  }

  restart(i: number, text?: string): void {
    this.start(this.cluster.node(i), text);
    this.settle();
  }

  settle(): this {
    this.cluster.until('the cluster is whole', () => isFormed(this.cluster));
    pass(this.cluster, 600);
    return this;
  }

  /** Sends commands on a new connection to node `i`. */
  run(i: number, ...commands: string[]): unknown[] {
    const client = this.cluster.client([this.cluster.node(i).address], 0, false);
    const replies = pipeline(this.cluster, client, ...commands.map((text) => text.split(' ')));
    client.close();
    return replies;
  }

  admin(command: string, i = 0): unknown {
    return this.run(i, 'AUTH boss secret', command)[1];
  }

  /** The passwords that work; one that only some nodes accept is followed by their number. */
  valid(user: string, ...passwords: string[]): string[] {
    return passwords.flatMap((password) => {
      const { length } = [0, 1, 2].filter(
        (i) => this.run(i, `AUTH ${user} ${password}`)[0] === 'OK',
      );
      return length === 0 ? [] : [length === 3 ? password : `${password} on ${length}`];
    });
  }
}
