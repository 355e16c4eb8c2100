import { isError, VerbatimReply } from '../../resp/reply.ts';
import { formatRanges } from '../../slots/ranges.ts';
import type { LocalCommand } from '../command.ts';
import { openSlotMarks } from '../external/open-slots.ts';
import type { ClusterNode } from '../local.ts';
import { clusterLayout, GROUP_DIGITS, isAlive, type Shard } from './layout.ts';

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
    const lines = layout.shards.flatMap((shard) => [
      masterLine(shard),
      ...shard.replicas.map((each) => replicaLine(shard, each)),
    ]);
    const marks = openSlotMarks(context.node.groups.shownView()?.state);
    const marked = lines.map((line) =>
      / myself,/.test(line) ? `${line.trimEnd()}${marks}\n` : line,
    );
    return new VerbatimReply('txt', marked.join(''));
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
    const { master, replicas } = layout.own;
    return [master, ...replicas].find((each) => each.myself)?.name ?? null;
  },
};

export const clusterMyShardId: LocalCommand = {
  ...clusterMyId,
  name: 'cluster|myshardid',
  level: 2,
  since: '7.2.0',
  summary: 'Returns the id of the shard, which is the same on all nodes of a group.',
  tips: ['nondeterministic_output'],
  run(context) {
    const layout = clusterLayout(context);
    if (isError(layout)) return layout;
    const { name } = layout.own.master;
    return name.slice(0, GROUP_DIGITS).padEnd(name.length, '0');
  },
};

function masterLine({ master, epoch, slots }: Shard): string {
  return `${`${start(master, 'master')} - ${end(master, epoch)} ${formatRanges(slots)}`.trimEnd()}\n`;
}

/** A line about a node that follows the leader. */
export function replicaLine({ master, epoch, failedMasters }: Shard, replica: ClusterNode): string {
  const wasMaster = !isAlive(replica) && failedMasters.includes(replica.name);
  const role = wasMaster
    ? `${start(replica, 'master')} -`
    : `${start(replica, 'slave')} ${master.name}`;
  return `${role} ${end(replica, epoch)}\n`;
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
