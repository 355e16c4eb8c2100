/** The judgement of a whole cluster. The console, the metrics and `balsa-admin cluster status` show it. */
import type { GroupView, NodeView } from './api-types.ts';
import { exposureOf, zonesOf } from './failure-domains.ts';
import { joinedGateways } from './gateways.ts';
import { groupView, informedOf } from './health.ts';
import { listText, type Problem, problem } from './problems.ts';
import { differencesBetweenGroups } from './settings.ts';
import type { GatewayList, GroupReports, SlotRange } from './types.ts';

/** What could be learned about one group. */
export interface GroupSurvey {
  readonly id: string;
  readonly slots: readonly SlotRange[];
  /** As the slot map lists them. */
  readonly nodes: readonly Pick<NodeView, 'id' | 'address'>[];
  /** Or why there is none. */
  readonly answer: GroupReports | string;
}

export interface ClusterSurvey {
  readonly groups: readonly GroupSurvey[];
  readonly unassigned: readonly SlotRange[];
}

export interface Health {
  /** In the order of the survey, each with its own problems. */
  readonly groups: readonly GroupView[];
  /** Those that belong to no single group. */
  readonly problems: readonly Problem[];
  /** Limits of the layout that are no problem. */
  readonly notes: readonly string[];
  /** They are only listed. No gateway is a problem, whatever becomes of it. */
  readonly gateways: GatewayList;
}

export function judgeCluster({ groups, unassigned }: ClusterSurvey): Health {
  const answered = groups.flatMap(({ id, answer }) =>
    typeof answer === 'string' ? [] : [{ ...answer, id }],
  );
  const votes = answered.map(({ id, reports }) => {
    return { id, voters: informedOf(reports).raft.members.filter(({ voting }) => voting) };
  });
  const zones = zonesOf(answered.flatMap(({ reports }) => reports));
  const { problems, notes } = exposureOf(votes, zones);
  return {
    groups: groups.map(viewOf),
    problems: [
      ...slotProblems(unassigned),
      ...differencesBetweenGroups(answered.map(({ reports }) => reports)),
      ...problems,
    ],
    notes,
    gateways: joinedGateways(answered.flatMap(({ reports }) => informedOf(reports).gateways ?? [])),
  };
}

function slotProblems(unassigned: readonly SlotRange[]): Problem[] {
  const count = unassigned.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  const text =
    `${count} slots belong to no known group: ${listText(unassigned.map((range) => range.join('-')))}. ` +
    'Link the groups with balsa-admin cluster create, or use CLUSTER ADDSLOTSRANGE';
  return count === 0 ? [] : [problem('slots-unassigned', text)];
}

const UNLINKED = problem(
  'group-unlinked',
  'It is not linked since a restore. Give a node of every group to balsa-admin cluster create',
);

function viewOf({ id, slots, nodes, answer }: GroupSurvey): GroupView {
  if (typeof answer !== 'string') return { ...groupView(answer), id, slots };
  const silence = problem(
    'group-unreachable',
    `No answer: ${answer}. Start its nodes. If they have moved, run balsa-admin cluster repair`,
  );
  const unknown = { role: 'follower', state: 'unknown', lag: null, details: null } as const;
  return {
    id,
    slots,
    isOwn: false,
    hasAnswered: false,
    term: 0,
    leaderId: null,
    leaderZone: '',
    voters: nodes.length,
    workingVoters: 0,
    isDurable: true,
    failuresTolerated: null,
    problems: [nodes.length === 0 ? UNLINKED : silence],
    nodes: nodes.map(({ id, address }) => ({ id, address, ...unknown })),
    moves: [],
    databases: [],
    source: null,
    replicas: [],
  };
}
