import type { NodeId } from '../../../base/ids.ts';
import type { HostPort } from '../../../commands/local.ts';
import { parsePeers } from '../../../config/formats.ts';
import type { Settings } from '../../../config/settings.ts';
import { isVoter } from '../../../raft/configuration.ts';
import { allowedLevel } from '../../../replica/feature-levels.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { MembersHost } from '../members.ts';
import { FOUNDING_ENTRIES } from './founding.ts';
import type { EmptyReport, MemberReport } from './probe.ts';
import { redisDataMark } from './redis-data.ts';

export function peersOf({ raftPeers }: Settings): readonly HostPort[] {
  return parsePeers(raftPeers) ?? [];
}

export function emptyReport(server: MembersHost, id: NodeId, objection: string): EmptyReport {
  const { host, port } = server.address();
  // Nodes of all releases compare this text, so IPv6 hosts get no brackets.
  const names = peersOf(server.settings).map(({ host, port }) => `${host}:${port}`);
  const peers = names.sort().join(',');
  const level = allowedLevel(server.settings);
  const report: EmptyReport = { state: 'empty', id, host, port, peers, level, objection };
  // The objection keeps an older release from making it a founder, and so a voter.
  if (server.settings.raftReader)
    return { ...report, isReader: true, objection: 'it is a reader, which only joins a cluster' };
  return server.settings.raftWitness
    ? { ...report, isWitness: true }
    : { ...report, redisData: redisDataMark(server) };
}

export function memberReport({ access }: MembersHost, replica: Replica, to: NodeId): MemberReport {
  const { raft, self: id, clusterId, store, levels } = replica;
  const { configuration, configurationIndex: index } = raft;
  // A hosted witness is not in `raft.peers`.
  const members = configuration.members
    .filter(({ isHosted }) => isHosted !== true)
    .map((member) => replica.member(member.id) ?? member);
  const report: MemberReport = { state: 'member', id, clusterId, members, index };
  // A node that joins later is a learner until it has a log. A witness does not know the cluster's
  // users, so it cannot tell who may have the secret.
  if (!isVoter(configuration, to) || replica.isWitness || raft.floor !== null) return report;
  const pieces = raft.firstIndex === 1 ? store.pieces(1, FOUNDING_ENTRIES) : [];
  const records = Buffer.concat(pieces ?? []).toString('base64');
  const isOpen = raft.last === FOUNDING_ENTRIES || (access.knowsUsers && access.isForAll);
  // A restarted node does not know yet how much of its log is committed.
  const commit = access.knowsUsers || isOpen ? raft.commit : raft.last;
  const { secret } = replica.keys();
  return { ...report, invitation: { secret, level: levels.required, records, commit, isOpen } };
}
