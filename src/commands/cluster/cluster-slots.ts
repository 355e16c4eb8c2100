import { isError, MapReply, type Reply } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import type { ClusterNode } from '../local.ts';
import { isAlive, routingLayout } from './layout.ts';

export const clusterSlots: LocalCommand = {
  kind: 'local',
  name: 'cluster|slots',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Returns each slot range with its live nodes, the leader first.',
  complexity: 'O(N) with N nodes',
  syntax: '',
  tips: ['nondeterministic_output'],
  deprecated: { since: '7.0.0', instead: 'CLUSTER SHARDS' },
  run(context) {
    const layout = routingLayout(context);
    if (isError(layout)) return layout;
    const ranges = layout.shards.flatMap(({ slots, master, replicas }) => {
      // Clients read from any replica listed, and would wait for dead ones.
      const nodes = [master, ...replicas.filter(isAlive)].map(describe);
      return slots.map(({ first, last }) => ({ first, last, nodes }));
    });
    return ranges
      .sort((a, b) => a.first - b.first)
      .map(({ first, last, nodes }) => [first, last, ...nodes]);
  },
};

/** Host, port, name, and other ways to reach it (none). */
function describe(node: ClusterNode): Reply {
  return [node.host, node.port, node.name, new MapReply([])];
}
