import { type LogIndex, maxIndex, NO_INDEX, type NodeId } from '../../base/ids.ts';
import type { Progress } from '../../raft/progress.ts';
import type { Raft } from '../../raft/raft.ts';
import type { SnapshotSenders } from '../snapshot/transfer/senders.ts';

/** Milliseconds without an answer after which a node is not waited for. */
const SILENCE_MS = 3000;
/** The same for a node that answers but stores nothing, as during its own checkpoint and cut. */
const PATIENCE_MS = 8000;
/** A node that has just got a snapshot has more time: it loads at least so many bytes per ms. */
const LOADING_RATE = 10_000;

/** A node for which the leader keeps its log, even if writers must wait. */
export interface Laggard {
  readonly id: NodeId;
  /** It has everything up to here, or is receiving it as a snapshot. */
  readonly has: LogIndex;
  /** Rises from 0 towards 1 as that snapshot arrives; 1 if none is under way. */
  readonly received: number;
  /** It needs all entries after the leader's snapshot, so a newer one would not shorten the log. */
  readonly isBehind: boolean;
}

interface Watched {
  has: LogIndex;
  /** Bytes of a snapshot under way that have arrived. */
  bytes: number;
  advancedAt: number;
  /** Until then it may be loading a snapshot. */
  loadsUntil: number;
}

/**
 * Which nodes a leader waits for: those that advance. One that has stopped must not stop the writers, so
 * it is left behind, and gets a snapshot when it is back.
 */
export class Laggards {
  readonly #raft: Raft;
  readonly #senders: Pick<SnapshotSenders, 'progressOf'>;
  /** A new term, or a node that is added again, has a new progress. */
  readonly #watched: WeakMap<Progress, Watched> = new WeakMap();

  constructor(raft: Raft, senders: Pick<SnapshotSenders, 'progressOf'>) {
    this.#raft = raft;
    this.#senders = senders;
  }

  /** A node has installed a snapshot of `bytes`, and goes on to load it. */
  installed(id: NodeId, index: LogIndex, bytes: number): void {
    const { now } = this.#raft;
    for (const progress of this.#raft.progress()) {
      if (progress.id !== id) continue;
      const loadsUntil = now + bytes / LOADING_RATE;
      this.#watched.set(progress, { has: index, bytes: 0, advancedAt: now, loadsUntil });
    }
  }

  /** Notes who has advanced. Returns the one furthest behind that the log can still serve, if any. */
  slowest(snapshot: number, excused: readonly NodeId[]): Laggard | null {
    const raft = this.#raft;
    const { now } = raft;
    if (raft.role !== 'leader') return null;
    let slowest: Laggard | null = null;
    for (const progress of raft.progress()) {
      const { id, match, connected, lastContact } = progress;
      const transfer = this.#senders.progressOf(id);
      const watched = this.#of(progress, now);
      const has = maxIndex(maxIndex(match, watched.has), transfer?.index ?? NO_INDEX);
      const bytes = transfer?.bytes ?? 0;
      if (has > watched.has || bytes > watched.bytes || match >= raft.last)
        watched.advancedAt = now;
      watched.has = has;
      watched.bytes = bytes;
      const isThere = (connected || transfer !== null) && now - lastContact < SILENCE_MS;
      const advances = now < Math.max(watched.advancedAt, watched.loadsUntil) + PATIENCE_MS;
      if (!isThere || !advances || has + 1 < raft.firstIndex || excused.includes(id)) continue;
      if (slowest !== null && slowest.has <= has) continue;
      // Replaced records that were not yet deleted are sent too, so the true total is unknown.
      const received = transfer === null ? 1 : bytes / (bytes + transfer.total / 2 + 1);
      slowest = { id, has, received, isBehind: has <= snapshot && match < raft.commit };
    }
    return slowest;
  }

  #of(progress: Progress, now: number): Watched {
    let watched = this.#watched.get(progress);
    if (watched === undefined) {
      watched = { has: NO_INDEX, bytes: 0, advancedAt: now, loadsUntil: 0 };
      this.#watched.set(progress, watched);
    }
    return watched;
  }
}
