import type { ShardedCluster } from '../groups/sharded-cluster.ts';
import type { SimNode } from '../sim-cluster.ts';

/** The ids of the groups whose witnesses this server hosts. */
export function hostedBy({ server }: SimNode): string[] {
  return server?.services.witnesses.all().map(({ clusterId }) => clusterId) ?? [];
}

export function hostOf(s: ShardedCluster, group: number): SimNode {
  const host = s.nodes.find((node) => hostedBy(node).includes(s.id(group)));
  if (host === undefined) throw new Error(`group ${group} has no witness`);
  return host;
}

/** Runs until each of these groups has three voters that answer and have its log, one of them a witness. */
export function untilWitnessed(
  s: ShardedCluster,
  groups: readonly number[],
  maxTime = 10_000,
): void {
  const isWhole = (i: number): boolean => {
    const leader = s.groups[i].leader()?.server?.node.replica;
    if (leader?.servesReads !== true) return false;
    const { members } = leader.raft.committedConfiguration;
    const working = members.filter(({ id, voting }) => voting && leader.membership.answers(id));
    const isCurrent = [...leader.raft.progress()].every(({ match }) => match === leader.raft.last);
    return (
      members.length === 3 &&
      working.length === 3 &&
      working.some((one) => one.isWitness) &&
      isCurrent
    );
  };
  s.groups[0].until('the groups have their witnesses', () => groups.every(isWhole), maxTime);
}
