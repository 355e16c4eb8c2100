import { addressText } from '../../base/address.ts';
import { assert } from '../../base/assert.ts';
import { GROUP_DIGITS } from '../../commands/cluster/layout.ts';
import type { PeerQuestions } from '../../server/status/peer-questions.ts';
import { ALL_SLOTS, normalized, type SlotRange, without } from '../../slots/ranges.ts';
import { groupOf, heldBy, type SlotState } from '../../slots/state.ts';
import type { ClusterView, GroupView } from '../../status/api-types.ts';
import { type GroupSurvey, type Health, judgeCluster } from '../../status/cluster-health.ts';
import { type Problem, shortId, stopsWrites } from '../../status/problems.ts';
import type { GroupReports, NodeStatus } from '../../status/types.ts';
import type { OwnHealth } from './health-metrics.ts';
import type { HttpHost } from './host.ts';
import type { OtherGroups } from './other-groups.ts';
import { readable } from './permissions.ts';

/** Milliseconds to wait for the members of this group. */
const GATHER_MS = 300;
/** The same for other groups during a scrape, which must not fail because one of them is down. */
const SCRAPE_MS = 500;
/** A member that is late is shown by its last report, up to this age in ms. */
const MAX_REPORT_AGE_MS = 2500;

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
    this.#judge(this.#otherIds(), null, (health, own) => done(clusterView(health, own)));
  }

  /** For a scrape. All nodes are scraped, so it is enough that leaders ask the other groups. */
  own(done: (health: OwnHealth, status: NodeStatus) => void): void {
    const ids = this.#server.node.replica?.isLeader === true ? this.#otherIds() : [];
    this.#judge(ids, SCRAPE_MS, ({ groups: [group, ...others], problems }, own) => {
      assert(group !== undefined, 'a node judges its own group');
      // No other node reports that.
      const unlinked = others.flatMap((one) => (one.nodes.length === 0 ? one.problems : []));
      done({ group, problems: [...group.problems, ...unlinked, ...problems] }, own);
    });
  }

  /** After a restore, groups hold slots before their addresses are known. */
  #otherIds(): string[] {
    const { groups = [], ranges = [], self } = this.#server.groups.store.view?.state ?? {};
    const active = groups.filter(({ status }) => status === 'active').map(({ id }) => id);
    const ids = new Set([...active, ...ranges.map(({ group }) => group)]);
    return [...ids].filter((id) => id !== self);
  }

  /** Judges this group, which comes first, and those of `ids` that have a result within `timeout` ms. */
  #judge(
    ids: readonly string[],
    timeout: number | null,
    done: (health: Health, own: NodeStatus) => void,
  ): void {
    const { groups, world } = this.#server;
    const state = groups.store.view?.state ?? null;
    const results = new Map<string, GroupReports | string>();
    let own: GroupReports | null = null;
    let isLate = false;
    const finish = (): void => {
      if (own === null || (results.size < ids.length && !isLate)) return;
      const reports = own;
      own = null;
      timer?.cancel();
      done(healthOf(reports, state, results), reports.reports[0]);
    };
    const giveUp = (): void => {
      isLate = true;
      finish();
    };
    const timer = timeout === null ? null : world.timers.after(timeout, giveUp);
    for (const id of ids) {
      const take = (result: GroupReports | string): void => {
        results.set(id, result);
        finish();
      };
      if (nodesOf(state, id).length === 0) take('its addresses are unknown');
      else this.#others.ask(id, take);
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

function healthOf(own: GroupReports, state: SlotState | null, others: Results): Health {
  const pairs = (ranges: readonly SlotRange[]): GroupSurvey['slots'] =>
    normalized(ranges).map(({ first, last }) => [first, last]);
  const answers = [[own.reports[0].raft.groupId, own] as const, ...others];
  return judgeCluster({
    groups: answers.map(([id, answer]) => {
      const slots = pairs(state === null ? ALL_SLOTS : heldBy(state, id));
      return { id, slots, nodes: nodesOf(state, id), answer };
    }),
    unassigned: pairs(without(ALL_SLOTS, normalized(state?.ranges ?? ALL_SLOTS))),
  });
}

function nodesOf(state: SlotState | null, id: string): GroupSurvey['nodes'] {
  const record = state === null ? undefined : groupOf(state, id);
  return (record?.nodes ?? []).map((node) => ({
    id: Number.parseInt(node.name.slice(GROUP_DIGITS), 16),
    address: addressText(node),
  }));
}

/** The cluster is as healthy as its worst group. */
function clusterView(health: Health, { time, server }: NodeStatus): ClusterView {
  const groups = health.groups.map((group, i) => ({ ...group, isOwn: i === 0 }));
  groups.sort((a, b) => (a.id < b.id ? -1 : 1));
  const named = ({ id, problems }: GroupView): Problem[] =>
    problems.map((one) =>
      groups.length > 1 ? { ...one, text: `Group ${shortId(id)}: ${one.text}` } : one,
    );
  const problems = [...groups.flatMap(named), ...health.problems];
  const { total, items } = health.gateways;
  const worst = problems.filter(({ level }) => level === 'critical');
  const spare = Math.min(...groups.map(({ failuresTolerated }) => failuresTolerated ?? -1));
  return {
    time,
    node: server.address,
    level: (worst[0] ?? problems[0])?.level ?? 'ok',
    isDurable: groups.every(({ isDurable }) => isDurable),
    isAvailable: spare >= 0 && groups.every(({ leaderId }) => leaderId !== null),
    acceptsWrites: !problems.some(stopsWrites),
    failuresTolerated: spare < 0 ? null : spare,
    problems: [...worst, ...problems.filter(({ level }) => level !== 'critical')],
    groups,
    gateways: { total, items: items.map((one) => ({ ...one, user: readable(one.user) })) },
  };
}
