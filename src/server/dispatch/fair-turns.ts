import { type LogIndex, NO_INDEX, nextIndex } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Shared } from '../node/shared.ts';
import { BacklogTarget } from '../session/flow/backlog-target.ts';
import { MIN_WINDOW, type Scheduler } from '../session/flow/share.ts';
import type { PendingReply, Session } from '../session/session.ts';

/** Storing and sending an entry counts a microsecond for so many bytes. */
const ENTRY_BYTES_PER_MICROSECOND = 512;
/** Clients with long pipelines are counted anew after this many microseconds. */
const PERIOD = 100_000;
/** A turn is divided into at most so many slices, since shorter ones would mostly cost system calls. */
const MAX_SLICES = 8;
/** The reads before a write may take as long as so many turns. Then one more round trip matters little. */
const READ_TURNS = 5;

type Parts = Pick<Shared, 'world' | 'node' | 'events' | 'statistics'>;

/** Divides each turn, and the backlog of entries, among the clients that send long pipelines. */
export class FairTurns implements Scheduler<Session> {
  readonly #host: Parts;
  slice: number = LIMITS.turnMicroseconds;
  #now = 0;
  #period = 0;
  /** The clients with long pipelines in this period, and in the one before. */
  #senders = 0;
  #earlierSenders = 0;
  #postponed: Session[] = [];
  /** The entry whose commit is being timed, and since when. */
  #timed: LogIndex = NO_INDEX;
  #timedFrom = 0;
  /** The time since then in which the leader had nothing to admit or apply. */
  #idle = 0;
  /** Whether all was applied at the last check, when that was, and the applier's total time until then. */
  #isCaughtUp = false;
  #checkedAt = 0;
  #applyTime = 0;
  readonly #backlog: BacklogTarget = new BacklogTarget();

  constructor(host: Parts) {
    this.#host = host;
    host.events.turnEnded.add((replica) => {
      if (this.#timed !== NO_INDEX) this.#trackCommit(replica);
    });
    host.events.leadershipChanged.add(() => {
      this.#timed = NO_INDEX;
    });
  }

  now(): number {
    this.#now = this.#host.world.clock.microseconds();
    return this.#now;
  }

  windowOf(session: Session, cost: number): number {
    const senders = this.#count(session);
    const { replica } = this.#host.node;
    // A node's own commands may release what its earlier ones wait for, and have bounds of their own.
    if (replica?.isLeader !== true || session.lastWrite <= replica.applied || session.isNode)
      return Number.POSITIVE_INFINITY;
    const { count, bytes } = replica.proposals;
    const entryCost =
      replica.applyCost.entryMicroseconds +
      bytes / Math.max(1, count) / ENTRY_BYTES_PER_MICROSECOND;
    const all = this.#backlog.microseconds / Math.max(entryCost, cost);
    // A client may also use the part of the backlog that the others leave free.
    const window = Math.floor(Math.max(MIN_WINDOW, all / senders, all - count + session.pending));
    this.#noteProgress(replica);
    if (window > session.pending) this.#timeNextEntry(replica);
    return Math.min(window, LIMITS.unappliedCommands);
  }

  /** Whether a write must wait for its client's reads, which its entry would otherwise run all at once. */
  holdsWrite({ pending, isNode, replies, transport }: Session): boolean {
    if (pending < 2 || isNode || transport.kind === 'own') return false;
    return replies.lastReadsExceed(READ_TURNS * LIMITS.turnMicroseconds, this.#costOf);
  }

  readonly #costOf = ({ command }: PendingReply): number =>
    this.#host.statistics.observer.expectedMicroseconds(command);

  /** Returns how many clients send long pipelines, including this one. */
  #count({ share }: Session): number {
    const period = Math.floor(this.#now / PERIOD);
    if (period !== this.#period) {
      this.#earlierSenders = period === this.#period + 1 ? this.#senders : 0;
      this.#senders = 0;
      this.#period = period;
    }
    if (share.countedIn !== period) this.#senders++;
    share.countedIn = period;
    const senders = Math.max(this.#senders, this.#earlierSenders);
    this.slice = Math.ceil(LIMITS.turnMicroseconds / Math.min(senders, MAX_SLICES));
    return senders;
  }

  #timeNextEntry({ raft }: Replica): void {
    if (this.#timed !== NO_INDEX) return;
    this.#timed = nextIndex(raft.last);
    this.#timedFrom = this.#now;
    this.#idle = 0;
  }

  #noteProgress({ applied, raft, applyCost }: Replica): void {
    this.#isCaughtUp = applied >= raft.commit;
    this.#checkedAt = this.#now;
    this.#applyTime = applyCost.totalMicroseconds;
  }

  #trackCommit(replica: Replica): void {
    const { raft, applyCost } = replica;
    const now = this.now();
    if (this.#isCaughtUp && this.#postponed.length === 0)
      this.#idle += now - this.#checkedAt - (applyCost.totalMicroseconds - this.#applyTime);
    this.#noteProgress(replica);
    const isCommitted = raft.commit >= this.#timed;
    if (isCommitted) this.#backlog.committed(now - this.#timedFrom, this.#idle);
    // The command that was admitted may have been no write.
    if (isCommitted || raft.last < this.#timed) this.#timed = NO_INDEX;
  }

  postpone(session: Session): void {
    if (this.#postponed.push(session) === 1) this.#host.world.timers.turnEnd(this.#resume);
  }

  readonly #resume = (): void => {
    const sessions = this.#postponed;
    this.#postponed = [];
    for (const session of sessions) {
      session.share.renew();
      if (session.gone) continue;
      session.host.dirty(session);
      session.replies.drain();
      session.transport.proceed?.();
    }
  };
}
