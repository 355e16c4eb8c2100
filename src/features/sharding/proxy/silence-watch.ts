import type { Settings } from '../../../config/settings.ts';
import { IDLE_INTERVAL } from './frames.ts';

/** Election timeouts of silence after which a connection is replaced. */
const SILENT_ELECTIONS = 1.5;
/** Milliseconds after its last command from which a link may be idle. */
const UNUSED_AFTER = 1000;

/** Decides when the leader at the other end of a link has been silent for too long. It reads no clock. */
export class SilenceWatch {
  readonly #settings: Pick<Settings, 'raftElectionTimeout' | 'raftProxyResponseTimeout'>;
  #heardAt = 0;
  #sentAt: number = Number.NEGATIVE_INFINITY;
  /** Until then the link is idle, and neither side sends anything. It is null while the link is not idle. */
  #idleUntil: number | null = null;
  /** Since when a leader with unanswered reads was silent, until the next connection is ready. */
  #silentSince: number | null = null;
  /** Until then, silence does not end the connection, if it has begun before `#busyUntil`. */
  #patientUntil = 0;
  /** An election timeout after the leader was last thought to be busy with a read. */
  #busyUntil = 0;

  constructor(settings: Pick<Settings, 'raftElectionTimeout' | 'raftProxyResponseTimeout'>) {
    this.#settings = settings;
  }

  get isIdle(): boolean {
    return this.#idleUntil !== null;
  }

  heard(now: number): void {
    this.#heardAt = now;
  }

  /** A command is sent. */
  sent(now: number): void {
    this.#sentAt = now;
    this.#endIdle(now);
  }

  isUnused(now: number): boolean {
    return now - this.#sentAt >= UNUSED_AFTER;
  }

  /** The leader has confirmed that the link is idle. */
  beginIdle(now: number): void {
    this.#idleUntil = now + IDLE_INTERVAL;
  }

  /** Returns whether nothing is to be sent or expected now. Otherwise the leader's time to answer begins. */
  staysIdle(now: number, mayIdle: boolean): boolean {
    if (mayIdle && this.#idleUntil !== null && now < this.#idleUntil) return true;
    this.#endIdle(now);
    return false;
  }

  #endIdle(now: number): void {
    if (this.#idleUntil !== null) this.#heardAt = now;
    this.#idleUntil = null;
  }

  isSilent(now: number): boolean {
    const { raftElectionTimeout } = this.#settings;
    if (now - this.#heardAt <= SILENT_ELECTIONS * raftElectionTimeout) return false;
    const isPatient = now < this.#patientUntil && this.#heardAt < this.#busyUntil;
    if (isPatient) this.#busyUntil = now + raftElectionTimeout;
    return !isPatient;
  }

  /** The silent leader has a read of this link. */
  suspectBusy(): void {
    this.#silentSince = this.#heardAt;
  }

  /**
   * A leader that answers again in the same term may only have been busy with a read of this link. That is
   * sent again now, and would be cut off again and again, so it gets twice as long as the silence lasted.
   */
  opened(now: number, isSameTerm: boolean): void {
    const { raftProxyResponseTimeout, raftElectionTimeout } = this.#settings;
    const silence = this.#silentSince === null || !isSameTerm ? 0 : now - this.#silentSince;
    this.#patientUntil =
      now + Math.min(2 * silence, raftProxyResponseTimeout + raftElectionTimeout);
    this.#busyUntil = now + raftElectionTimeout;
    this.#silentSince = null;
  }

  closed(): void {
    this.#patientUntil = 0;
    this.#idleUntil = null;
  }
}
