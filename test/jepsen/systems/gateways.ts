import path from 'node:path';
import { freePort } from '../../support/real-cluster.ts';
import { SERVER } from '../../support/real-node.ts';
import type { Host } from '../hosts/hosts.ts';
import { Node } from './node.ts';

/** With two, clients meet writes and messages that have come through another gateway. */
const NAMES = ['g1', 'g2'];

/** Prepares gateways of these nodes. They run beside the clients, so no partition comes between the two. */
export async function gatewaysOf(nodes: readonly Node[], folder: string): Promise<Node[]> {
  const seeds = nodes.map(({ host }) => `${host.address}:${host.port}`);
  const gateways: Node[] = [];
  for (const name of NAMES) {
    const listens = { address: '127.0.0.1', port: await freePort() };
    const host: Host = { name, ...listens, listens, standalonePort: listens.port, prefix: [] };
    const words = [SERVER, '--port', `${listens.port}`, '--gateway', seeds.join(' ')];
    const launch = { program: process.execPath, words, environment: {} };
    gateways.push(new Node(host, path.join(folder, name), () => launch));
    // The first address decides a gateway's home, so with several groups the two have different ones.
    seeds.reverse();
  }
  return gateways;
}
