import type { Replica } from '../../../src/replica/replica.ts';
import type { Reply } from '../../../src/resp/reply.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';

export function replicaOf(node: SimNode): Replica {
  const replica = node.server?.node.replica ?? null;
  if (replica === null) throw new Error('the node is not running as a member');
  return replica;
}

/** Sends one command to one node, on a new connection. */
export function askNode(cluster: SimCluster, node: SimNode, ...words: string[]): Reply {
  const client = cluster.client([node.address]);
  const reply = cluster.ask(client, words);
  client.close();
  return reply;
}

export function infoField(cluster: SimCluster, node: SimNode, name: string): string | undefined {
  const text = String(askNode(cluster, node, 'INFO', 'raft'));
  return new RegExp(`^${name}:(.*)$`, 'm').exec(text)?.[1];
}

/** Collects the warnings that the running process logs from now on. */
export function warningsOf({ server }: SimNode): string[] {
  const lines: string[] = [];
  if (server !== null) server.logger.warning = (text) => void lines.push(text);
  return lines;
}
