import { after, asMonotonicMs, maxIndex, minIndex } from '../base/ids.ts';
import { PIPELINE_DELAY } from './gathering.ts';
import { leaseEnd, leaseToAsk } from './lease.ts';
import type { Progress } from './progress.ts';
import { quorumValue } from './quorum.ts';
import { SPARE_DELAY } from './spares.ts';
import type { RaftState } from './state.ts';

/** Sends a heartbeat to every node; the answers confirm all read barriers requested so far. */
export function broadcastHeartbeat(raft: RaftState): void {
  raft.heartbeatDeadline = after(raft.now, raft.options.heartbeatInterval);
  raft.sparedSince = raft.now;
  raft.readBroadcast = raft.readSequence;
  announce(raft, true);
}

function announce(raft: RaftState, isForAll: boolean): void {
  if (raft.readSequence > raft.readAnnounced)
    raft.readPacer.sent(raft.now, PIPELINE_DELAY, raft.quorumRoundTrip);
  raft.readAnnounced = raft.readSequence;
  // A leader that is a majority on its own has no answers to wait for.
  countReadAcknowledgements(raft);
  for (const progress of raft.progress.values()) {
    if (progress.connected && (isForAll || !progress.isSpared)) sendHeartbeat(raft, progress);
  }
}

export function sendHeartbeat(raft: RaftState, progress: Progress): void {
  const commit = minIndex(progress.match, raft.commit);
  progress.sentCommit = maxIndex(progress.sentCommit, commit);
  if (progress.timedRead === 0 && raft.readSequence > progress.readAcknowledged) {
    progress.timedRead = raft.readSequence;
    progress.timedReadAt = raft.now;
  }
  const lease = leaseToAsk(raft);
  raft.send({
    kind: 'heartbeat',
    from: raft.self,
    to: progress.id,
    term: raft.term,
    commit,
    readSequence: raft.readSequence,
    lease,
    leaseEnd: leaseEnd(raft, lease),
  });
}

/**
 * One round of heartbeats for all reads since the last one. While a round is in flight, the next
 * one waits briefly to collect more reads. Spared nodes are asked in the first round, and again when the
 * others have not caught up for {@link SPARE_DELAY}.
 */
export function announceReads(raft: RaftState): void {
  if (raft.readSequence === raft.readConfirmed) return;
  const isAnswered = raft.readAnnounced <= raft.readConfirmed;
  if (isAnswered && raft.now < after(raft.sparedSince, SPARE_DELAY)) raft.sparedSince = raft.now;
  const spared = after(raft.sparedSince, SPARE_DELAY);
  if (raft.readSequence > raft.readAnnounced) {
    const until = asMonotonicMs(raft.readPacer.since + PIPELINE_DELAY);
    if (!isAnswered && raft.now < until) raft.wakeAt(until);
    else if (raft.now >= spared || !sparesAny(raft)) broadcastHeartbeat(raft);
    else announce(raft, false);
  }
  // Spared nodes have not been asked yet, and the others may fail to answer.
  if (raft.readAnnounced <= Math.max(raft.readConfirmed, raft.readBroadcast)) return;
  if (raft.now >= spared) broadcastHeartbeat(raft);
  else raft.wakeAt(spared);
}

function sparesAny(raft: RaftState): boolean {
  for (const { isSpared } of raft.progress.values()) if (isSpared) return true;
  return false;
}

/**
 * Read index (§6.4). A read takes the newest barrier number and remembers the commit index of that
 * moment. A barrier is confirmed when a majority has answered a heartbeat sent after it was taken:
 * then this node was still leader when the read arrived, so its commit index was the newest.
 * Numbers only grow and are never reused, not even by a later leadership (SPEC, R5).
 */
export function countReadAcknowledgements(raft: RaftState): void {
  const acknowledged: number[] = [];
  for (const { id, voting } of raft.configuration.members) {
    if (!voting) continue;
    acknowledged.push(
      id === raft.self ? raft.readSequence : (raft.progress.get(id)?.readAcknowledged ?? 0),
    );
  }
  const confirmed = quorumValue(acknowledged);
  if (confirmed > raft.readConfirmed) raft.readConfirmed = confirmed;
}
