import { keySlot } from '../../slots/key-slot.ts';
import type { ContainerCommand, LocalCommand } from '../command.ts';
import { helpCommand } from '../help.ts';
import { administration } from './administration.ts';
import { clusterInfo } from './cluster-info.ts';
import { clusterLinks } from './cluster-links.ts';
import { clusterMyId, clusterMyShardId, clusterNodes } from './cluster-nodes.ts';
import { clusterReplicas, clusterSlaves } from './cluster-replicas.ts';
import { clusterShards } from './cluster-shards.ts';
import { clusterCountKeysInSlot, clusterGetKeysInSlot } from './cluster-slot-keys.ts';
import { clusterSlots } from './cluster-slots.ts';

const clusterKeySlot: LocalCommand = {
  kind: 'local',
  name: 'cluster|keyslot',
  arity: 3,
  flags: ['loading', 'stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Returns the hash slot of a key.',
  complexity: 'O(N) with N bytes of the key',
  syntax: 'key',
  run: ({ node, session }, args) =>
    node.groups.shownView()?.slotOf(session.db, args.string(2)) ??
    keySlot(args.buffer, args.start(2), args.end(2)),
};

const subcommands: readonly LocalCommand[] = [
  ...administration,
  clusterCountKeysInSlot,
  clusterGetKeysInSlot,
  clusterInfo,
  clusterKeySlot,
  clusterLinks,
  clusterMyId,
  clusterMyShardId,
  clusterNodes,
  clusterReplicas,
  clusterShards,
  clusterSlaves,
  clusterSlots,
].sort((a, b) => (a.name < b.name ? -1 : 1));

/**
 * The cluster as cluster clients see it. Unlike in Redis, it answers while the node is still
 * loading, so that clients can find the leader, which may be another node.
 */
export const cluster: ContainerCommand = {
  kind: 'container',
  name: 'cluster',
  arity: -2,
  flags: [],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Commands about the nodes of the cluster and their slots.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [
    ...subcommands,
    helpCommand('cluster', { group: 'cluster', since: '5.0.0' }, subcommands),
  ],
};
