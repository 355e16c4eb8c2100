import { assert } from '../base/assert.ts';
import {
  advance,
  type LogIndex,
  minIndex,
  NO_INDEX,
  NO_NODE,
  nextIndex,
  previousIndex,
} from '../base/ids.ts';
import { findMember, isVoter, removedBy } from './configuration.ts';
import { broadcastHeartbeat, countReadAcknowledgements } from './heartbeat.ts';
import { onCatchUp } from './membership.ts';
import type { AppendResponse, HeartbeatResponse } from './message.ts';
import type { Progress } from './progress.ts';
import { quorumValue } from './quorum.ts';
import { becomeFollower } from './roles.ts';
import { replicateTo } from './sending.ts';
import type { RaftState } from './state.ts';
import { bestSuccessor, handOverIfWitness, maybeSendTimeoutNow } from './transfer.ts';

const PROBE_BYTES_PER_INTERVAL: number = 64 * 1024;

/** Returns the progress of an answer's sender, or null to ignore the answer. A newer term ends leadership. */
function contact(raft: RaftState, message: AppendResponse | HeartbeatResponse): Progress | null {
  if (message.term > raft.term) {
    becomeFollower(raft, message.term, NO_NODE, `node ${message.from} has a higher term`);
    return null;
  }
  if (raft.role !== 'leader' || message.term < raft.term) return null;
  const progress = raft.progress.get(message.from);
  if (progress === undefined) return null;
  progress.lastContact = raft.now;
  return progress;
}

export function onAppendResponse(raft: RaftState, message: AppendResponse): void {
  const progress = contact(raft, message);
  if (progress === null) return;
  if (!message.success) {
    onRefusal(raft, progress, message);
    return;
  }
  assert(message.match <= raft.log.last, 'a follower has no more of our log than we have');
  progress.acknowledged(message.match, raft.now);
  if (progress.state === 'snapshot' && progress.match >= raft.log.base) {
    progress.becomeProbe(nextIndex(progress.match));
  }
  advanceCommit(raft);
  if (raft.role !== 'leader') return;
  onCatchUp(raft, progress);
  replicateTo(raft, progress);
  maybeSendTimeoutNow(raft);
  handOverIfWitness(raft);
}

function onRefusal(raft: RaftState, progress: Progress, message: AppendResponse): void {
  if (progress.state === 'snapshot') return;
  const stale =
    progress.state === 'replicate'
      ? message.refused <= progress.match
      : message.refused !== progress.previous;
  if (stale) return;
  const agreement = raft.log.agreement(
    minIndex(message.hintIndex, previousIndex(message.refused)),
    message.hintTerm,
  );
  // The node refuses what follows an entry that it had acknowledged.
  if (agreement < progress.match) lacksEntries(raft, progress, message);
  progress.becomeProbe(nextIndex(agreement));
  replicateTo(raft, progress);
}

/** A node has lost entries that it had acknowledged (SPEC, R3). */
function lacksEntries(
  raft: RaftState,
  progress: Progress,
  { mayForget }: AppendResponse | HeartbeatResponse,
): void {
  if (!mayForget) raft.forgotten.push({ id: progress.id, match: progress.match });
  else if (progress.state !== 'snapshot') {
    progress.forget();
    progress.becomeProbe(raft.log.last);
  }
}

export function onHeartbeatResponse(raft: RaftState, message: HeartbeatResponse): void {
  const progress = contact(raft, message);
  if (progress === null) return;
  if (message.readSequence > progress.readAcknowledged) {
    progress.readAcknowledged = message.readSequence;
    if (progress.timedRead !== 0 && message.readSequence >= progress.timedRead) {
      progress.answeredAfter(raft.now - progress.timedReadAt);
      progress.timedRead = 0;
    }
    countReadAcknowledgements(raft);
  }
  if (message.leaseEnd > progress.leaseEnd) progress.leaseEnd = message.leaseEnd;
  if (raft.now - progress.probedAt >= probeTimeout(raft, progress)) probeAgain(raft, progress);
  // Without writes, no append is answered or refused: only heartbeats reveal a loss.
  if (message.lastIndex < progress.match) lacksEntries(raft, progress, message);
  onCatchUp(raft, progress);
  replicateTo(raft, progress);
  handOverIfWitness(raft);
}

/** A node answers heartbeats while a large probe is still arriving. Copies of it would fill a thin link. */
function probeTimeout(raft: RaftState, { probing, probeBytes, isProbeInDoubt }: Progress): number {
  const intervals = probing && !isProbeInDoubt ? probeBytes / PROBE_BYTES_PER_INTERVAL : 1;
  return Math.max(1, intervals) * raft.options.heartbeatInterval;
}

function probeAgain(raft: RaftState, progress: Progress): void {
  // The answer to a probe is lost if the other side's connection breaks, which this side does not see.
  progress.probing = false;
  const { last } = raft.log;
  // A snapshot should have brought the node to the end of the log, but it has not confirmed that.
  // The last entry is sent to find out or, if the log no longer has it, another snapshot is
  // offered.
  if (progress.state === 'probe' && progress.next > last) progress.becomeProbe(last);
}

/**
 * Commits what a majority of the voters, including this node, has on disk. Only an entry of the
 * current term counts; earlier ones are committed with it (§5.4.2).
 */
export function advanceCommit(raft: RaftState): void {
  const positions: number[] = [];
  for (const { id, voting } of raft.configuration.members) {
    if (!voting) continue;
    positions.push(id === raft.self ? raft.durable : (raft.progress.get(id)?.match ?? 0));
  }
  // The last node removed itself: there are no others to ask.
  if (positions.length === 0) positions.push(raft.durable);
  const quorum = advance(NO_INDEX, quorumValue(positions));
  if (quorum <= raft.commit || raft.log.term(quorum) !== raft.term) return;
  const before = raft.commit;
  raft.commit = quorum;
  raft.committedAt = raft.now;
  assert(raft.commit <= raft.log.last, 'what is committed is in the log');
  raft.gathering.committed(raft.now, before, quorum, raft.log.last);
  onConfigurationCommitted(raft, before);
  maybeSendTimeoutNow(raft);
  handOverIfWitness(raft);
}

/** After a committed removal, tells the removed node; a leader that removed itself steps down. */
function onConfigurationCommitted(raft: RaftState, before: LogIndex): void {
  const { configurations } = raft;
  if (configurations.newestIndex <= before) return;
  for (const { configuration } of configurations.between(before, raft.commit)) {
    const id = removedBy(configuration.change);
    // It may have been added again since.
    if (id === NO_NODE || findMember(raft.configuration, id) !== undefined) continue;
    raft.removed.push(id);
    raft.progress.delete(id);
  }
  if (configurations.newestIndex > raft.commit || isVoter(raft.configuration, raft.self)) return;
  const successor = bestSuccessor(raft);
  if (successor !== NO_NODE) {
    broadcastHeartbeat(raft);
    raft.nameSuccessor(successor);
  }
  becomeFollower(raft, raft.term, NO_NODE, 'removed from the cluster');
}
