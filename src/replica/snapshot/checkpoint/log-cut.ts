import type { Compaction } from '../../../../raftlog/index.ts';
import { asLogIndex, type LogIndex } from '../../../base/ids.ts';
import { messageOf } from '../../../base/message-of.ts';
import { folderPrefix } from '../../../base/paths.ts';
import type { Timer } from '../../../world/world.ts';
import type { Answer } from './requests.ts';
import type { CheckpointSetup } from './setup.ts';

/** After an automatic cut, the log's maximum size divided by this stays for nodes that lag. */
const KEPT_FRACTION = 8;
/** Bytes by which one slice gains on the end of the log; then other work has its turn. */
const STEP_BYTES: number = 64 * 1024;
const PAUSE_MS = 1;
/** The pause while entries are appended. */
const GENTLE_PAUSE_MS = 3;
/** Bytes copied between two syncs, for each of which the log has to wait. */
const SYNC_BYTES: number = 1024 * 1024;

/** Both of these are so many times as large while writers wait, or are about to. */
const HURRY = 16;

/**
 * Drops entries from the log that are in the newest snapshot. A single-file log is copied in slices; a
 * segmented one has nothing to copy, and is done after the first step.
 */
export class LogCut {
  readonly #setup: Omit<
    CheckpointSetup,
    'keyspace' | 'waiters' | 'outcomes' | 'applied' | 'membership'
  >;
  #compaction: Compaction | null = null;
  #timer: Timer | null = null;
  #unsynced = 0;
  #done: Answer = () => {};
  /** The last cut has failed. */
  hasFailed = false;

  constructor(setup: CheckpointSetup) {
    this.#setup = setup;
  }

  get isRunning(): boolean {
    return this.#compaction !== null;
  }

  /** The last entry that the running cut drops. */
  get base(): number | null {
    return this.#compaction?.base.index ?? null;
  }

  /** Whether a cut could begin now with the snapshot of `index`, and would be worth it. */
  helps(index: LogIndex): boolean {
    const { bound } = this.#setup;
    const base = bound.baseFor(index, index);
    return base !== null && bound.gains(base);
  }

  /**
   * `all`: drops everything that no node needs; `most`: keeps a part for nodes that come back soon;
   * `if-long`: the same, once the log has half its maximum size. `done` gets null or why it failed, unless
   * {@link stop} comes first. Nothing is cut while there is no room for the copy.
   */
  start(index: LogIndex, how: 'all' | 'most' | 'if-long', done: Answer): void {
    const { store, bound } = this.#setup;
    const { log } = store;
    if (how === 'if-long') {
      if (log.bytes < bound.maxFileSize / 2) done(null);
      else this.start(index, 'most', done);
      return;
    }
    this.hasFailed = false;
    bound.poll();
    const last = Math.min(index, log.durableIndex);
    const wanted = how === 'most' ? this.#keep(last, bound.maxFileSize / KEPT_FRACTION) : last;
    const latest = bound.baseFor(last, wanted);
    const base = latest === null ? null : bound.retain(latest, how === 'all' ? bound.excused : []);
    if (
      base === null ||
      base < log.firstIndex ||
      this.#compaction !== null ||
      log.failure !== null
    ) {
      bound.poll();
      done(log.failure?.message ?? null);
      return;
    }
    this.#done = done;
    try {
      this.#compaction = log.compact(base);
    } catch (error) {
      this.#failed(messageOf(error));
      return;
    }
    bound.poll();
    this.#step(this.#compaction);
  }

  /** Files were deleted or damaged while open: compacts up to `base`, even if that frees nothing. */
  restore(base: number = this.#setup.store.log.base.index, done: Answer = () => {}): void {
    const { world, store } = this.#setup;
    const { log } = store;
    if (this.#compaction !== null || log.failure !== null) return;
    this.#done = done;
    try {
      world.files.makeDirectory(folderPrefix(log.path) || '.');
      this.#compaction = log.compact(base);
    } catch (error) {
      this.#failed(messageOf(error));
      return;
    }
    this.#step(this.#compaction);
  }

  #failed(why: string): void {
    const failure = `Log compaction failed: ${why}`;
    this.#compaction = null;
    this.hasFailed = true;
    this.#setup.bound.failed();
    this.#setup.warn(failure);
    this.#done(failure);
  }

  /** The entry after which the log has about `bytes` up to `index`. */
  #keep(index: number, bytes: number): number {
    const { log } = this.#setup.store;
    let base = index;
    for (let left = bytes; base >= log.firstIndex; base--) {
      left -= log.entryBytes(base);
      if (left < 0) break;
    }
    return base;
  }

  /** `before`: size of the log at the previous step. */
  #step(compaction: Compaction, before: number = this.#setup.store.log.bytes): void {
    const { world, store, bound } = this.#setup;
    const { bytes } = store.log;
    const factor = bound.urgency === 'all' ? HURRY : 1;
    const share = factor * STEP_BYTES + 2 * Math.max(0, bytes - before);
    let isCopied: boolean;
    try {
      isCopied = compaction.step(share);
    } catch (error) {
      this.#failed(messageOf(error));
      return;
    }
    // Without appends there is nobody whom a long sync would hold up.
    if (bytes > before) this.#unsynced += share;
    const next = (): void => this.#step(compaction, bytes);
    const pause = bytes > before && factor === 1 ? GENTLE_PAUSE_MS : PAUSE_MS;
    if (isCopied) this.#finish(compaction);
    else if (this.#unsynced < factor * SYNC_BYTES) this.#timer = world.timers.after(pause, next);
    else compaction.flush(this.#whenSynced(compaction, next));
  }

  #whenSynced(compaction: Compaction, next: () => void): (error: Error | null) => void {
    return (error) => {
      if (this.#compaction !== compaction) return;
      this.#unsynced = 0;
      if (error === null) next();
      else this.#failed(error.message);
    };
  }

  #finish(compaction: Compaction): void {
    const { store, log, raft } = this.#setup;
    compaction.finish(
      this.#whenSynced(compaction, () => {
        this.#compaction = null;
        this.hasFailed = false;
        const base = asLogIndex(compaction.base.index);
        raft.compacted(base);
        store.forget(base);
        log(`Log compacted through entry ${base}`);
        this.#done(null);
      }),
    );
  }

  /** Aborts a running cut; the log stays as it is. */
  stop(): void {
    this.#timer?.cancel();
    const compaction = this.#compaction;
    this.#compaction = null;
    compaction?.abort();
  }
}
