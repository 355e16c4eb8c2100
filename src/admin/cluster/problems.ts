import { addressText } from '../../base/address.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { formatRanges, normalized, type SlotRange, within, without } from '../../slots/ranges.ts';
import { served } from '../../slots/state.ts';
import { type GroupSurvey, type Health, judgeCluster } from '../../status/cluster-health.ts';
import { type Problem, problem } from '../../status/problems.ts';
import {
  type Cluster,
  type Group,
  type Server,
  serversOf,
  shortId,
  withReaders,
} from './survey.ts';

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

/** The console's judgement, of what the servers have told this tool. */
export function healthOf({ groups }: Cluster): Health {
  const held = normalized(groups.flatMap(({ slots }) => slots));
  const unassigned = pairs(without([{ first: 0, last: SLOTS - 1 }], held));
  const health = judgeCluster({ groups: groups.map(surveyOf), unassigned });
  return { ...health, problems: [...health.problems, ...externalDisputes(groups)] };
}

/** Groups whose maps an orchestrator makes do not talk to each other, so no leader can find these. */
function externalDisputes(groups: readonly Group[]): Problem[] {
  const holders = groups.flatMap(({ id, leader }) => {
    const state = leader?.state;
    if (state?.external === undefined) return [];
    return [{ id, slots: without(served(state), state.external.migrating) }];
  });
  return holders.flatMap((one, i) =>
    holders.slice(i + 1).flatMap((other) => {
      const both = formatRanges(within(one.slots, other.slots));
      const text =
        `groups ${shortId(one.id)} and ${shortId(other.id)} both serve slots ${both}. Correct their ` +
        'maps with RAFT.SHARDGROUP REPLACE';
      return both === '' ? [] : [problem('slots-disputed', text)];
    }),
  );
}

function pairs(ranges: readonly SlotRange[]): GroupSurvey['slots'] {
  return ranges.map(({ first, last }) => [first, last]);
}

function surveyOf(group: Group): GroupSurvey {
  const members = withReaders(group);
  const [first, ...others] = serversOf({ members }).map(({ status }) => status);
  const absences = Object.fromEntries(
    members.flatMap(({ id, server }) => (typeof server === 'string' ? [[id, server]] : [])),
  );
  const answer: GroupSurvey['answer'] =
    first === undefined
      ? `it has no leader (${Object.values(absences).join('; ')})`
      : { reports: [first, ...others], hasAskedAll: true, absences };
  return { id: group.id, slots: pairs(group.slots), nodes: group.members, answer };
}

/** Those of the cluster, then those of each group under its name. */
export function allProblems({ groups, problems }: Health): Problem[] {
  const ofGroups = groups.flatMap(({ id, problems }) =>
    problems.map((one) => ({ ...one, text: `group ${shortId(id)}: ${one.text}` })),
  );
  return [...problems, ...ofGroups];
}

/** Why slots cannot move now: this tool needs a holder for each, and a leader to call in each group. */
export function obstaclesOf(cluster: Cluster): string[] {
  const leaderless = cluster.groups.filter(({ leader, members }) => !leader && members.length > 0);
  return [
    ...allProblems(healthOf(cluster))
      .filter(({ code }) => code === 'slots-unassigned' || code === 'group-unlinked')
      .map(({ text }) => text),
    ...leaderless.map(({ id }) => `group ${shortId(id)} has no leader`),
  ];
}

export function crossSlotWarnings(servers: readonly Server[]): string[] {
  return servers.flatMap(({ address, crossSlotCommand }) =>
    crossSlotCommand === null
      ? []
      : [
          `clients have sent ${crossSlotCommand.toUpperCase()} with keys of several slots to ${address}. ` +
            'In a sharded cluster the main port answers CROSSSLOT, unless a placement rule or a common {hash tag} ' +
            'gives them one slot. The standalone port runs such commands, more slowly across groups',
        ],
  );
}
