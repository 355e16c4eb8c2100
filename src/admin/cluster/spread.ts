import { AdminError } from '../tools.ts';
import { enlist, serverText } from './enlist.ts';
import { onLeader, resurvey, working } from './leaders.ts';
import type { Nodes } from './nodes.ts';
import { planSpread } from './spread-plan.ts';
import { askServer, type Cluster, type Group, type Server, serversOf, shortId } from './survey.ts';
import { placeWitnesses } from './witnesses.ts';

/** Only such a group can do without a member for a while. */
function isWhole({ leader, members }: Group): boolean {
  return (
    leader !== null &&
    members.every(
      ({ server }) =>
        typeof server !== 'string' && server.isVoting && server.status.notReady === null,
    )
  );
}

/**
 * Spreads the members of each group over hosts and zones. Returns the spare servers that it has no
 * use for.
 */
export async function spreadMembers(
  nodes: Nodes,
  cluster: Cluster,
  spares: readonly Server[],
  isDryRun: boolean,
): Promise<Server[]> {
  const groups = cluster.groups.every(isWhole) ? cluster.groups : [];
  const followersFirst = (group: Group): Server[] =>
    serversOf(group).toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader));
  const plan = planSpread(
    { groups: groups.map(followersFirst), spares },
    // An orchestrator's groups share no servers.
    ({ restartsEmpty, state }) => restartsEmpty === true && state?.external === undefined,
  );
  for (const { server, from, to } of plan) {
    const [source, target] = [from, to].map((i) => (i === null ? undefined : groups[i]?.id));
    const steps = [
      source && `leaves group ${shortId(source)}`,
      target && `joins group ${shortId(target)}`,
    ];
    nodes.tools.out(
      `to spread the votes, ${serverText(server)} ${steps.filter(Boolean).join(' and ')}`,
    );
    if (isDryRun) continue;
    if (source !== undefined) await leave(nodes, await current(nodes, cluster, source), server);
    if (target === undefined) continue;
    await untilEmpty(nodes, server.address);
    // It may still host the witness of the group that it is to join.
    await placeWitnesses(nodes, cluster);
    const group = await current(nodes, cluster, target);
    await enlist(nodes, [{ group, added: [server], slots: [] }], undefined);
  }
  return spares.filter((spare) => !plan.some(({ server }) => server === spare));
}

/**
 * The group as it is now, once no member of any group is missing: a server that leaves may host a
 * witness.
 */
function current(nodes: Nodes, cluster: Cluster, id: string): Promise<Group> {
  return nodes.until('all members to be ready', async () => {
    const { groups } = await working(nodes, await resurvey(nodes, cluster));
    return groups.every(isWhole) ? groups.find((group) => group.id === id) : undefined;
  });
}

async function leave(nodes: Nodes, group: Group, { status }: Server): Promise<void> {
  const { address } = status.server;
  const member = serversOf(group).find((one) => one.status.server.address === address);
  if (member === undefined || group.members.length < 2)
    throw new AdminError(
      `the members of group ${shortId(group.id)} have changed: repeat the command`,
    );
  await onLeader(nodes, group, ['RAFT.SLOTS', 'LEAVE', `${member.status.raft.nodeId}`]);
}

async function untilEmpty(nodes: Nodes, address: string): Promise<void> {
  await nodes.until(
    `${address} to restart empty`,
    async () => (await askServer(nodes, address)).group === null || undefined,
  );
  nodes.release(address);
}
