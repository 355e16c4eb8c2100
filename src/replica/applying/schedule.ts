import { type LogIndex, NO_NODE } from '../../base/ids.ts';
import type { Raft } from '../../raft/raft.ts';
import type { LogBound } from '../space/log-bound.ts';
import type { SlowStart } from './slow-start.ts';

/** So many entries share the cost of a turn that applies some. */
const BATCH_ENTRIES = 32;
/** No more than these wait for a better moment. */
const MAX_DEFERRED = 256;

interface ScheduleSetup {
  readonly raft: Raft;
  readonly slowStart: SlowStart;
  readonly bound: Pick<LogBound, 'bytes' | 'limit'>;
  readonly isWitness: boolean;
  /** Counts the leader's messages. Those without entries are heartbeats. */
  readonly received: { readonly appends: number; readonly appendsWithEntries: number };
}

/** Decides which committed entries a turn applies. A leader applies all, but a follower can often wait. */
export class ApplySchedule {
  readonly #setup: ScheduleSetup;
  /** This node has once applied all that a leader had committed. */
  #hasCaughtUp = false;
  /** These are as of the last turn. */
  #last = 0;
  #durable = 0;
  #heartbeats = 0;

  constructor(setup: ScheduleSetup) {
    this.#setup = setup;
  }

  /** Returns the last entry to apply now, or null. With `isWanted`, the server has asked for this turn. */
  due(applied: LogIndex, isWanted: boolean): LogIndex | null {
    const { raft, slowStart, bound, isWitness } = this.#setup;
    const follows = raft.role === 'follower' && raft.leader !== NO_NODE && !isWitness;
    if (follows && this.#defers(applied) && !isWanted) return null;
    if (slowStart.isOver) return raft.commit;
    this.#hasCaughtUp ||= follows && applied === raft.last && raft.termAt(applied) === raft.term;
    // A replay is not paced, nor a log that needs a snapshot soon.
    const mayDelay = follows && this.#hasCaughtUp && 4 * bound.bytes < bound.limit;
    return slowStart.limit(applied, raft.commit, raft.now, mayDelay);
  }

  /**
   * While entries stream in, they are applied in batches. Warm code does that during a sync, when all nodes
   * are idle. Cold code would delay the acknowledgement, so it runs after that. The answer to a heartbeat
   * promises more: a change of users counts as known with it.
   */
  #defers(applied: LogIndex): boolean {
    const { raft, received, slowStart } = this.#setup;
    const { last, durable } = raft;
    const heartbeats = received.appends - received.appendsWithEntries;
    const isStreaming =
      heartbeats === this.#heartbeats && (last > this.#last || durable > this.#durable);
    this.#last = last;
    this.#durable = durable;
    this.#heartbeats = heartbeats;
    if (!isStreaming || raft.awaitsCommits) return false;
    const isSyncing = durable < last;
    const isGoodMoment = slowStart.isOver ? isSyncing : !isSyncing;
    return raft.commit - applied < (isGoodMoment ? BATCH_ENTRIES : MAX_DEFERRED);
  }
}
