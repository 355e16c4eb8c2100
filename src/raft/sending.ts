import { assert } from '../base/assert.ts';
import {
  after,
  asMonotonicMs,
  type MonotonicMs,
  minIndex,
  NO_NODE,
  nextIndex,
} from '../base/ids.ts';
import { PIPELINE_DELAY } from './gathering.ts';
import { sendHeartbeat } from './heartbeat.ts';
import type { Progress } from './progress.ts';
import { BULK_ENTRIES, BULK_SPARE_DELAY, SPARE_DELAY } from './spares.ts';
import type { RaftState } from './state.ts';

/** Lets the entries that have gathered leave, unless they should wait for more. */
export function release(raft: RaftState): void {
  const { gathering, log } = raft;
  if (raft.released === log.last) return;
  gathering.arrived(raft.now, log.last);
  const until = gathering.waitsUntil(raft.commit, log.last);
  if (raft.now < until && mayGather(raft)) {
    raft.wakeAt(asMonotonicMs(until));
    return;
  }
  gathering.left(raft.now, log.last, raft.quorumRoundTrip);
  raft.flush();
}

function mayGather(raft: RaftState): boolean {
  const { released } = raft;
  if (raft.transferTarget !== NO_NODE || raft.configurations.newestIndex > released) return false;
  const { last, bytes } = raft.sizes.reach(nextIndex(released), PIPELINE_BYTES);
  return last >= raft.log.last && bytes < PIPELINE_BYTES;
}

export function replicateToAll(raft: RaftState): void {
  for (const progress of raft.progress.values()) replicateTo(raft, progress);
}

/** Sends what the window allows and the log still has. */
export function replicateTo(raft: RaftState, progress: Progress): void {
  const { maxAppendBytes } = raft.options;
  if (progress.state === 'snapshot') return;
  if (progress.next < raft.log.first) {
    needsSnapshot(raft, progress);
    return;
  }
  const { released } = raft;
  while (progress.connected && progress.next <= released) {
    if (!maySend(raft, progress)) return;
    const previous = progress.previous;
    const previousTerm = raft.log.term(previous);
    assert(previousTerm !== undefined, 'the entry before the ones to send is in the log');
    const reach = raft.sizes.reach(progress.next, maxAppendBytes);
    const last = minIndex(reach.last, released);
    if (last === released && waitsForMore(raft, progress, reach.bytes)) return;
    // A node that has just started must not wait for a large append to learn who leads.
    if (progress.state === 'probe' && reach.bytes >= PIPELINE_BYTES) sendHeartbeat(raft, progress);
    raft.send({
      kind: 'append',
      from: raft.self,
      to: progress.id,
      term: raft.term,
      previousIndex: previous,
      previousTerm,
      commit: raft.commit,
      first: progress.next,
      last,
      entries: null,
    });
    progress.sentCommit = minIndex(raft.commit, last);
    progress.sent(last, reach.bytes, raft.now);
  }
}

function maySend({ options, now }: RaftState, progress: Progress): boolean {
  if (progress.state === 'probe') return !progress.probing;
  if (progress.window.isFull(options)) return false;
  // A follower applies entries before it has synced them, so its clients need not wait for its disk.
  return !progress.window.isOverdue(now) || progress.awaitsCommits(now);
}

/** Appends of this many bytes or more never wait. */
const PIPELINE_BYTES: number = 256 * 1024;

/**
 * Whether a small append should wait for the answer to the previous one, to be sent together with
 * later entries: many small appends cost each node more than they gain. If an answer takes longer
 * than {@link PIPELINE_DELAY}, appends stream without it. A spared node's appends wait in any case.
 */
function waitsForMore(raft: RaftState, progress: Progress, bytes: number): boolean {
  if (bytes >= PIPELINE_BYTES) return false;
  if (!progress.isSpared && (progress.inflightCount === 0 || raft.gathering.isDistant))
    return false;
  if (progress.awaitsCommits(raft.now)) return false;
  if (progress.isSpared && progress.next <= progress.expedited) return false;
  const isBulk = raft.released - progress.previous >= BULK_ENTRIES;
  // While the others commit without it, nobody misses its answer.
  const unneeded = Math.max(0, raft.committedAt - progress.sentAt);
  const spareDelay = isBulk ? BULK_SPARE_DELAY : Math.min(BULK_SPARE_DELAY, unneeded + SPARE_DELAY);
  const until = after(progress.sentAt, progress.isSpared ? spareDelay : PIPELINE_DELAY);
  if (raft.now >= until) return false;
  raft.wakeAt(until);
  return true;
}

/** Returns since when a commit has been waiting to be announced to some node, or null if none is. */
export function trackUntoldCommits(raft: RaftState): MonotonicMs | null {
  let oldest: MonotonicMs | null = null;
  for (const progress of raft.progress.values()) {
    if (progress.connected && minIndex(progress.match, raft.commit) > progress.sentCommit) {
      progress.untoldSince ??= raft.now;
      if (oldest === null || progress.untoldSince < oldest) oldest = progress.untoldSince;
    } else progress.untoldSince = null;
  }
  return oldest;
}

/** Leader: the log no longer has the entries that a node needs next. */
function needsSnapshot(raft: RaftState, progress: Progress): void {
  if (!progress.connected) return;
  progress.becomeSnapshot();
  raft.snapshots.push(progress.id);
}
