import { AdminError, DONE } from '../tools.ts';
import { remove, type Wishes } from './actions.ts';
import { requireHomes } from './homes.ts';
import { onLeader, resurvey, working } from './leaders.ts';
import type { Nodes } from './nodes.ts';
import { witnessesOf } from './problems.ts';
import { transferLeadership } from './rebalance.ts';
import { type Cluster, type Group, type Member, shortId, survey, withReaders } from './survey.ts';
import { placeWitnesses, requireWitnessHosts } from './witnesses.ts';

/**
 * Takes the members at these addresses out of the cluster. A group that loses all its members first gives
 * its slots to the others. All is checked before the first change.
 */
export async function leave(
  nodes: Nodes,
  [seed = '', ...addresses]: readonly string[],
  wishes: Wishes,
): Promise<number> {
  const leaves = ({ address }: Member): boolean => addresses.includes(address);
  const cluster = await working(nodes, await survey(nodes, seed));
  const members = cluster.groups.flatMap(withReaders);
  const unknown = addresses.find((given) => !members.some(({ address }) => address === given));
  if (cluster.groups.flatMap(witnessesOf).some(({ address }) => address === unknown))
    throw new AdminError(
      `${unknown} is a witness: remove it with RAFT.NODE REMOVE and its id from INFO raft`,
    );
  if (unknown !== undefined)
    throw new AdminError(
      `${unknown} is no member: use the addresses that cluster status shows, and omit those that have left`,
    );
  const staying = cluster.groups.filter((group) => !group.members.every(leaves));
  const shrinking = staying.filter((group) => withReaders(group).some(leaves));
  for (const group of shrinking) requireMajority(group, leaves);
  requireWitnessHosts(staying, members.filter(leaves));
  requireHomes(cluster, staying);
  const anchor = staying[0]?.leader?.address;
  if (anchor === undefined) throw new AdminError('no member would be left: name fewer');
  for (const group of cluster.groups)
    if (!staying.includes(group)) await remove(nodes, [anchor, group.id], wishes);
  for (const group of shrinking)
    await shrink(nodes, { ...cluster, groups: [group] }, leaves, wishes);
  // The servers that have left are usually stopped next, and with them the witnesses that they host.
  const rest = staying.map((group) => ({
    ...group,
    leader: null,
    members: group.members.filter((member) => !leaves(member)),
  }));
  if (!wishes.isDryRun && rest.length > 1)
    await placeWitnesses(nodes, { ...cluster, groups: rest });
  return DONE;
}

function votes({ server }: Member): boolean {
  return typeof server !== 'string' && server.isVoting;
}

function requireMajority({ id, members }: Group, leaves: (member: Member) => boolean): void {
  const rest = members.filter((member) => !leaves(member));
  const absent = rest.filter((member) => !votes(member)).map(({ address }) => address);
  if (absent.length * 2 < rest.length) return;
  throw new AdminError(
    `group ${shortId(id)} would have no majority, because these members are down or catching up: ` +
      `${absent.join(', ')}. Repeat the command when they are ready`,
  );
}

/** Members that are down go first, so that every step keeps a majority. `own` has just their group. */
async function shrink(
  nodes: Nodes,
  own: Cluster,
  leaves: (member: Member) => boolean,
  { isDryRun }: Wishes,
): Promise<void> {
  const group = (await resurvey(nodes, own)).groups.find(({ id }) => id === own.groups[0]?.id);
  if (group === undefined) throw new AdminError('the groups have changed: repeat the command');
  const leaving = withReaders(group)
    .filter(leaves)
    .sort((a, b) => Number(votes(a)) - Number(votes(b)));
  const successor = group.members.find((member) => !leaves(member) && votes(member))?.server;
  const leaderLeaves = leaving.some(({ server }) => server === group.leader);
  if (!isDryRun && leaderLeaves && typeof successor === 'object')
    await transferLeadership(nodes, group, successor);
  for (const { id, address } of leaving) {
    const verb = isDryRun ? 'would remove' : 'removing';
    nodes.tools.out(`${verb} ${address} from group ${shortId(group.id)}`);
    if (!isDryRun) await onLeader(nodes, group, ['RAFT.SLOTS', 'LEAVE', `${id}`]);
  }
}
