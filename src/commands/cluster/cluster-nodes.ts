import { isError, VerbatimReply } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import type { ClusterNode } from '../local.ts';
import { clusterLayout, FIRST_SLOT, isAlive, LAST_SLOT, type Layout } from './layout.ts';

export const clusterNodes: LocalCommand = {
  kind: 'local',
  name: 'cluster|nodes',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Lists the nodes of the cluster, one per line.',
  complexity: 'O(N) with N nodes',
  syntax: '',
  tips: ['nondeterministic_output'],
  run(context) {
    const layout = clusterLayout(context);
    if (isError(layout)) return layout;
    const lines = [masterLine(layout), ...layout.replicas.map((each) => replicaLine(layout, each))];
    return new VerbatimReply('txt', lines.join(''));
  },
};

export const clusterMyId: LocalCommand = {
  kind: 'local',
  name: 'cluster|myid',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Returns the id of this node.',
  complexity: 'O(1)',
  syntax: '',
  run(context) {
    const layout = clusterLayout(context);
    if (isError(layout)) return layout;
    return layout.facts.nodes.find((each) => each.myself)?.name ?? null;
  },
};

/** A node's name begins with these hex digits of the cluster id. */
const CLUSTER_ID_DIGITS = 32;

export const clusterMyShardId: LocalCommand = {
  ...clusterMyId,
  name: 'cluster|myshardid',
  since: '7.2.0',
  summary: 'Returns the id of the only shard, which is the same on all nodes.',
  tips: ['nondeterministic_output'],
  run(context) {
    const layout = clusterLayout(context);
    if (isError(layout)) return layout;
    const { name } = layout.master;
    return name.slice(0, CLUSTER_ID_DIGITS).padEnd(name.length, '0');
  },
};

function masterLine({ master, facts }: Layout): string {
  return `${start(master, 'master')} - ${end(master, facts.term)} ${FIRST_SLOT}-${LAST_SLOT}\n`;
}

/** A line about a node that follows the leader. */
export function replicaLine({ master, facts }: Layout, replica: ClusterNode): string {
  return `${start(replica, 'slave')} ${master.name} ${end(replica, facts.term)}\n`;
}

/** Name, address with the peer port (the same one), flags. */
function start(node: ClusterNode, role: 'master' | 'slave'): string {
  const { name, host, port } = node;
  const hostname = isNumeric(host) ? '' : `,${host}`;
  const flags = `${node.myself ? 'myself,' : ''}${role}${isAlive(node) ? '' : ',fail'}`;
  return `${name} ${host}:${port}@${port}${hostname} ${flags}`;
}

/** Times of ping and pong (none), epoch, link state. */
function end(node: ClusterNode, term: number): string {
  return `0 0 ${term} ${isAlive(node) ? 'connected' : 'disconnected'}`;
}

/** Whether `host` is an IP address. Names are repeated where clients of Redis 7 look for a hostname. */
function isNumeric(host: string): boolean {
  return host.includes(':') || /^[0-9]+(?:\.[0-9]+){3}$/.test(host);
}
