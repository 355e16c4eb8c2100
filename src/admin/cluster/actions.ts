import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { formatRanges, normalized, without } from '../../slots/ranges.ts';
import type { RuleChange } from '../../slots/rule-changes.ts';
import { STRANDED } from '../../slots/rule-changes.ts';
import { heldBy } from '../../slots/state.ts';
import { whyMapIsNeeded } from '../../slots/unsharding.ts';
import { AdminError, DONE } from '../tools.ts';
import { requireOneSet } from './backup-set.ts';
import { awaitConsumers } from './consumers.ts';
import { askGiven, enlist, link, planTeams, type Team, teamText } from './enlist.ts';
import { holdingsOf, requireHomes, requireZone } from './homes.ts';
import { onLeader, resurvey, working } from './leaders.ts';
import { findMoved } from './moved.ts';
import type { Nodes } from './nodes.ts';
import { planHomeMoves, planMoves } from './plans.ts';
import { awaitsWitness, crossSlotWarnings, obstaclesOf } from './problems.ts';
import { atRest, moveText, runMoves, spreadLeaders } from './rebalance.ts';
import { changeRules, gatheringMoves, plannedRules, rulesOf, suggestionTexts } from './rules.ts';
import { showStatus } from './status.ts';
import {
  type Cluster,
  type Group,
  type Member,
  type Server,
  serversOf,
  shortId,
  survey,
  withReaders,
} from './survey.ts';
import { placeWitnesses, requireWitnessHosts } from './witnesses.ts';

const DEFAULT_COPIES = 3;
/** Milliseconds for which the last report waits for witnesses, and for news to spread. */
const FINISH_MS = 10_000;

export interface Wishes {
  /** Members of a group; undefined: the default. */
  readonly copies: number | undefined;
  readonly isDryRun: boolean;
}

/** Forms groups from empty servers. Groups that exist among them, such as restored ones, are linked. */
export async function create(
  nodes: Nodes,
  addresses: readonly string[],
  { copies = DEFAULT_COPIES, isDryRun }: Wishes,
): Promise<number> {
  const servers = await findMoved(nodes, await askGiven(nodes, addresses), isDryRun);
  if (servers === null) return DONE;
  const { groups, unlinked } = await existingGroups(nodes, servers);
  requireOneSet(groups);
  const known = groups.flatMap(serversOf).flatMap(({ state }) => state?.ranges ?? []);
  const held = normalized([...known, ...groups.flatMap(({ slots }) => slots)]);
  const free = without([{ first: 0, last: SLOTS - 1 }], held);
  const empty = servers.filter(({ group }) => group === null);
  const teams = planTeams(groups, empty, { copies, free });
  announce(nodes, groups, teams);
  if (isDryRun) return DONE;
  const member = servers.find(({ group }) => group !== null)?.address;
  for (const address of unlinked) await link(nodes, address, member ?? '');
  const anchor = await enlist(nodes, teams, member);
  const [heir] = groups;
  if (heir !== undefined && free.length > 0 && teams.every(({ group }) => group !== null)) {
    nodes.tools.out(`group ${shortId(heir.id)} gets the free slots ${formatRanges(free)}`);
    await onLeader(nodes, heir, ['RAFT.SLOTS', 'CLAIM', ...formatRanges(free).split(' ')]);
  }
  const count = groups.length + teams.filter(({ group }) => group === null).length;
  const cluster = await complete(nodes, anchor ?? '', count);
  await spreadLeaders(nodes, cluster);
  await placeWitnesses(nodes, cluster);
  if (cluster.groups.some(({ slots }) => slots.length === 0))
    nodes.tools.out(`some groups have no slots yet: run balsa-admin cluster balance ${anchor}`);
  return finish(nodes, cluster);
}

/** The groups that these servers know, and a member of each that the first member does not know. */
async function existingGroups(
  nodes: Nodes,
  servers: readonly Server[],
): Promise<{ readonly groups: Group[]; readonly unlinked: string[] }> {
  const found = new Map<string, Group>();
  const seeds: string[] = [];
  const add = (one: Group): void => {
    const before = found.get(one.id);
    const [ours, theirs] = [one, before].map((group) => group && serversOf(group)[0]);
    if (ours && theirs && ours.status.raft.clusterId !== theirs.status.raft.clusterId) {
      throw new AdminError(
        `${ours.address} and ${theirs.address} are two copies of group ${shortId(one.id)}: a restored ` +
          'group may replace the original only when all its members are stopped',
      );
    }
    if (one.members.length > 0 && theirs === undefined) found.set(one.id, one);
  };
  for (const { address, group, status } of servers) {
    // A restored group has the id of the original, but other members.
    const isIt = ({ id }: Member): boolean => id === status.raft.nodeId;
    const known = found.get(group ?? '');
    if (group === null || (known !== undefined && withReaders(known).some(isIt))) continue;
    seeds.push(address);
    for (const one of (await survey(nodes, address)).groups) add(one);
  }
  return { groups: [...found.values()], unlinked: seeds.slice(1) };
}

/** Says what will happen, and refuses what cannot work, before anything changes. */
function announce({ tools }: Nodes, groups: readonly Group[], teams: readonly Team[]): void {
  if (teams.some(({ group }) => group === null)) {
    const old = groups.find(({ leader }) => leader?.status.raft.featureLevel === 1);
    if (old !== undefined) {
      throw new AdminError(
        `group ${shortId(old.id)} is at feature level 1, and sharding needs level 2: upgrade all its ` +
          'nodes, and see raft.max-feature-level',
      );
    }
    for (const text of crossSlotWarnings(groups.flatMap(serversOf)))
      tools.error(`balsa-admin: WARNING: ${text}`);
  }
  for (const team of teams) tools.out(teamText(team));
}

/** The cluster, once it has `count` groups and each leader knows all the others. */
async function complete(nodes: Nodes, anchor: string, count: number): Promise<Cluster> {
  const cluster = await nodes.until('the groups to know each other', async () => {
    const found = await survey(nodes, anchor);
    const linked = found.groups.filter(({ members }) => members.length > 0);
    const knowsAll = ({ leader }: Group): boolean =>
      linked.every(({ id }) =>
        leader?.state?.groups.some(
          (one) => one.id === id && one.status === 'active' && one.nodes.length > 0,
        ),
      );
    return linked.length >= count && (!found.isSharded || linked.every(knowsAll))
      ? found
      : undefined;
  });
  return working(nodes, cluster);
}

/** Shows the result. What is wrong with single members does not make the action fail. */
async function finish(nodes: Nodes, before: Cluster, staysSharded = true): Promise<number> {
  const cluster = await settled(nodes, before, staysSharded);
  nodes.tools.out('');
  showStatus(nodes.tools, cluster);
  return DONE;
}

/** The cluster, once the last changes have reached all nodes, or have had time to. */
export async function settled(
  nodes: Nodes,
  before: Cluster,
  staysSharded = true,
): Promise<Cluster> {
  const end = nodes.now + FINISH_MS;
  const isSettled = (cluster: Cluster): boolean =>
    obstaclesOf(cluster).length === 0 &&
    (cluster.groups.length === 1 || !cluster.groups.some(awaitsWitness)) &&
    cluster.groups.flatMap(serversOf).every(({ state }) => {
      if (state === null || !staysSharded) return !cluster.isSharded;
      const same = ({ id, slots }: Group): boolean =>
        JSON.stringify(normalized(heldBy(state, id))) === JSON.stringify(slots);
      return cluster.groups.every(same);
    });
  let cluster = await resurvey(nodes, before);
  while (!isSettled(cluster) && nodes.now < end) {
    await nodes.pause();
    cluster = await resurvey(nodes, cluster);
  }
  return cluster;
}

/** The address of the server that can best show the cluster. */
export function seedAmong(servers: readonly Server[]): string {
  const members = servers.filter(({ group }) => group !== null);
  const informed = members.find(
    ({ status, isAwaited }) => status.raft.leaderId !== null && !isAwaited,
  );
  return (informed ?? members[0] ?? servers[0])?.address ?? '';
}

/** The cluster, once `seed` has had time to hear of groups that an interrupted run has just founded. */
export async function surveyWith(
  nodes: Nodes,
  servers: readonly Server[],
  seed: string,
): Promise<Cluster> {
  const end = nodes.now + FINISH_MS;
  for (;;) {
    const cluster = await survey(nodes, seed);
    const known = new Set([...cluster.groups.map(({ id }) => id), ...cluster.forgotten]);
    const isNew = ({ group, state }: Server): boolean =>
      group !== null && !known.has(group) && state?.groups.some(({ id }) => known.has(id)) === true;
    if (!servers.some(isNew) || nodes.now >= end) return cluster;
    await nodes.pause();
  }
}

export function requireOneCluster(
  servers: readonly Server[],
  { groups }: Cluster,
  seed: string,
): void {
  const other = servers.find(
    ({ group }) => group !== null && !groups.some(({ id }) => id === group),
  );
  if (other !== undefined)
    throw new AdminError(
      `${other.address} belongs to another cluster than ${seed}: give empty servers`,
    );
}

/** Takes in the empty servers among `addresses`, and evens out slots and leaders. */
export async function balance(
  nodes: Nodes,
  addresses: readonly string[],
  wishes: Wishes,
  rules: RuleChange,
): Promise<number> {
  const servers = await findMoved(nodes, await askGiven(nodes, addresses), wishes.isDryRun);
  if (servers === null) return DONE;
  const seed = seedAmong(servers);
  let cluster = await atRest(nodes, await surveyWith(nodes, servers, seed));
  const { groups } = cluster;
  requireOneCluster(servers, cluster, seed);
  const copies = wishes.copies ?? Math.max(...groups.map(({ members }) => members.length));
  const empty = servers.filter(({ group }) => group === null);
  const teams = planTeams(groups, empty, { copies, free: [] });
  const fresh = teams.filter(({ group }) => group === null);
  const planned = [
    ...holdingsOf(cluster),
    ...fresh.map(({ added }, i) => ({
      id: `new ${i + 1}`,
      slots: [],
      zone: added[0]?.leaderZone ?? '',
    })),
  ];
  const allRules = plannedRules(cluster, rules);
  requireZone(rules, planned);
  const suggestions = suggestionTexts(cluster, allRules);
  announce(nodes, groups, teams);
  await changeRules(nodes, cluster, rules, wishes.isDryRun);
  for (const line of suggestions) nodes.tools.out(line);
  if (wishes.isDryRun) {
    for (const move of planMoves(planned, undefined, allRules))
      nodes.tools.out(`would move ${moveText(move)}`);
    return DONE;
  }
  if (teams.length > 0) {
    await enlist(nodes, teams, seed);
    cluster = await complete(nodes, seed, groups.length + fresh.length);
  }
  await runMoves(nodes, cluster, planMoves(holdingsOf(cluster), undefined, allRules));
  await spreadLeaders(nodes, await working(nodes, await resurvey(nodes, cluster)));
  await placeWitnesses(nodes, cluster);
  return finish(nodes, cluster);
}

/** Adds or drops placement rules. `gathers`: if keys are in the way, all slots go to one group meanwhile. */
export async function keep(
  nodes: Nodes,
  seed: string,
  change: RuleChange,
  { isDryRun, gathers }: { readonly isDryRun: boolean; readonly gathers: boolean },
): Promise<number> {
  let cluster = await atRest(nodes, await survey(nodes, seed));
  const rules = plannedRules(cluster, change);
  requireZone(change, holdingsOf(cluster));
  try {
    await changeRules(nodes, cluster, change, isDryRun);
  } catch (error) {
    if (!(gathers && error instanceof AdminError && error.message.includes(STRANDED))) throw error;
    await runMoves(nodes, cluster, gatheringMoves(cluster));
    cluster = await working(nodes, await resurvey(nodes, cluster));
    await changeRules(nodes, cluster, change, false);
  }
  if (isDryRun && gathers)
    for (const move of gatheringMoves(cluster))
      nodes.tools.out(`would move, if keys are in the way, ${moveText(move)}`);
  const holdings = holdingsOf(cluster);
  const homeMoves = change.zone ? planHomeMoves(holdings, rules) : [];
  if (isDryRun) {
    for (const move of homeMoves) nodes.tools.out(`would move ${moveText(move)}`);
    return DONE;
  }
  await runMoves(nodes, cluster, gathers ? planMoves(holdings, undefined, rules) : homeMoves);
  return finish(nodes, cluster);
}

/** Moves a group's slots to the others, and releases its servers. */
export async function remove(
  nodes: Nodes,
  [seed, name]: readonly [seed: string, group: string],
  { isDryRun }: Wishes,
): Promise<number> {
  const { out } = nodes.tools;
  const found = await survey(nodes, seed);
  const id = groupNamed(found, name);
  const others = { ...found, groups: found.groups.filter((group) => group.id !== id) };
  const [other] = others.groups;
  const before = found.groups.find((group) => group.id === id);
  if (other === undefined) throw new AdminError(`group ${shortId(id)} is the only group`);
  if (before === undefined) out(`group ${shortId(id)} is removed already`);
  else if (before.slots.length === 0 && serversOf(before).length === 0) {
    out(`${isDryRun ? 'would forget' : 'forgetting'} group ${shortId(id)}, which does not answer`);
    if (!isDryRun) await onLeader(nodes, other, ['RAFT.SLOTS', 'FORGET', id]);
    warnOfAbsent(nodes, before);
  } else {
    requireWitnessHosts(others.groups, before.members);
    const cluster = await atRest(nodes, found);
    requireHomes(
      cluster,
      cluster.groups.filter((group) => group.id !== id),
    );
    const moves = planMoves(holdingsOf(cluster), id, rulesOf(cluster));
    if (isDryRun) for (const move of moves) out(`would move ${moveText(move)}`);
    else {
      await runMoves(nodes, cluster, moves);
      // A node that lags still sends commands to the group, which cannot tell their outcome once it is gone.
      await settled(nodes, cluster);
      await release(nodes, others, id);
    }
  }
  return isDryRun ? DONE : finish(nodes, others);
}

/** Makes the only group an ordinary cluster again. */
export async function unshard(nodes: Nodes, seed: string, { isDryRun }: Wishes): Promise<number> {
  const { out } = nodes.tools;
  const cluster = await working(nodes, await survey(nodes, seed));
  const group = cluster.groups.find(({ slots }) => slots.length > 0);
  const { state, status } = group?.leader ?? {};
  if (group === undefined || !state || status === undefined) out('the cluster is not sharded');
  else {
    const why =
      status.raft.featureLevel > SECOND_LEVEL
        ? whyMapIsNeeded(state)
        : 'that needs feature level 3. Upgrade all nodes, and check raft.max-feature-level';
    if (why !== null) throw new AdminError(`cannot stop sharding: ${why}`);
    out(`group ${shortId(group.id)} ${isDryRun ? 'would stop' : 'stops'} being sharded`);
    if (!isDryRun) await onLeader(nodes, group, ['RAFT.SLOTS', 'UNSHARD']);
  }
  return isDryRun ? DONE : finish(nodes, cluster, false);
}

/** The id of the group with this address among its members, or this beginning of its id. */
function groupNamed({ groups, forgotten }: Cluster, name: string): string {
  const at = groups.find((group) => withReaders(group).some(({ address }) => address === name));
  const ids = [...groups.map(({ id }) => id), ...forgotten].filter((id) => id.startsWith(name));
  const [id = at?.id, second] = ids;
  if (id !== undefined && second === undefined) return id;
  const why = id === undefined ? 'no group has the id or member' : 'several groups begin with';
  throw new AdminError(`${why} '${name}': see balsa-admin cluster status`);
}

/** A node learns of its removal from the other members, and none of them will be left. */
function warnOfAbsent({ tools }: Nodes, group: Group): void {
  const { id } = group;
  for (const { address, server } of withReaders(group)) {
    if (typeof server !== 'string') continue;
    tools.error(
      `balsa-admin: WARNING: the member at ${address} does not answer, so it will not learn that group ` +
        `${shortId(id)} is removed. Move its files away before you start it again`,
    );
  }
}

/** Removes the members of a group without slots: those that are down first, the leader last. */
async function release(nodes: Nodes, others: Cluster, id: string): Promise<void> {
  const look = async (): Promise<Group | undefined> =>
    (await resurvey(nodes, others)).groups.find((group) => group.id === id);
  const group = (await working(nodes, await resurvey(nodes, others))).groups.find(
    (one) => one.id === id,
  );
  if (group === undefined) return;
  warnOfAbsent(nodes, group);
  await awaitConsumers(nodes, group);
  const rank = (server: Server | string): number =>
    typeof server === 'string' ? 0 : server === group.leader ? 2 : 1;
  const members = withReaders(group).toSorted((a, b) => rank(a.server) - rank(b.server));
  for (const [i, member] of members.entries()) {
    nodes.tools.out(`removing ${member.address} from group ${shortId(id)}`);
    await onLeader(nodes, { ...group, members: members.slice(i) }, [
      'RAFT.SLOTS',
      'LEAVE',
      `${member.id}`,
    ]);
  }
  await nodes.until(
    'the other groups to forget it',
    async () => (await look()) === undefined || undefined,
  );
}
