import { brokenLinks } from '../../status/links.ts';
import { DONE } from '../tools.ts';
import { requireOneCluster, seedAmong, settled, surveyWith, type Wishes } from './actions.ts';
import { absentMembers, askGiven, enlist, planRepairs, teamText } from './enlist.ts';
import { resurvey } from './leaders.ts';
import { findMoved } from './moved.ts';
import type { Nodes } from './nodes.ts';
import { spreadMembers } from './spread.ts';
import { showStatus } from './status.ts';
import { type Cluster, failedJoins, type Group, serversOf } from './survey.ts';
import { placeWitnesses, replaceWitness, witnessesAmong } from './witnesses.ts';

/** Milliseconds for an election, and for members to become ready. */
const READY_MS = 5000;

/**
 * Finds members that have moved, replaces lost ones, and spreads votes. It founds no group and
 * moves no slot.
 */
export async function repair(
  nodes: Nodes,
  addresses: readonly string[],
  { copies, isDryRun }: Wishes,
): Promise<number> {
  const { tools } = nodes;
  const witnesses = await witnessesAmong(nodes, addresses);
  const searched = witnesses.map(({ address }) => address);
  const others = addresses.filter((address) => !searched.includes(address));
  // A witness alone cannot show its cluster, and is refused with the reason.
  const given = await askGiven(nodes, others.length > 0 ? others : addresses);
  const servers = await findMoved(nodes, given, isDryRun, searched);
  if (servers === null) return DONE;
  const seed = seedAmong(servers);
  let cluster = await ready(nodes, await surveyWith(nodes, servers, seed));
  requireOneCluster(servers, cluster, seed);
  const empty = servers.filter(({ group }) => group === null);
  const { teams, spares } = planRepairs(cluster.groups, empty, copies);
  for (const team of teams) tools.out(teamText(team));
  if (!isDryRun && teams.length > 0) {
    await enlist(nodes, teams, seed);
    cluster = await ready(nodes, await resurvey(nodes, cluster));
  }
  for (const { address, isEmpty } of witnesses)
    if (isEmpty) await replaceWitness(nodes, cluster, address, isDryRun);
  if (isDryRun && teams.length > 0) {
    tools.out('the spreading of votes can be planned only after that');
    return DONE;
  }
  for (const { address } of await spreadMembers(nodes, cluster, spares, isDryRun))
    tools.out(`${address} stays empty: no group with a leader needs it`);
  await placeWitnesses(nodes, cluster, isDryRun);
  if (isDryRun) {
    tools.out('nothing was changed');
    return DONE;
  }
  cluster = await ready(nodes, await settled(nodes, cluster));
  // One whose replacement was interrupted cannot be told from one that will return.
  for (const group of cluster.groups)
    for (const { address } of absentMembers(group, []))
      tools.out(
        `${address} is down: start it, or name an empty server for its place. If it is replaced already: ` +
          `balsa-admin cluster leave ${group.leader?.address} ${address}`,
      );
  tools.out('');
  return showStatus(tools, cluster, false, await failedJoins(nodes, cluster));
}

/** A follower connects to a new witness a moment after its leader has. */
function isLinked(group: Group): boolean {
  const reports = serversOf(group).map(({ status }) => status);
  return !group.leader || brokenLinks(group.leader.status, reports).length === 0;
}

/** The cluster, once all that answers is ready, or has had time to be. */
async function ready(nodes: Nodes, first: Cluster): Promise<Cluster> {
  const end = nodes.now + READY_MS;
  for (let cluster = first; ; cluster = await resurvey(nodes, cluster)) {
    const isReady = cluster.groups
      .flatMap(serversOf)
      .every(
        ({ status: { notReady, raft } }) =>
          notReady === null &&
          raft.leaderId !== null &&
          raft.members.every(({ voting, isReader }) => voting || isReader),
      );
    if ((isReady && cluster.groups.every(isLinked)) || nodes.now >= end) return cluster;
    await nodes.pause();
  }
}
