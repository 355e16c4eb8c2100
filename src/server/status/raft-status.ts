import { NEWEST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE, type NodeId } from '../../base/ids.ts';
import { isAbsolutePath } from '../../base/paths.ts';
import type { Replica } from '../../replica/replica.ts';
import { isShort } from '../../replica/space/verdict.ts';
import type {
  Alarm,
  LinkStatus,
  LogStatus,
  MemberStatus,
  RaftStatus,
  SnapshotStatus,
  StorageStatus,
} from '../../status/types.ts';
import type { StatusSource } from './source.ts';

export function raftStatus(source: StatusSource): RaftStatus {
  const { node, settings, status } = source;
  const { member: replica } = node;
  const raft = replica?.raft;
  // Term 1 is INIT's, without an election.
  const hasVoted = raft !== undefined && raft.vote !== NO_NODE && raft.term !== 1;
  return {
    clusterId: replica?.clusterId ?? '',
    groupId: replica?.keyspace.slots?.state.self ?? replica?.clusterId ?? '',
    nodeId: replica?.self ?? settings.raftId,
    state: node.state,
    role: raft?.role ?? null,
    term: raft?.term ?? 0,
    leaderId: raft === undefined || raft.leader === NO_NODE ? null : raft.leader,
    votedFor: hasVoted ? raft.vote : null,
    members: replica === null ? [] : members(source, replica),
    featureLevel: replica?.keyspace.level ?? 0,
    supportedFeatureLevel: NEWEST_LEVEL,
    elections: status.timeline.elections,
    leaderChanges: status.timeline.leaderChanges,
  };
}

function members(source: StatusSource, replica: Replica): MemberStatus[] {
  const { raft } = replica;
  const now = source.now();
  // A node whose removal is not committed yet still counts as a node, though it no longer votes.
  const all = new Map(raft.committedConfiguration.members.map((m) => [m.id, m]));
  for (const member of raft.configuration.members) all.set(member.id, member);
  const followers = new Map(replica.isLeader ? [...raft.progress()].map((p) => [p.id, p]) : []);
  return [...all.values()].map((member) => {
    const { id } = member;
    // Its current address, which may be newer than the configuration's.
    const { host, port } = replica.member(id) ?? member;
    const isListed = raft.configuration.members.includes(member);
    const follower = followers.get(id);
    return {
      id,
      host,
      port,
      voting: isListed && member.voting && !source.admin.isInactive(id),
      isWitness: member.isWitness === true,
      ...(member.isReader && { isReader: true }),
      link: id === replica.self ? null : linkStatus(replica, id, now),
      progress:
        follower === undefined
          ? null
          : {
              match: follower.match,
              silentMs: Math.max(0, Math.round(now - follower.lastContact)),
            },
      ...(replica.snapshots.laggards.slow.includes(id) && { isSlow: true }),
      ...(member.isWitness === true && diskFault(replica, id)),
    };
  });
}

function diskFault({ space }: Replica, id: NodeId): Pick<MemberStatus, 'diskFault'> {
  const { disk, state } = space.reports.of(id);
  if (disk !== 'ok') return { diskFault: disk };
  return state === 'low' ? { diskFault: state } : {};
}

function linkStatus({ peers }: Replica, id: NodeId, now: number): LinkStatus {
  const link = peers.link(id);
  const last = link?.lastConnectedAt ?? null;
  return {
    state: link?.state ?? 'disconnected',
    connectedSecondsAgo: last === null ? null : Math.floor((now - last) / 1000),
    connects: link?.connects ?? 0,
    errors: link?.connectErrors ?? 0,
  };
}

export function diskSpace({ settings, world }: StatusSource): LogStatus['space'] {
  const file = settings.raftLogFilename;
  return world.process.diskSpace?.(isAbsolutePath(file) ? file : settings.dir) ?? null;
}

function roomStatus({ node }: StatusSource): NonNullable<LogStatus['room']> {
  const { own, verdict } = node.member?.space ?? {};
  const refuses = verdict?.growthRefusal ? 'adding' : 'none';
  const reserve = node.member?.snapshots.reserve;
  return {
    state: own && isShort(own.state) ? own.state : 'ok',
    refuses: verdict?.refusal ? 'all' : refuses,
    reserveBytes: reserve?.budget.reserve ?? 0,
    ballastBytes: reserve?.ballast.bytes ?? 0,
  };
}

export function logStatus(source: StatusSource): LogStatus {
  const { settings } = source;
  const replica = source.node.member;
  const onDisk = settings.raftLogFsync ? 'fsync' : 'no-fsync';
  return {
    lastIndex: replica?.raft.last ?? 0,
    commitIndex: replica?.raft.commit ?? 0,
    appliedIndex: replica?.applied ?? 0,
    entries: replica?.snapshots.checkpoints.entries ?? 0,
    bytes: replica?.store.log.bytes ?? 0,
    compactAtBytes: settings.raftLogMaxFileSize,
    isFull: replica?.space.verdict.mustWait ?? false,
    fullSeconds: (replica?.snapshots.bound.waiting.milliseconds ?? 0) / 1000,
    durability: settings.raftLogFilename === '' ? 'memory' : onDisk,
    disk: replica?.space.status ?? 'ok',
    space: diskSpace(source),
    room: roomStatus(source),
    clockSkewMs: replica?.clock.skew ?? 0,
    checksum: replica?.divergence.status ?? 'unchecked',
    verifiedIndex: replica?.divergence.verifiedIndex ?? 0,
    divergences: replica?.repair.count ?? 0,
    storage: storageStatus(source),
  };
}

export function snapshotStatus({ node, saving }: StatusSource): SnapshotStatus {
  const snapshots = node.member?.snapshots;
  const checkpoints = snapshots?.checkpoints;
  const stored = snapshots?.disk.stored?.meta;
  const isLost = snapshots?.disk.isLost || snapshots?.disk.damage;
  return {
    index: stored?.index ?? 0,
    term: stored?.term ?? 0,
    // The store exists before its first snapshot.
    bytes: stored === undefined ? 0 : (snapshots?.disk.store?.size() ?? stored.facts.totals.bytes),
    savedAt: checkpoints?.savedAt ?? null,
    lastSaveSeconds: saving.lastSave,
    durationSeconds: checkpoints?.history.lastSeconds ?? null,
    changesSince: checkpoints?.changes ?? 0,
    created: checkpoints?.history.created ?? 0,
    received: snapshots?.received ?? 0,
    isRunning: saving.isRunning,
    runningIndex: checkpoints?.inProgress?.index ?? null,
    failure:
      checkpoints?.history.lastFailure ?? (isLost ? 'it is damaged, and is being rewritten' : null),
  };
}

export function forkAlarms({ node }: StatusSource): Alarm[] {
  const text = node.member?.rollback.alarm ?? null;
  return text === null ? [] : [{ code: 'history-forked', text }];
}

/** Hosted witnesses count too: they are on this node's disk. */
function storageStatus({ node, services }: StatusSource): StorageStatus {
  const nodes = [node, ...(services.witnesses?.all() ?? []).map((witness) => witness.node)];
  const all = nodes.flatMap((one) => one?.member?.storage ?? []);
  return {
    state: all.find(({ state }) => state !== 'ok')?.state ?? 'ok',
    damages: all.reduce((sum, { damages }) => sum + damages, 0),
    repairs: all.reduce((sum, { repairs }) => sum + repairs, 0),
    lastDamage: all.flatMap(({ last }) => last ?? []).sort((a, b) => b.at - a.at)[0] ?? null,
    scrubPasses: node.member?.storage.scrubber.passes ?? 0,
  };
}
