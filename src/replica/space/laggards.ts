import type { NodeId } from '../../base/ids.ts';
import { hasJoined, isVoter } from '../../raft/configuration.ts';
import type { Progress } from '../../raft/progress.ts';
import type { Raft } from '../../raft/raft.ts';
import type { LogStore } from '../log-store.ts';
import type { Checkpoints } from '../snapshot/checkpoint/checkpoints.ts';
import type { SnapshotSenders } from '../snapshot/transfer/senders.ts';
import { type BoundSettings, LITTLE, logLimit, WORTH_A_SNAPSHOT } from './log-bound.ts';

/** A member is slow if it lacks an entry that was committed so many ms ago. */
const SLOW_MS = 5000;
/** A member that is silent for so many ms is down, and not slow. */
const SILENCE_MS = 3000;
/** Milliseconds for which the log is retained for a member that has got a snapshot and then fell silent. */
const RETURN_MS = 60_000;
/** Milliseconds over which the rate of writes is measured. */
const SAMPLE_MS = 1000;
/** With each sample, the rate falls to this share at the least. */
const RATE_DECAY = 2 / 3;
/** Bytes per ms below which the cluster counts as idle. */
const IDLE_RATE = 1;
/** The longest pause before another snapshot is sent, as a multiple of the attempt that has failed. */
const MAX_PAUSE_FACTOR = 3;
/** Milliseconds by which that pause may grow while it waits for a compaction. */
const MAX_PAUSE_EXTENSION = 60_000;
/** Writes are calm if they would take so many ms to produce a member's backlog. */
const CALM_MS = 60_000;
/** Writers saturate the leader's storage if they wait for it for this share of the time. */
const SATURATED_SHARE = 1 / 20;
/** They keep this share of their rate while a node joins, for at most so many times its failed attempt. */
const THROTTLED_SHARE = 1 / 3;
const MAX_THROTTLE_FACTOR = 8;

interface LaggardsSetup {
  readonly raft: Raft;
  readonly store: Pick<LogStore, 'bytes' | 'log'>;
  readonly keyspace: { readonly bytes: number };
  readonly settings: BoundSettings;
  readonly senders: Pick<SnapshotSenders, 'progressOf' | 'pause' | 'resume'>;
  readonly checkpoints: Pick<Checkpoints, 'isBusy' | 'isFailing' | 'compactAll' | 'whenTidy'>;
  /** For how many ms writers have waited for room in the log. */
  readonly waiting: { readonly milliseconds: number };
  readonly log: (text: string) => void;
  readonly warn: (text: string) => void;
}

/** A moment, and how many bytes had been appended by then. */
interface Moment {
  readonly at: number;
  readonly appended: number;
}

interface Attempt extends Moment {
  readonly waited: number;
  hasSnapshot: boolean;
}

/** From that moment on, at most `rate` bytes per ms are appended. */
interface Throttle extends Moment {
  readonly rate: number;
  until: number;
}

class Lag {
  /** The member is on its way to this commit index, which was reached at `since`. */
  target = 0;
  since: number;
  isSlow = false;
  /** The start of its attempt to catch up by a snapshot and the log after it. */
  attempt: Attempt | null = null;
  /** How many attempts in a row the writes have outrun. */
  failures = 0;
  /** The next begins with the first compaction from `until` on, or when writes are down to `rate`. */
  pause: { readonly until: number; readonly rate: number } | null = null;
  /** A new snapshot would bring it up to date sooner than the log. */
  skipsLog = false;
  /** Writers are throttled at most once for a node that joins. */
  throttle: Throttle | null = null;

  constructor(now: number) {
    this.since = now;
  }
}

/** Finds a leader's slow members, and lets them catch up. SPEC.md has the rules. */
export class Laggards {
  readonly #setup: LaggardsSetup;
  /** A new term, or a member that is added again, has a new progress. */
  readonly #lags: WeakMap<Progress, Lag> = new WeakMap();
  #firstIndex = 0;
  #logBytes = 0;
  #appended = 0;
  #rate = 0;
  #sample: Moment = { at: 0, appended: 0 };
  /** A learner is behind by nature, so it is listed only once writes have outrun it. */
  slow: readonly NodeId[] = [];
  /** The size that a throttle allows the log until the next poll. */
  #maxLogBytes: number = Number.POSITIVE_INFINITY;

  constructor(setup: LaggardsSetup) {
    this.#setup = setup;
  }

  /** Whether writers are ahead of the rate that lets a node join. */
  get holdsWrites(): boolean {
    return this.#maxLogBytes < Infinity && this.#setup.store.bytes > this.#maxLogBytes;
  }

  /** For each member that is not `skipped` and catches up by the log, the entry after which it needs it. */
  positions(skipped: readonly NodeId[]): number[] {
    const { raft } = this.#setup;
    return [...raft.progress()].flatMap((progress) => {
      const { id, state, connected, lastContact } = progress;
      const lag = this.#lags.get(progress);
      const isThere = connected || (Boolean(lag?.attempt) && raft.now < lastContact + RETURN_MS);
      const needsLog = state === 'snapshot' || (isThere && !skipped.includes(id));
      return needsLog && lag?.skipsLog !== true ? (this.#positionOf(progress) ?? []) : [];
    });
  }

  /** `isAble` says whether a member has a working disk with room. One that has not is not called slow. */
  poll(isAble: (id: NodeId) => boolean): void {
    const { raft, warn } = this.#setup;
    const rate = this.#sampleRate();
    const slow: NodeId[] = [];
    this.#maxLogBytes = Number.POSITIVE_INFINITY;
    for (const progress of raft.role === 'leader' ? raft.progress() : []) {
      const { id, lastContact } = progress;
      const lag = this.#lags.get(progress) ?? new Lag(raft.now);
      this.#lags.set(progress, lag);
      const isUp = isAble(id) && raft.now < lastContact + SILENCE_MS;
      this.#measure(progress, lag, isUp);
      this.#followAttempt(progress, lag);
      this.#endPause(id, lag);
      if (isUp) this.#enforce(progress, lag);
      if (rate !== null) this.#weighBacklog(progress, lag, rate);
      if (!lag.isSlow || (lag.failures === 0 && !hasJoined(raft.configuration, id))) continue;
      slow.push(id);
      if (this.slow.includes(id)) continue;
      warn(
        `Node ${id} is slow: it lacks entries that were committed over ${SLOW_MS / 1000} s ago. If that ` +
          'lasts, check its network, disk and CPU',
      );
    }
    this.slow = slow;
    this.#firstIndex = raft.firstIndex;
  }

  /** Returns the rate of writes in bytes per ms if a sample has ended, and otherwise null. */
  #sampleRate(): number | null {
    const { raft, store, checkpoints } = this.#setup;
    this.#appended += Math.max(0, store.bytes - this.#logBytes);
    this.#logBytes = store.bytes;
    // Writers that wait for a snapshot, or stop for a moment, have not calmed down.
    if (raft.now < this.#sample.at + SAMPLE_MS || checkpoints.isBusy) return null;
    this.#rate = Math.max(this.#rateSince(this.#sample), this.#rate * RATE_DECAY);
    this.#sample = { at: raft.now, appended: this.#appended };
    return this.#rate;
  }

  #measure({ match }: Progress, lag: Lag, isUp: boolean): void {
    const { now, commit } = this.#setup.raft;
    const isLate = isUp && now > lag.since + SLOW_MS;
    if (isUp && match < lag.target) {
      lag.isSlow ||= isLate;
      return;
    }
    lag.target = commit;
    lag.since = now;
    if (isLate) return;
    lag.isSlow = false;
    lag.skipsLog = false;
    lag.failures = 0;
    if (isUp) lag.attempt = null;
  }

  /** Ends an attempt once the log no longer has the entries that must follow its snapshot. */
  #followAttempt({ id, state }: Progress, lag: Lag): void {
    const { raft, senders, waiting, log } = this.#setup;
    if (state !== 'snapshot' && lag.attempt !== null) lag.attempt.hasSnapshot = true;
    const transfer = state === 'snapshot' ? senders.progressOf(id) : null;
    if (transfer === null) return;
    lag.pause = null;
    lag.attempt ??= {
      at: raft.now,
      appended: this.#appended,
      waited: waiting.milliseconds,
      hasSnapshot: false,
    };
    if (!lag.attempt.hasSnapshot && transfer.index + 1 >= raft.firstIndex) return;
    const factor = lag.skipsLog ? 0 : Math.min(lag.failures++, MAX_PAUSE_FACTOR);
    const pause = factor * (raft.now - lag.attempt.at);
    log(
      `Node ${id} needs a newer snapshot, because the log has been compacted meanwhile. It is sent ` +
        (pause === 0
          ? 'now'
          : `in ${Math.ceil(pause / 1000)} s at the earliest, or when writes slow down`),
    );
    senders.pause(id, pause + MAX_PAUSE_EXTENSION);
    const rate = Math.max(IDLE_RATE, this.#rateSince(lag.attempt) / 2);
    lag.pause = { until: raft.now + pause, rate };
    if (lag.throttle !== null) lag.throttle.until = 0;
    else if (pause === 0 && !lag.skipsLog) lag.throttle = this.#throttleFor(id, lag.attempt);
    lag.attempt = null;
  }

  /** A new node cannot gain on writers that saturate equal hardware, so those must slow down. */
  #throttleFor(id: NodeId, failed: Attempt): Throttle | null {
    const { raft, waiting, log } = this.#setup;
    const took = raft.now - failed.at;
    const isSaturated = waiting.milliseconds - failed.waited > SATURATED_SHARE * took;
    if (!isSaturated || hasJoined(raft.configuration, id)) return null;
    const rate = THROTTLED_SHARE * this.#rateSince(failed);
    const duration = MAX_THROTTLE_FACTOR * took;
    log(
      `Writes saturate the disk, so they are limited to ${Math.ceil(rate)} kB/s until node ${id} has joined, ` +
        `for at most ${Math.ceil(duration / 1000)} s. To end that, stop or remove the node`,
    );
    return { at: raft.now, appended: this.#appended, rate, until: raft.now + duration };
  }

  #enforce({ id, connected }: Progress, { throttle }: Lag): void {
    const { now, configuration } = this.#setup.raft;
    if (throttle === null || now >= throttle.until || !connected || isVoter(configuration, id))
      return;
    const credit = throttle.appended + throttle.rate * (now - throttle.at) - this.#appended;
    this.#maxLogBytes = Math.min(this.#maxLogBytes, this.#logBytes + credit);
  }

  /** Just after a compaction, the snapshot is new and the member has the most time until the next. */
  #endPause(id: NodeId, lag: Lag): void {
    const { raft, senders, checkpoints } = this.#setup;
    if (lag.pause === null) return;
    const isDue = raft.now >= lag.pause.until && raft.firstIndex > this.#firstIndex;
    if (lag.failures > 1 && !lag.skipsLog && !isDue && this.#rate > lag.pause.rate) return;
    lag.pause = null;
    checkpoints.whenTidy(() => senders.resume(id));
  }

  #weighBacklog(progress: Progress, lag: Lag, rate: number): void {
    const { raft, store, keyspace, settings, senders, checkpoints } = this.#setup;
    const position = (lag.isSlow ? this.#positionOf(progress) : undefined) ?? raft.commit;
    const backlog = store.log.bytesAfter(position) - store.log.bytesAfter(raft.commit);
    const { total = 0, bytes = 0 } = senders.progressOf(progress.id) ?? {};
    const worthwhile = WORTH_A_SNAPSHOT * keyspace.bytes + LITTLE * logLimit(settings);
    lag.skipsLog = backlog > rate * CALM_MS && backlog + Math.max(0, total - bytes) > worthwhile;
    if (lag.skipsLog && !checkpoints.isFailing) checkpoints.compactAll();
  }

  /** Undefined: the member needs a snapshot, and none is being sent. */
  #positionOf({ id, state, match, previous }: Progress): number | undefined {
    if (state === 'snapshot') return this.#setup.senders.progressOf(id)?.index;
    return state === 'probe' ? previous : match;
  }

  #rateSince({ at, appended }: Moment): number {
    return (this.#appended - appended) / Math.max(1, this.#setup.raft.now - at);
  }
}
