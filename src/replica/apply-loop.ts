import { advance, type LogIndex } from '../base/ids.ts';
import type { Timer, World } from '../world/world.ts';
import type { Applier } from './applier.ts';
import type { ReplicaEvents } from './replica-setup.ts';

/**
 * Applying holds the turn for about this long. Disk completions, for which other nodes wait, queue
 * behind it: with 8 ms, pipelines of 16 lost 5 % of the writes.
 */
const SLICE_MICROSECONDS = 1000;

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
  #started = 0;
  #delay: Timer | null = null;
  /** A delayed entry is due now. */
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
    this.#started = this.#world.clock.microseconds();
    this.#applier.apply(commit, () => this.#sliceIsOver());
    this.#events.timings?.applied(this.#world.clock.microseconds() - this.#started);
    if (this.#applier.applied < commit) {
      this.throttled++;
      this.#again();
    }
  }

  #sliceIsOver(): boolean {
    return this.#world.clock.microseconds() - this.#started > SLICE_MICROSECONDS;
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
