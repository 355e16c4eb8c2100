import { NO_NODE, type NodeId } from '../base/ids.ts';
import { messageOf } from '../base/message-of.ts';
import { ErrorReply } from '../resp/reply.ts';
import type { LogStore } from './log-store.ts';
import { Shortage, type ShortageSetup } from './space/shortage.ts';

export const LOG_FULL: ErrorReply = new ErrorReply(
  'MISCONF The Raft log cannot be written: No space left on device. ' +
    'Writes are refused until there is space again.',
);
export const LOG_HANGS: ErrorReply = new ErrorReply(
  'MISCONF The Raft log cannot be written: the disk does not answer. ' +
    'Writes are refused until it does.',
);
export const SNAPSHOTS_FAIL: ErrorReply = new ErrorReply(
  'MISCONF The Raft log is full, and snapshots fail. Writes are refused until one succeeds ' +
    '(stop-writes-on-bgsave-error). See the server log.',
);
export const DISK_LOW: ErrorReply = new ErrorReply(
  'MISCONF Disk space is down to raft.disk-reserve. Commands that add data are refused until keys ' +
    'are deleted or space is freed.',
);
export const NO_SPACE_FOR_ENTRY: ErrorReply = new ErrorReply(
  'MISCONF The command is too large for the free disk space. Split it, or free some space.',
);

/** Milliseconds between attempts to write what waits for space. */
export const SPACE_RETRY_INTERVAL = 100;
/** Writes to a nearly full disk fail and succeed in turn. The lack of space is over after so many good ms. */
const SPACE_CONFIRM_INTERVAL = 300;
/** A leader whose disk is stuck tries to hand over once in this many election timeouts. */
const HANDOVER_ELECTIONS = 5;
/** A disk that has not answered for this many election timeouts hangs. */
const HANGING_ELECTIONS = 3;

/**
 * What a node does while the disk of its log accepts nothing, because it is full or does not
 * answer. Pending entries wait. A leader hands over to a node that has all entries, if there is
 * one; otherwise it accepts no new entries, and still serves reads. Nothing is lost, and nothing is
 * acknowledged that is not stored. {@link Shortage} acts earlier, so that a disk rarely gets full.
 */
export class LogSpace {
  readonly #setup: LogSpaceSetup;
  readonly shortage: Shortage;
  /** When the lack of space was noticed; null: there is space. */
  #fullSince: number | null = null;
  /** When the hanging disk was noticed; null: it answers. */
  #hangsSince: number | null = null;
  #retryAt = 0;
  #nextHandover = Number.NEGATIVE_INFINITY;

  constructor(setup: LogSpaceSetup) {
    this.#setup = setup;
    this.shortage = new Shortage(setup);
  }

  /** As INFO shows it. */
  get status(): 'ok' | 'full' | 'hangs' {
    if (this.isFull) return 'full';
    return this.#hangsSince === null ? 'ok' : 'hangs';
  }

  get isFull(): boolean {
    return this.#setup.store.log.full !== null;
  }

  /** Nothing becomes durable here at the moment. */
  get isStuck(): boolean {
    return this.status !== 'ok';
  }

  /**
   * Why new entries are refused here; null: they are not. During a leader transfer they are not
   * refused: they wait, as in every transfer, and are redirected.
   */
  get refusal(): ErrorReply | null {
    const { raft } = this.#setup;
    if (raft.role !== 'leader' || raft.transferTarget !== NO_NODE) return null;
    if (this.isFull) return LOG_FULL;
    if (this.hasGivenUp) return LOG_HANGS;
    return this.shortage.verdict === 'failing' ? SNAPSHOTS_FAIL : null;
  }

  /** The same for commands that add data. */
  get growthRefusal(): ErrorReply | null {
    if (this.shortage.verdict !== 'low') return null;
    return this.#setup.raft.acceptsProposals ? DISK_LOW : null;
  }

  /** The disk has hung for so long that clients should no longer wait for it. */
  get hasGivenUp(): boolean {
    const { raft, settings } = this.#setup;
    const since = this.#hangsSince;
    return since !== null && raft.now - since > settings.raftElectionHold && this.#hangs;
  }

  get #hangs(): boolean {
    const { store, settings } = this.#setup;
    return store.log.syncingFor / 1000 > HANGING_ELECTIONS * settings.raftElectionTimeout;
  }

  /** When {@link look} must be called next, at the latest. */
  get deadline(): number {
    return this.isFull ? this.#retryAt : Number.POSITIVE_INFINITY;
  }

  /** Called every turn: notices when the disk becomes full or hangs, and when it recovers. */
  look(now: number): void {
    this.#lookForAnswer(now);
    this.#setup.snapshots.reserve.look(now);
    this.shortage.look(now, this.status);
    const { successor, state } = this.shortage;
    if (successor !== NO_NODE && !this.isStuck)
      this.#handOver(now, successor, state === 'low' ? 'disk space is low' : 'snapshots fail');
    const { log } = this.#setup.store;
    if (log.full !== null && this.#fullSince === null) this.#begin(now);
    if (this.#fullSince === null) return;
    if (log.full !== null && now >= this.#retryAt) {
      this.#retryAt = now + SPACE_RETRY_INTERVAL;
      log.retry();
    }
    if (log.full !== null) this.#handOverFull(now, now - this.#fullSince);
    else if (now > this.#retryAt + SPACE_CONFIRM_INTERVAL) this.#end();
  }

  #lookForAnswer(now: number): void {
    const { store, events, warning, raft } = this.#setup;
    const { path } = store.log;
    const hangs = this.#hangs;
    if (hangs && this.#hangsSince === null) {
      this.#hangsSince = now;
      warning(
        `The disk of the Raft log ${path} does not answer: this node cannot store entries. Check the volume`,
      );
    } else if (!hangs && this.#hangsSince !== null) {
      this.#hangsSince = null;
      events.notice(`The disk of the Raft log ${path} answers again`);
    }
    if (hangs) this.#handOver(now, raft.bestSuccessor, 'the disk of the Raft log does not answer');
  }

  #begin(now: number): void {
    const { store, warning } = this.#setup;
    const { path, full, waitingBytes } = store.log;
    this.#fullSince = now;
    this.#retryAt = now + SPACE_RETRY_INTERVAL;
    const { cause } = full ?? {};
    const reason = messageOf(cause);
    warning(
      `The Raft log ${path} cannot be written, ${waitingBytes} bytes pending: ${reason}. Free ` +
        'disk space to resume',
    );
  }

  #end(): void {
    const { store, events } = this.#setup;
    this.#fullSince = null;
    events.notice(`The Raft log ${store.log.path} is writable again`);
  }

  /**
   * The successor must have all entries, and they must be committed: otherwise it could not take
   * over, and writes would be held in vain. A node whose own disk is full lacks the latest entries.
   */
  #handOverFull(now: number, fullFor: number): void {
    const { raft, settings } = this.#setup;
    if (fullFor <= settings.raftElectionTimeout || raft.commit < raft.last) return;
    const target = raft.bestSuccessor;
    for (const { id, match } of raft.progress()) if (id === target && match < raft.last) return;
    this.#handOver(now, target, 'the disk of the Raft log is full');
  }

  #handOver(now: number, target: NodeId, why: string): void {
    const { raft, settings, events } = this.#setup;
    if (raft.role !== 'leader' || raft.transferTarget !== NO_NODE) return;
    if (now < this.#nextHandover || target === NO_NODE) return;
    this.#nextHandover = now + HANDOVER_ELECTIONS * settings.raftElectionTimeout;
    events.notice(`Transferring leadership to node ${target}: ${why}`);
    raft.transfer(target);
  }
}

interface LogSpaceSetup extends ShortageSetup {
  readonly store: LogStore;
  readonly warning: (text: string) => void;
}

/**
 * What a refusal of the log means for an entry that ends a lock or a move, or updates the slot map. Reads
 * and other groups depend on these, and they are few, so they pass while only the snapshots fail.
 */
export function forBookkeeping(refusal: ErrorReply | null): ErrorReply | null {
  return refusal === SNAPSHOTS_FAIL ? null : refusal;
}
