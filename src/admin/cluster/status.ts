import { addressText } from '../../base/address.ts';
import { countSlots, formatRanges } from '../../slots/ranges.ts';
import type { GroupView, NodeDetails, NodeView } from '../../status/api-types.ts';
import { zoneText } from '../../status/leader-zone.ts';
import { isFault, problem } from '../../status/problems.ts';
import type { CrossGroupStatus, DatabaseStatus, GatewayList } from '../../status/types.ts';
import { countText, plainText, sizeText } from '../sizes.ts';
import { type AdminTools, DONE, FAILED } from '../tools.ts';
import { allProblems, crossSlotWarnings, healthOf, type Witness, witnessesOf } from './problems.ts';
import { ruleReports, ruleText, ruleWarnings } from './rules.ts';
import {
  type Cluster,
  type Group,
  type Member,
  runningMoves,
  serversOf,
  shortId,
  withReaders,
} from './survey.ts';

/** More ranges and gateways are only counted. */
const MAX_SHOWN_RANGES = 8;
const MAX_SHOWN_GATEWAYS = 10;

interface GroupReport {
  readonly id: string;
  readonly slots: number;
  readonly ranges: string;
  readonly leaderZone: string;
  /** Null: there is no leader to ask. */
  readonly keys: number | null;
  readonly databases: readonly DatabaseStatus[];
  /** Null: it has no majority. */
  readonly failuresTolerated: number | null;
  readonly source: GroupView['source'];
  readonly replicas: GroupView['replicas'];
  readonly members: readonly MemberReport[];
  readonly witnesses: readonly Witness[];
  /** Commands across groups that its members coordinate, and its locks. Null: there have been none. */
  readonly crossGroup: Pick<
    CrossGroupStatus,
    'perSecond' | 'reads' | 'writes' | 'locks' | 'waiting'
  > | null;
  readonly moves: readonly {
    readonly to: string;
    readonly slots: number;
    readonly moved: number;
  }[];
}

interface MemberReport {
  readonly id: number;
  readonly address: string;
  readonly role: NodeView['role'] | 'down';
  readonly zone: string;
  readonly lag: number | null;
  /** Null: it has not answered. */
  readonly details: NodeDetails | null;
  /** Why it should get no traffic; null: it is ready. */
  readonly notReady: string | null;
}

function memberReport(view: GroupView | null, { id, address, server }: Member): MemberReport {
  if (typeof server === 'string')
    return { id, address, role: 'down', zone: '', lag: null, details: null, notReady: server };
  const {
    role = 'learner',
    lag = null,
    details = null,
  } = view?.nodes.find((one) => one.id === id) ?? {};
  return { id, address, role, zone: server.zone, lag, details, notReady: server.status.notReady };
}

function groupReport(group: Group, view: GroupView | null): GroupReport {
  return {
    id: group.id,
    slots: countSlots(group.slots),
    ranges: formatRanges(group.slots),
    leaderZone: view?.leaderZone ?? '',
    keys: group.leader?.keys ?? null,
    databases: group.leader?.status.databases ?? [],
    failuresTolerated: view?.failuresTolerated ?? null,
    source: view?.source ?? null,
    replicas: view?.replicas ?? [],
    members: withReaders(group).map((member) => memberReport(view, member)),
    witnesses: witnessesOf(group),
    crossGroup: crossGroupReport(group),
    moves: runningMoves(group).map(({ target, slots, movedSlots }) => ({
      to: target,
      slots: countSlots(slots),
      moved: movedSlots,
    })),
  };
}

function crossGroupReport(group: Group): GroupReport['crossGroup'] {
  const members = serversOf(group).flatMap(({ status }) => status.sharding?.crossGroup ?? []);
  const sum = (field: 'perSecond' | 'reads' | 'writes'): number =>
    members.reduce((total, member) => total + member[field], 0);
  const { locks = 0, waiting = 0 } = group.leader?.status.sharding?.crossGroup ?? {};
  const report = {
    perSecond: sum('perSecond'),
    reads: sum('reads'),
    writes: sum('writes'),
    locks,
    waiting,
  };
  return Object.values(report).some(Boolean) ? report : null;
}

function crossGroupLines({ crossGroup }: GroupReport): string[] {
  if (crossGroup === null) return [];
  const { perSecond, reads, writes, locks, waiting } = crossGroup;
  return [
    `  across groups: ${perSecond}/s (${countText(reads, 'read')} and ${countText(writes, 'write')} so far), ` +
      `${countText(locks, 'lock')}, ${waiting} waiting`,
  ];
}

function memberText({ id, zone, lag, details, notReady }: MemberReport): string {
  const facts = details && [
    details.version,
    sizeText(details.usedMemory),
    `lag ${lag}`,
    notReady === null ? 'ready' : `not ready (${notReady})`,
  ];
  return [`node ${id}`, ...(zone === '' ? [] : [`zone ${zoneText(zone)}`]), ...(facts ?? [])].join(
    ', ',
  );
}

function groupText({
  id,
  slots,
  ranges,
  keys,
  leaderZone,
  failuresTolerated: spare,
}: GroupReport): string {
  const facts = [
    slots === 0 ? 'no slots' : `${countText(slots, 'slot')} (${rangesText(ranges)})`,
    keys !== null && countText(keys, 'key'),
    leaderZone !== '' && `prefers zone ${leaderZone}`,
    spare !== null && `${countText(spare, 'more node')} may fail`,
  ];
  return `group ${id}: ${facts.filter(Boolean).join(', ')}`;
}

export function rangesText(ranges: string): string {
  const count = ranges.split(' ').length;
  return count > MAX_SHOWN_RANGES ? `in ${count} ranges` : ranges;
}

function cutText({ cutAgeSeconds = null }: { readonly cutAgeSeconds?: number | null }): string {
  return cutAgeSeconds === null ? '' : `, last cut ${cutAgeSeconds.toFixed(1)} s old`;
}

function row(role: string, address: string, rest: string): string {
  return `  ${role.padEnd(9)} ${address.padEnd(21)} ${rest}`.trimEnd();
}

function gatewayLines({ total, items }: GatewayList): string[] {
  if (total === 0) return [];
  const shown = items.slice(0, MAX_SHOWN_GATEWAYS);
  const hint = `the ${shown.length} with the most clients (--json lists ${items.length})`;
  return [
    `${countText(total, 'gateway')}${total > shown.length ? `, of which ${hint}` : ''}:`,
    ...shown.map(({ address, version, user, clients }) =>
      row('gateway', address, `${version}, user ${user}, ${countText(clients, 'client')}`),
    ),
  ];
}

function groupLines(group: GroupReport): string[] {
  const { databases, members, witnesses, moves, source, replicas } = group;
  const filled = databases.map(({ index, keys }) => `db${index}: ${countText(keys, 'key')}`);
  return [
    groupText(group),
    ...members.map((one) => row(one.role, one.address, memberText(one))),
    ...witnesses.map(({ address, isConnected, isVoting }) =>
      row('witness', address, isConnected ? (isVoting ? '' : 'joining') : 'down'),
    ),
    ...(source === null
      ? []
      : [row('source', addressText(source), source.state + cutText(source))]),
    ...replicas.map(({ node, lagBytes, ...replica }) => {
      const state = lagBytes === null ? 'getting the dataset' : `${sizeText(lagBytes)} behind`;
      return row('replica', addressText(replica), `of ${node}, ${state}${cutText(replica)}`);
    }),
    ...(databases.some(({ index }) => index > 0) ? [`  ${filled.join(', ')}`] : []),
    ...crossGroupLines(group),
    ...moves.map(
      (move) =>
        `  moving ${countText(move.slots, 'slot')} to group ${shortId(move.to)}: ${move.moved} done`,
    ),
  ];
}

/** Prints the cluster. Returns the exit status: whether it has problems. */
export function showStatus(
  { out }: AdminTools,
  cluster: Cluster,
  asJson = false,
  failedJoins: readonly string[] = [],
): number {
  const { isSharded, guests } = cluster;
  const health = healthOf(cluster);
  const { gateways } = health;
  const groups = cluster.groups.map((group, i) => groupReport(group, health.groups[i] ?? null));
  const findings = [
    ...allProblems(health),
    ...failedJoins.map((text) => problem('join-failed', text)),
  ];
  const problems = findings.filter(isFault).map(({ text }) => text);
  const warnings = [
    ...findings.filter((one) => !isFault(one)).map(({ text }) => text),
    ...health.notes,
    ...ruleWarnings(cluster),
    ...crossSlotWarnings(cluster.groups.flatMap(serversOf)),
  ];
  const keys = groups.reduce((sum, group) => sum + (group.keys ?? 0), 0);
  const rules = ruleReports(cluster);
  const lines = [
    ...groups.flatMap(groupLines),
    ...gatewayLines(gateways),
    ...rules.map(ruleText),
    ...guests.map((address) => `server ${address} is in no group yet`),
    ...warnings.map((text) => `warning: ${text}`),
    ...problems.map((text) => `PROBLEM: ${text}`),
    `${countText(groups.length, 'group')}${isSharded ? '' : ' (not sharded)'}, ${countText(keys, 'key')}, ` +
      (problems.length === 0 ? 'no problems' : countText(problems.length, 'problem')),
  ];
  const report = { isSharded, groups, gateways, rules, guests, warnings, problems, findings };
  if (asJson) out(JSON.stringify(report, null, 2));
  else for (const line of lines) out(plainText(line));
  return problems.length === 0 ? DONE : FAILED;
}
