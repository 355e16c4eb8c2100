import { advance, type LogIndex } from '../base/ids.ts';
import type { Timer, World } from '../world/world.ts';
import type { Applier } from './applier.ts';
import type { ReplicaEvents } from './replica-setup.ts';

/**
 * A slice takes about this long. Disk completions, for which other nodes wait, queue behind it: with 8 ms,
 * pipelines of 16 lost 5 % of the writes.
 */
const SLICE_MICROSECONDS = 1000;
/**
 * While there is a backlog, a slice takes twice as long as the other work since the last slice, up to this.
 * Otherwise long turns would admit more entries than they apply.
 */
const MAX_SLICE_MICROSECONDS = 4000;
/**
 * If plain entries take this long, V8 has not optimized the code yet, and a turn costs every node about a
 * millisecond. Short slices would then let the backlog grow, so they are longer.
 */
const COLD_ENTRY_MICROSECONDS = 45;
const COLD_SLICE_MICROSECONDS = 25_000;
/** A slice of few entries may take this much longer. With cold code, a turn costs as much as ten of them. */
const GRACE_MICROSECONDS = 4000;
/** The cost is averaged over about `AVERAGED_ENTRIES` entries, from slices of at least `MIN_SAMPLE`. */
const AVERAGED_ENTRIES = 256;
const MIN_SAMPLE = 16;
/** Samples are clamped to what a plain command can cost. Costly commands are timed for each client. */
const MIN_ENTRY_MICROSECONDS = 1;
const MAX_ENTRY_MICROSECONDS = 200;
const INITIAL_ENTRY_MICROSECONDS = 25;

/** An {@link Applier}, or what a witness has in its place. */
export type EntryReader = Pick<Applier, 'applied' | 'apply' | 'continueAfter'>;

export interface ApplySettings {
  readonly raftLogDisableApply: boolean;
  readonly raftLogDelayApply: number;
}

/** Applies committed entries in slices. */
export class ApplyLoop {
  readonly #world: World;
  readonly #applier: EntryReader;
  readonly #settings: ApplySettings;
  readonly #events: Pick<ReplicaEvents, 'timings'>;
  /** Requests another turn. */
  readonly #again: () => void;
  #sliceEnd = 0;
  /** When the last slice ended, if it has left entries over. */
  #interruptedAt: number = Number.POSITIVE_INFINITY;
  #sampledEntries = 0;
  totalMicroseconds = 0;
  /** What applying a plain entry has recently cost. */
  entryMicroseconds: number = INITIAL_ENTRY_MICROSECONDS;
  #delay: Timer | null = null;
  /** The delay of `raft.log-delay-apply` has passed, so the next entry may be applied. */
  #delayIsOver = false;
  throttled = 0;

  constructor(setup: {
    readonly world: World;
    readonly applier: EntryReader;
    readonly settings: ApplySettings;
    readonly events: Pick<ReplicaEvents, 'timings'>;
    readonly again: () => void;
  }) {
    this.#world = setup.world;
    this.#applier = setup.applier;
    this.#settings = setup.settings;
    this.#events = setup.events;
    this.#again = setup.again;
  }

  run(commit: LogIndex): void {
    if (this.#applier.applied >= commit || this.#settings.raftLogDisableApply) return;
    if (this.#settings.raftLogDelayApply > 0) {
      this.#runSlowly(commit);
      return;
    }
    const { clock } = this.#world;
    const before = this.#applier.applied;
    const started = clock.microseconds();
    const catchUp = Math.min(2 * (started - this.#interruptedAt), MAX_SLICE_MICROSECONDS);
    const isCold = this.entryMicroseconds > COLD_ENTRY_MICROSECONDS;
    this.#sliceEnd =
      started + (isCold ? COLD_SLICE_MICROSECONDS : Math.max(SLICE_MICROSECONDS, catchUp));
    this.#applier.apply(commit, this.#sliceIsOver);
    const ended = clock.microseconds();
    this.#events.timings?.applied(ended - started);
    this.#sample(this.#applier.applied - before, ended - started);
    this.#interruptedAt = Number.POSITIVE_INFINITY;
    if (this.#applier.applied < commit) {
      this.#interruptedAt = ended;
      this.throttled++;
      this.#again();
    }
  }

  readonly #sliceIsOver = (isEarly = false): boolean =>
    this.#world.clock.microseconds() > this.#sliceEnd + (isEarly ? GRACE_MICROSECONDS : 0);

  #sample(entries: number, microseconds: number): void {
    this.totalMicroseconds += microseconds;
    if (entries < MIN_SAMPLE) return;
    const each = Math.min(
      Math.max(MIN_ENTRY_MICROSECONDS, microseconds / entries),
      MAX_ENTRY_MICROSECONDS,
    );
    this.#sampledEntries = Math.min(this.#sampledEntries, AVERAGED_ENTRIES) + entries;
    this.entryMicroseconds += ((each - this.entryMicroseconds) * entries) / this.#sampledEntries;
  }

  /** Test hook: one entry at a time, each after a delay. */
  #runSlowly(commit: LogIndex): void {
    if (this.#delayIsOver) {
      this.#delayIsOver = false;
      this.#applier.apply(advance(this.#applier.applied, 1), () => true);
      if (this.#applier.applied >= commit) return;
    }
    this.#delay ??= this.#world.timers.after(this.#settings.raftLogDelayApply / 1000, () => {
      this.#delay = null;
      this.#delayIsOver = true;
      this.#again();
    });
  }

  stop(): void {
    this.#delay?.cancel();
  }
}
