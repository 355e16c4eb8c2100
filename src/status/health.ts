import { addressText } from '../base/address.ts';
import type { GroupView, NodeDetails, NodeView, ReplicaView } from './api-types.ts';
import { leaderZoneOf, zoneText } from './leader-zone.ts';
import { brokenLinks, isForked, isHeard } from './links.ts';
import { nodeProblems } from './node-problems.ts';
import { isFault, type Problem, problem } from './problems.ts';
import { IMPORTING } from './readiness.ts';
import { differencesInGroup } from './settings.ts';
import type { GroupReports, MemberStatus, NodeStatus } from './types.ts';

export const ONE_DATA_MEMBER: string =
  'Only one member holds data. Witnesses can neither serve nor admit a replacement, so the group stops ' +
  'when that member fails. Join a second data member';

const NO_WITNESS: string =
  'The group has two members and no witness, so it stops when either fails. Join a third server, or ' +
  'name one in balsa-admin cluster repair';
const BRING_BACK = 'Start it. If it has moved or lost its files, run balsa-admin cluster repair';

function leaderOf(reports: readonly NodeStatus[]): NodeStatus | undefined {
  const term = Math.max(...reports.map(({ raft }) => raft.term));
  return reports.find(({ raft }) => raft.term === term && raft.role === 'leader');
}

/** The report that knows the group best. */
export function informedOf(reports: GroupReports['reports']): NodeStatus {
  return leaderOf(reports) ?? reports[0];
}

/** Judges a group by the reports of its members. Its slots are those of a cluster of one group. */
export function groupView({ reports, hasAskedAll, absences = {} }: GroupReports): GroupView {
  const [first] = reports;
  const term = Math.max(...reports.map(({ raft }) => raft.term));
  const current = reports.filter(({ raft }) => raft.term === term);
  const leader = leaderOf(reports);
  const informed = leader ?? first;
  const { members } = informed.raft;
  const reportOf = (id: number): NodeStatus | undefined =>
    reports.find(({ raft }) => raft.nodeId === id);
  const isLinked = (id: number | null): boolean =>
    id !== null && absences[id] === undefined && isReached(informed, reports, id);
  // Followers name a dead leader until their election timeout.
  const named = current
    .map(({ raft }) => raft.leaderId)
    .find((id) => isLinked(id) && !reportOf(id ?? 0));
  const leaderId = leader?.raft.nodeId ?? named ?? null;
  const commit = Math.max(...reports.map(({ log }) => log.commitIndex));
  const group = { leaderId, commit, hasAskedAll };
  const nodes = members.map((member) =>
    nodeView(member, reportOf(member.id), { ...group, isLinked: isLinked(member.id) }),
  );
  const works = ({ id, progress, isWitness, diskFault, isSlow }: MemberStatus): boolean => {
    if (isSlow) return false;
    const report = reportOf(id);
    if (report !== undefined) return isHeard(progress) && canStore(report);
    if (diskFault === 'full' || diskFault === 'hangs') return false;
    // Without the leader's report, a link is all that is known. That will do while there is a leader.
    return isLinked(id) && isHeard(progress) && (leaderId !== null || isWitness);
  };
  const voters = members.filter(({ voting }) => voting);
  const working = voters.filter(works);
  const workingVoters = working.length;
  const withData = working.filter(({ isWitness }) => !isWitness).length;
  const spare = Math.min(workingVoters - majorityOf(voters.length), withData - 1);
  return {
    id: first.raft.groupId,
    slots: [[0, 16_383]],
    isOwn: true,
    hasAnswered: true,
    term,
    leaderId,
    voters: voters.length,
    leaderZone: zoneText(leaderZoneOf(informed)),
    workingVoters,
    isDurable: reports.every((report) => isOfReader(report) || isDurable(report)),
    failuresTolerated: spare < 0 ? null : spare,
    problems: [
      ...quorumProblems(first, { voters: voters.length, workingVoters, leaderId }),
      ...nodes.flatMap((node) => stateProblems(node, absences[node.id])),
      ...brokenLinks(informed, reports).map((text) => problem('link-down', text)),
      ...reportedProblems(informed, reports),
    ],
    nodes,
    moves: leader?.sharding?.moves ?? [],
    databases: informed.databases,
    source: informed.replication,
    replicas: reports.flatMap(replicasOf),
  };
}

/** What the nodes that have answered say is wrong. `informed` is the leader, if there is one. */
export function reportedProblems(informed: NodeStatus, all: readonly NodeStatus[]): Problem[] {
  return [
    ...importProblems(informed),
    ...all
      .flatMap(({ feed }) => feed.replicas)
      .flatMap((one) => behindProblems(`The copy at ${addressText(one)}`, one.cutAgeSeconds)),
    ...sourceProblems(informed),
    ...shapeProblems(informed),
    // The other side of a fork takes no entries, however fast it is.
    ...(isForked(informed) ? [] : slowProblems(informed)),
    ...all.flatMap((report) => nodeProblems(report).map((one) => weighed(one, isOfReader(report)))),
    ...all.flatMap(stalenessProblems),
    ...differencesInGroup(all),
  ];
}

function stalenessProblems({ raft, server, serving }: NodeStatus): Problem[] {
  if (raft.state !== 'up' || serving?.isFreshReader !== false) return [];
  const text = `Reader ${server.address} is beyond raft.max-staleness, and refuses READONLY reads. Check its link to the leader`;
  return [problem('reader-impaired', text)];
}

function isOfReader({ serving }: NodeStatus): boolean {
  return serving?.isFreshReader !== undefined;
}

/** A group needs no reader, so a reader's fault is none of the group. */
function weighed(found: Problem, isReader: boolean): Problem {
  return isReader && isFault(found) ? problem('reader-impaired', found.text) : found;
}

function slowProblems({ raft, log }: NodeStatus): Problem[] {
  return raft.members.flatMap((member) => {
    if (!member.isSlow) return [];
    const lag = log.commitIndex - (member.progress?.match ?? 0);
    return problem(
      member.isReader ? 'reader-impaired' : 'node-slow',
      `${member.isWitness ? 'Witness' : 'Node'} ${addressText(member)} is slow: it lacks ${lag} committed ` +
        'entries, and is seconds behind its leader. If that lasts, check its network, disk and CPU',
    );
  });
}

function shapeProblems({ raft }: NodeStatus): Problem[] {
  const members = raft.members.filter(({ isReader }) => !isReader);
  const withData = members.filter(({ isWitness }) => !isWitness).length;
  const voters = members.filter(({ voting }) => voting).length;
  if (voters === 2 && withData === members.length) return [problem('no-witness', NO_WITNESS)];
  return withData === 1 && members.length > 1 ? [problem('one-data-member', ONE_DATA_MEMBER)] : [];
}

/** Followers send each other little, so their links can outlive a member that the leader has lost. */
function isReached(informed: NodeStatus, all: readonly NodeStatus[], id: number): boolean {
  const isSilent = informed.raft.members.some((one) => one.id === id && !isHeard(one.progress));
  return (isSilent ? [informed] : all).some((one) => hasLinkTo(one, id));
}

function hasLinkTo({ raft }: NodeStatus, id: number): boolean {
  return raft.members.some((member) => member.id === id && member.link?.state === 'connected');
}

export const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1;

function replicasOf({ server, feed }: NodeStatus): ReplicaView[] {
  return feed.replicas.map((replica) => ({ ...replica, node: server.address }));
}

function isDurable({ log }: NodeStatus): boolean {
  return log.durability === 'fsync' && log.checksum !== 'disputed';
}

function canStore({ raft, log, serving }: NodeStatus): boolean {
  if (serving?.isLeftBehind === true) return false;
  return raft.state === 'up' && log.disk === 'ok' && log.checksum !== 'diverged';
}

function nodeView(
  member: MemberStatus,
  report: NodeStatus | undefined,
  group: {
    readonly leaderId: number | null;
    readonly commit: number;
    readonly isLinked: boolean;
    readonly hasAskedAll: boolean;
  },
): NodeView {
  const { id, voting, progress } = member;
  const applied = report?.log.appliedIndex ?? (progress?.match || null);
  let role: NodeView['role'] = voting ? 'follower' : 'learner';
  if (id === group.leaderId) role = 'leader';
  else if (report?.raft.role?.endsWith('candidate') === true) role = 'candidate';
  let state: NodeView['state'] = group.isLinked ? 'silent' : 'down';
  if (member.isWitness) role = 'witness';
  if (member.isReader) role = 'reader';
  // A witness is not asked for a report.
  if ((member.isWitness || !group.hasAskedAll) && group.isLinked) state = 'up';
  if (report !== undefined) state = report.raft.state === 'up' ? 'up' : 'loading';
  return {
    id,
    address: addressText(member),
    role,
    state,
    lag: applied === null ? null : Math.max(0, group.commit - applied),
    details: report === undefined ? null : detailsOf(report),
  };
}

function detailsOf(report: NodeStatus): NodeDetails {
  const { server, log, memory, databases } = report;
  return {
    version: server.version,
    zone: zoneText(server.zone),
    httpPort: server.httpPort,
    uptimeSeconds: server.uptimeSeconds,
    appliedIndex: log.appliedIndex,
    keys: databases.reduce((sum, { keys }) => sum + keys, 0),
    usedMemory: memory.used,
    memoryLimit: memory.max || memory.heapLimit,
    freeDisk: log.space?.free ?? null,
    clients: report.clients.connected,
    commandsPerSecond: report.counters.commandsPerSecond,
    snapshotAt: report.snapshot.savedAt,
    lastBackupAt: server.lastBackupAt,
  };
}

function quorumProblems(
  { server, notReady }: NodeStatus,
  { voters, workingVoters, leaderId }: Pick<GroupView, 'voters' | 'workingVoters' | 'leaderId'>,
): Problem[] {
  if (voters === 0)
    return [problem('no-cluster', `Node ${server.address} is not ready: ${notReady}`)];
  const missing = majorityOf(voters) - workingVoters;
  if (missing > 0) {
    return [
      problem(
        'no-majority',
        `No majority: ${workingVoters} of ${voters} voters can be reached and can store writes. ` +
          `Bring back ${missing} more, or check the network of ${server.address}`,
      ),
    ];
  }
  return leaderId === null ? [problem('no-leader', 'No leader: an election is under way')] : [];
}

function importProblems({ notReady, serving, replication }: NodeStatus): Problem[] {
  const isImporting = serving?.isImporting ?? notReady === IMPORTING;
  if (!isImporting || replication) return [];
  return [
    problem(
      'importing',
      'An import has not ended, so no keys are served. If it was interrupted, run balsa-admin import ' +
        'with --replace or --abort',
    ),
  ];
}

/** An election at either site delays the cuts by less. */
const MAX_CUT_AGE_SECONDS = 30;

function sourceProblems({ replication }: NodeStatus): Problem[] {
  if (!replication) return [];
  const source = addressText(replication);
  if (replication.state === 'halted') {
    return [problem('source-halted', `Following ${source} has halted: ${replication.problem}`)];
  }
  const link = replication.link?.isUp === false ? ', which is not in sync' : '';
  const hasFailed = replication.id === null && replication.problem !== null;
  const part = replication.slots ? `the slots ${replication.slots} of ` : '';
  return [
    problem('following', `Writes are refused while the cluster follows ${part}${source}${link}`),
    ...behindProblems(`This copy of ${source}`, replication.cutAgeSeconds, replication.problem),
    ...(hasFailed
      ? [problem('copy-behind', `No copy of ${source} has arrived: ${replication.problem}`)]
      : []),
  ];
}

function behindProblems(copy: string, age: number | null = null, cause?: string | null): Problem[] {
  if (age === null || age < MAX_CUT_AGE_SECONDS) return [];
  const why = cause ? `: ${cause}` : '. Check the link, and all groups of both sites';
  const text = `${copy} lacks the writes of the last ${Math.floor(age)} s${why}`;
  return [problem('copy-behind', text)];
}

/** Of a member without a report. `absence`: why a client got none. */
function stateProblems({ address, state, role, details }: NodeView, absence?: string): Problem[] {
  const node = `${role === 'witness' ? 'Witness' : 'Node'} ${address}`;
  if (role === 'reader' && (absence !== undefined || state === 'down'))
    return [
      problem(
        'reader-impaired',
        absence ?? `Reader ${address} is down or unreachable. Start it, or remove it`,
      ),
    ];
  if (absence !== undefined) return [problem('node-down', absence)];
  if (state === 'down')
    return [problem('node-down', `${node} is down or unreachable. ${BRING_BACK}`)];
  if (state === 'silent') {
    return [
      problem('node-silent', `${node} does not report: it is busy, or runs an older release`),
    ];
  }
  if (role !== 'learner' || details !== null) return [];
  return [problem('catching-up', `${node} is catching up, and has no vote yet`)];
}
