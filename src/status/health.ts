import { addressText } from '../base/address.ts';
import type { GroupView, NodeDetails, NodeView, Problem, ReplicaView } from './api-types.ts';
import { brokenLinks, isHeard } from './links.ts';
import type { GroupReports, MemberStatus, NodeStatus } from './types.ts';

const MAX_SKEW_MS = 1000;
const MEMORY_WARNING = 0.8;
const CERTIFICATE_WARNING_DAYS = 14;
const DAY_MS = 86_400_000;

/** A reason in {@link NodeStatus.notReady}. Nodes of all releases use these words. */
export const IMPORTING = 'importing a dataset';

export const ONE_DATA_MEMBER: string =
  'Only one member holds data. Witnesses can neither serve nor admit a replacement, so the group stops ' +
  'when that member fails. Join a second data member';

const critical = (text: string): Problem => ({ level: 'critical', text });
const warning = (text: string): Problem => ({ level: 'warning', text });

/** Judges a group by the reports of its members. Its slots are those of a cluster of one group. */
export function groupView({ reports, hasAskedAll }: GroupReports): GroupView {
  const [first] = reports;
  const term = Math.max(...reports.map(({ raft }) => raft.term));
  const current = reports.filter(({ raft }) => raft.term === term);
  const leader = current.find(({ raft }) => raft.role === 'leader');
  const informed = leader ?? first;
  const { members } = informed.raft;
  const reportOf = (id: number): NodeStatus | undefined =>
    reports.find(({ raft }) => raft.nodeId === id);
  const isLinked = (id: number | null): boolean =>
    reports.some(({ raft }) =>
      raft.members.some((m) => m.id === id && m.link?.state === 'connected'),
    );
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
  const works = ({ id, progress, isWitness }: MemberStatus): boolean => {
    const report = reportOf(id);
    if (report !== undefined) return isHeard(progress) && canStore(report);
    const isWatched = progress !== null || isWitness;
    return isLinked(id) && (id === leaderId || (isWatched && isHeard(progress)));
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
    workingVoters,
    isDurable: reports.every(isDurable),
    failuresTolerated: spare < 0 ? null : spare,
    problems: [
      ...quorumProblems(first, { voters: voters.length, workingVoters, leaderId }),
      ...nodes.flatMap(stateProblems),
      ...brokenLinks(informed, reports).map(warning),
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
    ...sourceProblems(informed),
    ...shapeProblems(informed),
    ...all.flatMap(nodeProblems),
    ...all.flatMap(alarmsOf),
  ];
}

function shapeProblems({ raft: { members } }: NodeStatus): Problem[] {
  const withData = members.filter(({ isWitness }) => !isWitness).length;
  return withData === 1 && members.length > 1 ? [warning(ONE_DATA_MEMBER)] : [];
}

const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1;

function replicasOf({ server, feed }: NodeStatus): ReplicaView[] {
  return feed.replicas.map((replica) => ({ ...replica, node: server.address }));
}

function isDurable({ log }: NodeStatus): boolean {
  return log.durability === 'fsync' && log.checksum !== 'disputed';
}

function canStore({ raft, log }: NodeStatus): boolean {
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
  if (voters === 0) return [critical(`Node ${server.address} is not ready: ${notReady}`)];
  const missing = majorityOf(voters) - workingVoters;
  if (missing > 0) {
    return [
      critical(
        `No majority: ${workingVoters} of ${voters} voters can be reached and can store writes. ` +
          `Bring back ${missing} more, or check the network of ${server.address}`,
      ),
    ];
  }
  return leaderId === null ? [critical('No leader: an election is under way')] : [];
}

function alarmsOf({ server, alarms = [] }: NodeStatus): Problem[] {
  return alarms.map(({ level, text }) => ({ level, text: `Node ${server.address} ${text}` }));
}

function importProblems({ notReady, replication }: NodeStatus): Problem[] {
  if (notReady !== IMPORTING || replication) return [];
  return [
    critical(
      'An import has not ended, so no keys are served. If it was interrupted, run balsa-admin import ' +
        'with --replace or --abort',
    ),
  ];
}

function sourceProblems({ replication }: NodeStatus): Problem[] {
  if (!replication) return [];
  const source = addressText(replication);
  if (replication.state === 'halted') {
    return [critical(`Following ${source} has halted: ${replication.problem}`)];
  }
  const link = replication.link?.isUp === false ? ', which is not in sync' : '';
  return [warning(`Writes are refused while the cluster follows ${source}${link}`)];
}

export const STALLED_REPAIR = 'has lost entries, and reaches no copy of them. Start all members';

function stateProblems({ address, state, role }: NodeView): Problem[] {
  if (state === 'down') return [warning(`Node ${address} is down or unreachable`)];
  if (state === 'loading') return [warning(`Node ${address} is loading its dataset`)];
  if (state === 'silent') {
    return [warning(`Node ${address} does not report: it is busy, or runs an older release`)];
  }
  return role === 'learner' ? [warning(`Node ${address} is catching up, and has no vote yet`)] : [];
}

function nodeProblems({ time, server, log, memory, snapshot }: NodeStatus): Problem[] {
  const node = `Node ${server.address}`;
  const share = memory.max === 0 ? 0 : memory.used / memory.max;
  const isFilling = share >= MEMORY_WARNING && memory.policy === 'noeviction';
  // The log and the snapshot each exist twice for a while.
  const isTight = log.disk === 'ok' && (log.space?.free ?? Infinity) < log.bytes + snapshot.bytes;
  const found = [
    log.disk === 'full' && critical(`${node} has a full disk. Free some space`),
    log.disk === 'hangs' && critical(`${node} has a disk that does not answer`),
    log.room?.state === 'low' &&
      critical(`${node} is down to its disk reserve. Delete keys, or free some space`),
    log.room?.state === 'failing' &&
      critical(`${node} takes no writes: its log is full, and snapshots fail`),
    isTight && warning(`${node} has less free disk space than its log and snapshot take`),
    log.isFull && warning(`${node} slows writes down until a snapshot makes room in its log`),
    log.checksum === 'disputed' &&
      critical(`${node} has a checksum that no majority confirms. Start any stopped voter`),
    log.checksum === 'diverged' && warning(`${node} has diverged, and is replacing its dataset`),
    log.storage?.state === 'repairing' && warning(`${node} is repairing damaged files`),
    log.storage?.state === 'stalled' && critical(`${node} ${STALLED_REPAIR}`),
    log.durability === 'no-fsync' &&
      warning(`${node} runs with raft.log-fsync no: a power failure can lose writes`),
    log.durability === 'memory' && warning(`${node} keeps its log in memory: a restart loses it`),
    memory.refusesWrites && critical(`${node} is out of memory and refuses writes`),
    isFilling && warning(`${node} uses ${Math.round(share * 100)} % of maxmemory`),
    snapshot.failure !== null && warning(`${node} cannot take snapshots: ${snapshot.failure}`),
    Math.abs(log.clockSkewMs) > MAX_SKEW_MS &&
      warning(`${node} has a clock that is off by ${Math.round(log.clockSkewMs / 1000)} s`),
    ...server.certificates.map(({ use, expiresAt }) => {
      const days = Math.ceil((expiresAt - time) / DAY_MS);
      if (days <= 0) return critical(`${node} has an expired ${use} certificate`);
      const text = `${node} has a ${use} certificate that expires within ${days} d`;
      return days <= CERTIFICATE_WARNING_DAYS && warning(text);
    }),
  ];
  return found.filter((problem) => problem !== false);
}
