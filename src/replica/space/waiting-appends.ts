import type { Append } from '../../raft/message.ts';
import type { Raft } from '../../raft/raft.ts';
import type { ReceivedBody } from '../received.ts';
import type { LogBound } from './log-bound.ts';

/** More than a leader has in flight, unless `raft.append-req-max-count` says so. */
const MAX_WAITING_APPENDS = 1024;

/**
 * Appends for which a follower's log has no room yet. To the core they are messages that the network has
 * delayed. Heartbeats and votes pass them, and the leader's window stops it from sending more.
 */
export class WaitingAppends {
  readonly #raft: Raft;
  readonly #bound: Pick<LogBound, 'holdsAppend'>;
  #queue: Append[] = [];
  /** Bytes that the core has accepted, and not yet passed on to the log. */
  #coming = 0;

  constructor(raft: Raft, bound: Pick<LogBound, 'holdsAppend'>) {
    this.#raft = raft;
    this.#bound = bound;
  }

  get count(): number {
    return this.#queue.length;
  }

  /** Gives an append to the core, now or later. False: too many wait, and its link must be closed. */
  take(append: Append): boolean {
    const newest = this.#queue.at(-1);
    if (newest !== undefined && append.term > newest.term) this.#queue = [];
    const isStale = append.term < Math.max(this.#raft.term, newest?.term ?? 0);
    if (isStale && append.term >= this.#raft.term) return true;
    if (isStale || (this.#queue.length === 0 && !this.#mustWait(append))) {
      this.#step(append);
      return true;
    }
    // A probe is sent again with every heartbeat.
    if (newest?.first === append.first && newest.last <= append.last) this.#queue.pop();
    this.#queue.push(append);
    if (this.#queue.length <= MAX_WAITING_APPENDS) return true;
    this.#queue = [];
    return false;
  }

  /** Gives the core those for which there is room now, or whose term is over. */
  release(): void {
    for (let append = this.#queue[0]; append !== undefined; append = this.#queue[0]) {
      if (append.term >= this.#raft.term && this.#mustWait(append)) return;
      this.#queue.shift();
      this.#step(append);
    }
  }

  #mustWait({ commit }: Append): boolean {
    if (!this.#raft.hasSteps) this.#coming = 0;
    return this.#bound.holdsAppend(commit, this.#coming);
  }

  #step(append: Append): void {
    this.#coming += (append.entries?.body as ReceivedBody | undefined)?.buffer.length ?? 0;
    this.#raft.step(append);
  }
}
