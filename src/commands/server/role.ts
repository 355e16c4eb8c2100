import type { Reply } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import { followState } from '../follow/state.ts';
import type { ClusterFacts, LocalNode } from '../local.ts';

/**
 * Only the leader is a `master`: clients that look for one by ROLE must not take a follower, or a
 * node that leads nothing yet.
 */
export const role: LocalCommand = {
  kind: 'local',
  name: 'role',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast'],
  group: 'server',
  since: '2.8.12',
  summary: 'Returns the role of this node, with its followers or its leader.',
  complexity: 'O(1)',
  syntax: '',
  categories: ['admin', 'dangerous'],
  run: ({ node, session }) =>
    node.role === 'leader' ? leading(node) : following(node.cluster(session.isSecure), node),
};

function leading(node: LocalNode): Reply {
  const source = node.keyspace === null ? null : followState(node.keyspace);
  if (source !== null) {
    const linkState = node.sourceLinkState;
    return ['slave', source.host, source.port, linkState, source.position?.offset ?? -1];
  }
  const { replicas } = node;
  const rows = [
    ...node.followers().map(([host, port, index]) => [host, port, replicas.offsetOf(index)]),
    ...replicas.list().map(({ host, port, offset }) => [host, port, offset]),
  ];
  return ['master', replicas.offsetOf(node.lastApplied), rows.map((row) => row.map(String))];
}

function following({ nodes }: ClusterFacts, node: LocalNode): Reply {
  const leader = nodes.find((each) => each.leader);
  return [
    'slave',
    leader?.host ?? '',
    leader?.port ?? 0,
    leader?.connected ? 'connected' : 'connect',
    node.replicas.offsetOf(node.lastApplied),
  ];
}
