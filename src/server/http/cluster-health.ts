import { addressText } from '../../base/address.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { countSlots, normalized } from '../../slots/ranges.ts';
import { type GroupRecord, heldBy, type SlotState } from '../../slots/state.ts';
import type { ClusterView, GroupView, NodeView, Problem } from '../../status/api-types.ts';
import { groupView } from '../../status/health.ts';
import type { GroupReports, NodeStatus } from '../../status/types.ts';
import type { PeerQuestions } from '../status/peer-questions.ts';
import type { HttpHost } from './host.ts';
import type { OtherGroups } from './other-groups.ts';

/** Milliseconds to wait for the members of this group. */
const GATHER_MS = 300;
/** A member that is late is shown by its last report, up to this age in ms. */
const MAX_REPORT_AGE_MS = 2500;
/** A node's name is its group's id and its own, in hex. */
const GROUP_DIGITS = 32;

type Results = ReadonlyMap<string, GroupReports | string>;

/** Collects the reports of all groups, and judges the cluster by them. */
export class ClusterHealth {
  readonly #server: HttpHost;
  readonly #peers: PeerQuestions;
  readonly #others: OtherGroups;
  #reports: Map<number, { readonly at: number; readonly status: NodeStatus }> = new Map();

  constructor(server: HttpHost, peers: PeerQuestions, others: OtherGroups) {
    this.#server = server;
    this.#peers = peers;
    this.#others = others;
    server.status.answerers.set('group', (_, done) =>
      this.#ownGroup((value) => done({ status: 200, value })),
    );
  }

  view(done: (view: ClusterView) => void): void {
    const { groups } = this.#server;
    const state = groups.store.view?.state ?? null;
    const others = (state?.groups ?? []).filter(
      ({ id, status }) => status === 'active' && id !== state?.self,
    );
    const results = new Map<string, GroupReports | string>();
    let own: GroupReports | null = null;
    const finish = (): void => {
      if (own !== null && results.size === others.length) done(clusterView(own, state, results));
    };
    for (const { id } of others) {
      this.#others.ask(id, (result) => {
        results.set(id, result);
        finish();
      });
    }
    this.#ownGroup((reports) => {
      own = reports;
      finish();
    });
  }

  #ownGroup(done: (reports: GroupReports) => void): void {
    const question = { kind: 'node', parameters: {}, user: '', from: '' };
    this.#peers.askAll(this.#peers.members.slice(1), question, GATHER_MS, (answers) => {
      const server = this.#server;
      const now = server.now();
      const before = this.#reports;
      this.#reports = new Map();
      for (const { id, connected } of server.node.member?.peers.all() ?? []) {
        const answer = answers.get(id);
        const isNew = answer?.status === 200;
        const report = isNew ? { at: now, status: answer.value as NodeStatus } : before.get(id);
        const isCurrent = report !== undefined && now - report.at <= MAX_REPORT_AGE_MS;
        if (connected && isCurrent) this.#reports.set(id, report);
      }
      const others = [...this.#reports.values()].map(({ status }) => status);
      done({ reports: [server.status.read(), ...others], hasAskedAll: true });
    });
  }
}

/** The cluster is as healthy as its worst group. */
function clusterView(own: GroupReports, state: SlotState | null, others: Results): ClusterView {
  const [{ time, server }] = own.reports;
  const groups = [
    groupView(own),
    ...(state?.groups ?? []).flatMap((record) => {
      const result = others.get(record.id);
      return result === undefined ? [] : [otherView(record, result)];
    }),
  ].map((group) => (state === null ? group : withSlots(group, state)));
  groups.sort((a, b) => (a.id < b.id ? -1 : 1));
  const named = ({ id, problems }: GroupView): Problem[] =>
    problems.map(({ level, text }) => {
      return { level, text: groups.length > 1 ? `Group ${id.slice(0, 8)}: ${text}` : text };
    });
  const problems = [...groups.flatMap(named), ...slotProblems(state)];
  const worst = problems.filter(({ level }) => level === 'critical');
  const spare = Math.min(...groups.map(({ failuresTolerated }) => failuresTolerated ?? -1));
  return {
    time,
    node: server.address,
    level: (worst[0] ?? problems[0])?.level ?? 'ok',
    isDurable: groups.every(({ isDurable }) => isDurable),
    isAvailable: spare >= 0 && groups.every(({ leaderId }) => leaderId !== null),
    failuresTolerated: spare < 0 ? null : spare,
    problems: [...worst, ...problems.filter(({ level }) => level !== 'critical')],
    groups,
  };
}

function withSlots(group: GroupView, state: SlotState): GroupView {
  const held = normalized(heldBy(state, group.id));
  return { ...group, slots: held.map(({ first, last }) => [first, last]) };
}

function slotProblems(state: SlotState | null): Problem[] {
  const missing = state === null ? 0 : SLOTS - countSlots(state.ranges);
  const text = `${missing} slots belong to no known group. Link the groups, or assign the slots`;
  return missing === 0 ? [] : [{ level: 'critical', text }];
}

function otherView(record: GroupRecord, result: GroupReports | string): GroupView {
  try {
    return typeof result === 'string'
      ? silentView(record, result)
      : { ...groupView(result), isOwn: false };
  } catch {
    // Whatever answers at that address must not stop this node.
    return silentView(record, 'its answer is malformed');
  }
}

/** All that is known of a group that does not answer: its nodes, from the slot map. */
function silentView({ id, nodes }: GroupRecord, why: string): GroupView {
  const nodeOf = (node: GroupRecord['nodes'][number]): NodeView => ({
    id: Number.parseInt(node.name.slice(GROUP_DIGITS), 16),
    address: addressText(node),
    role: 'follower',
    state: 'unknown',
    lag: null,
    details: null,
  });
  return {
    id,
    slots: [],
    isOwn: false,
    hasAnswered: false,
    term: 0,
    leaderId: null,
    voters: nodes.length,
    workingVoters: 0,
    isDurable: true,
    failuresTolerated: null,
    problems: [{ level: 'critical', text: `No answer: ${why}` }],
    nodes: nodes.map(nodeOf),
    moves: [],
    databases: [],
    source: null,
    replicas: [],
  };
}
