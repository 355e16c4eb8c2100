import { NO_NODE } from '../../base/ids.ts';
import type { ClusterFacts, ClusterNode } from '../../commands/local.ts';
import { dataMembers } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { nodeName } from '../../slots/state.ts';
import { JOINING, NO_CLUSTER } from '../errors.ts';
import type { Node } from '../node/node.ts';

/**
 * The cluster as clients see it. The leader comes first; while none is known, this node does: it is
 * alive, so clients do not keep asking a dead one.
 */
function clusterNodes(replica: Replica, isSecure: boolean): ClusterNode[] {
  const leader = replica.leader;
  const nodes = dataMembers(replica.raft.configuration).map((recorded): ClusterNode => {
    const member = replica.member(recorded.id) ?? recorded;
    const myself = member.id === replica.self;
    const link = replica.peers.link(member.id);
    const since = link?.connected === true ? link.lastConnectedAt : null;
    const tls = replica.roster.portOf(member, true);
    return {
      id: member.id,
      name: nodeName(replica.clusterId, member.id),
      host: member.host,
      port: replica.roster.portOf(member, isSecure),
      ...(tls !== member.port && { ports: { plain: member.port, tls } }),
      sentinelPort: replica.roster.sentinelPortOf(member.id),
      ...(recorded.isReader && { isReader: true }),
      myself,
      leader: member.id === leader,
      connected: myself || link?.connected === true,
      ...(link === undefined || since === null
        ? {}
        : { link: { age: replica.now - since, buffered: link.buffered } }),
    };
  });
  const rank = (node: ClusterNode): number => {
    if (node.leader) return 0;
    return node.myself && leader === NO_NODE ? 0 : 1;
  };
  return nodes.sort((a, b) => rank(a) - rank(b) || a.id - b.id);
}

export function clusterFacts(
  node: Node,
  { healthy, isSecure }: { readonly healthy: boolean; readonly isSecure: boolean },
): ClusterFacts {
  const { replica } = node;
  if (replica === null) {
    return {
      unavailable: node.state === 'joining' ? JOINING : NO_CLUSTER,
      nodes: [],
      leaderKnown: false,
      healthy: false,
      term: 0,
      raftFields: [],
    };
  }
  const { raft } = replica;
  return {
    unavailable: null,
    nodes: clusterNodes(replica, isSecure),
    leaderKnown: replica.leader !== NO_NODE,
    healthy,
    term: raft.term,
    raftFields: [
      ['cluster_raft_current_term', raft.term],
      ['cluster_raft_commit_index', raft.commit],
      ['cluster_raft_last_applied', replica.applied],
      ['cluster_raft_log_entries', replica.store.log.lastIndex - replica.store.log.firstIndex + 1],
      ['cluster_raft_is_leader', replica.isLeader ? 1 : 0],
      ['cluster_raft_has_leader', replica.leader !== NO_NODE ? 1 : 0],
    ],
  };
}
