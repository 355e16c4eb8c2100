import { SLOTS } from '../../slots/key-slot.ts';
import { formatRanges, normalized, without } from '../../slots/ranges.ts';
import { addressText } from '../../status/address.ts';
import { MAX_SILENT_MS, reportedProblems } from '../../status/health.ts';
import type { MemberStatus } from '../../status/types.ts';
import { countText } from '../sizes.ts';
import { type Cluster, type Group, type Server, serversOf, shortId } from './survey.ts';

const CHECK_NETWORK = 'check the network between them';

export interface Problem {
  readonly text: string;
  /** Slots are not served, or a group cannot take part in a move. */
  readonly isGrave: boolean;
}

export interface Witness {
  readonly address: string;
  readonly isConnected: boolean;
  readonly isVoting: boolean;
}

export function witnessesOf(group: Group): Witness[] {
  const members = (group.leader ?? serversOf(group)[0])?.status.raft.members ?? [];
  return members
    .filter(({ isWitness }) => isWitness)
    .map((member) => ({
      address: addressText(member),
      isConnected: member.link?.state === 'connected',
      isVoting: member.voting,
    }));
}

/**
 * Members whose link to a witness has failed: they could not be elected. The leader's own link proves
 * little if it has just stood still.
 */
function cutOffFrom(group: Group, witness: string): string[] {
  const hasFailed = ({ link, isWitness, ...member }: MemberStatus): boolean =>
    isWitness &&
    addressText(member) === witness &&
    link !== null &&
    link.state !== 'connected' &&
    link.connects + link.errors > 0;
  return serversOf(group)
    .filter(({ status }) => status.raft.members.some(hasFailed))
    .map(({ address }) => address);
}

/** Voters that have answered this tool, and not their leader. */
function unheard(group: Group): Server[] {
  const silent = (group.leader?.status.raft.members ?? []).filter(
    ({ voting, progress }) => voting && (progress?.silentMs ?? 0) >= MAX_SILENT_MS,
  );
  return serversOf(group).filter(({ status }) =>
    silent.some(({ id }) => id === status.raft.nodeId),
  );
}

function lacksWitness({ leader }: Group): boolean {
  const members = leader?.status.raft.members ?? [];
  const voters = members.filter(({ voting }) => voting);
  return voters.length === 2 && !members.some(({ isWitness }) => isWitness);
}

/** It needs a witness, or one is catching up. */
export function awaitsWitness(group: Group): boolean {
  const reached = witnessesOf(group).filter(({ isConnected }) => isConnected);
  return lacksWitness(group) || (reached.length > 0 && !reached.some(({ isVoting }) => isVoting));
}

/** What the nodes themselves report at this level, in the console's words. */
export function reportedTexts({ groups }: Cluster, level: 'warning' | 'critical'): string[] {
  return groups.flatMap((group) => {
    const reports = serversOf(group).map(({ status }) => status);
    const informed = group.leader?.status ?? reports[0];
    return (informed === undefined ? [] : reportedProblems(informed, reports))
      .filter((problem) => problem.level === level)
      .map(({ text }) => `group ${shortId(group.id)}: ${text}`);
  });
}

/** What is broken. */
export function problemsOf({ groups }: Cluster): Problem[] {
  const held = normalized(groups.flatMap(({ slots }) => slots));
  const free = formatRanges(without([{ first: 0, last: SLOTS - 1 }], held));
  const text = `no group holds slots ${free}: repeat cluster create, or use CLUSTER ADDSLOTSRANGE`;
  return [...(free === '' ? [] : [{ text, isGrave: true }]), ...groups.flatMap(groupProblems)];
}

function groupProblems(group: Group): Problem[] {
  const name = `group ${shortId(group.id)}`;
  if (group.members.length === 0) {
    const text = `${name} is not linked since a restore: give a node of every group to cluster create`;
    return [{ text, isGrave: true }];
  }
  const texts = group.members.flatMap(({ server }) => (typeof server === 'string' ? [server] : []));
  for (const { address, isConnected, isVoting } of witnessesOf(group)) {
    const text = `its witness at ${address} does not answer`;
    if (!isConnected) texts.push(text);
    else if (isVoting)
      for (const from of cutOffFrom(group, address))
        texts.push(`${text} ${from}: ${CHECK_NETWORK}`);
  }
  for (const { address } of unheard(group))
    texts.push(`${address} runs, but does not answer its leader: ${CHECK_NETWORK}`);
  if (lacksWitness(group))
    texts.push('it has two members and no witness, so it stops when either fails');
  const leaderless = { text: `${name} has no leader`, isGrave: true };
  return [
    ...(group.leader === null ? [leaderless] : []),
    ...texts.map((text) => ({ text: `${name}: ${text}`, isGrave: false })),
  ];
}

/** What works, but may not be what the operator wants. */
export function warningsOf({ groups }: Cluster): string[] {
  const all = groups.flatMap(serversOf);
  const shared = (kind: 'host' | 'zone'): string[] => {
    if (new Set(all.map((server) => server[kind])).size < 2) return [];
    return groups.flatMap((group) => {
      const places = serversOf(group).map((server) => server[kind]);
      return [...new Set(places)].flatMap((place) => {
        const count = places.filter((one) => one === place).length;
        const members = countText(count, 'member');
        return count > 1 && place !== ''
          ? [`group ${shortId(group.id)} has ${members} in ${kind} ${place}`]
          : [];
      });
    });
  };
  return [...shared('host'), ...shared('zone')];
}

export function crossSlotWarnings(servers: readonly Server[]): string[] {
  return servers.flatMap(({ address, crossSlotCommand }) =>
    crossSlotCommand === null
      ? []
      : [
          `clients have sent ${crossSlotCommand.toUpperCase()} with keys of several slots to ${address}. ` +
            'In a sharded cluster that fails with CROSSSLOT: give such keys a common {hash tag}',
        ],
  );
}
