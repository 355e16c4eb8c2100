import { addressText } from '../../base/address.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { formatRanges, normalized, without } from '../../slots/ranges.ts';
import { reportedProblems } from '../../status/health.ts';
import { brokenLinks } from '../../status/links.ts';
import { countText } from '../sizes.ts';
import { type Cluster, type Group, type Server, serversOf, shortId } from './survey.ts';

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

function lacksWitness({ leader }: Group): boolean {
  const members = leader?.status.raft.members ?? [];
  const voters = members.filter(({ voting }) => voting);
  return voters.length === 2 && !members.some(({ isWitness }) => isWitness);
}

/** It needs a witness, or one is not connected yet or is catching up. */
export function awaitsWitness(group: Group): boolean {
  const works = ({ isConnected, isVoting }: Witness): boolean => isConnected && isVoting;
  return lacksWitness(group) || !witnessesOf(group).every(works);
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
  for (const { address, isConnected } of witnessesOf(group))
    if (!isConnected) texts.push(`its witness at ${address} does not answer`);
  const reports = serversOf(group).map(({ status }) => status);
  const informed = group.leader?.status ?? reports[0];
  if (informed !== undefined) texts.push(...brokenLinks(informed, reports));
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
