import { setImmediate } from 'node:timers/promises';
import { runAdmin } from '../../../src/admin/cli.ts';
import { addressOf, type ShardedCluster } from '../groups/sharded-cluster.ts';
import type { SimMachine } from '../machine/sim-machine.ts';
import { SimNode } from '../sim-cluster.ts';
import { toolsOn } from '../swarm/admin.ts';

let machines = 0;

/** As a snapshot of the volume would. */
export function copyVolume(from: SimMachine, to: SimMachine, folder = '/data'): void {
  const node = from.disk.names.node(folder);
  if (!('names' in node)) to.disk.put(folder, from.disk.contents(folder));
  else for (const name of node.names.keys()) copyVolume(from, to, `${folder}/${name}`);
}

/** A server that has yet to be booted. */
export function newNode(s: ShardedCluster, options: string[] = []): SimNode {
  return new SimNode(s.simulation.machine(`other${++machines}`), options);
}

/** Such servers, with the files and options of these. */
export function clone(
  s: ShardedCluster,
  nodes: readonly SimNode[],
  hasOwnPeers = false,
): SimNode[] {
  const copies = nodes.map(({ options }) => newNode(s, [...options]));
  for (const [i, copy] of copies.entries()) {
    copyVolume(nodes[i].machine, copy.machine);
    if (hasOwnPeers) copy.options.push('--raft.peers', copies.map(addressOf).join(','));
  }
  return copies;
}

/** The output of `balsa-admin`, and its exit status in a last line. */
export async function admin(
  s: ShardedCluster,
  args: string[],
  machine: SimMachine = newNode(s).machine,
): Promise<string> {
  const lines: string[] = [];
  let status: number | undefined;
  runAdmin(args, toolsOn(machine, lines)).then((code) => (status = code));
  while (status === undefined) {
    s.pass(5);
    await setImmediate();
  }
  return `${lines.join('\n')}\nexit ${status}`;
}

export function statusAt(s: ShardedCluster, node: SimNode): Promise<string> {
  return admin(s, ['cluster', 'status', addressOf(node)]);
}
