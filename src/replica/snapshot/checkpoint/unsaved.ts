import type { CheckpointSetup } from './setup.ts';

/** At the disk reserve, deletions are saved at most once in so many ms. */
const LOW_INTERVAL_MS = 1000;

/** The dataset when a snapshot began. */
interface SavePoint {
  readonly index: number;
  readonly bytes: number;
  readonly at: number;
}

/** Measures what has changed since the newest snapshot began. */
export class Unsaved {
  readonly #setup: CheckpointSetup;
  #since: SavePoint = { index: 0, bytes: 0, at: 0 };
  #before: SavePoint = this.#since;

  constructor(setup: CheckpointSetup) {
    this.#setup = setup;
  }

  /** The dataset as it is now goes into a snapshot, or has come from one. */
  reset(): void {
    const { applied, keyspace, raft } = this.#setup;
    this.#before = this.#since;
    this.#since = { index: applied(), bytes: keyspace.bytes, at: raft.now };
  }

  /** That snapshot has failed. */
  restore(): void {
    this.#since = this.#before;
  }

  /**
   * A generous estimate of what the next snapshot has to write. Changed records are written again whole.
   * New data came through the log, or was made by commands such as COPY.
   */
  get bytes(): number {
    const { keyspace, store, applied } = this.#setup;
    const logged = store.log.bytesAfter(this.#since.index) - store.log.bytesAfter(applied());
    const added = Math.max(0, logged, keyspace.bytes - this.#since.bytes);
    return Math.min(keyspace.bytes, keyspace.changes.dirtyBytes + added);
  }

  /** Whether a snapshot should begin while it still fits on the disk, or to free what was deleted. */
  get pressesDisk(): boolean {
    const { keyspace, store, bound, reserve, raft, applied } = this.#setup;
    const { index, bytes, at } = this.#since;
    const limit = bound.diskLimit;
    if (limit === Number.POSITIVE_INFINITY) return false;
    const logged = store.log.bytesAfter(index) - store.log.bytesAfter(applied());
    if (this.bytes > limit || (store.log.bytes > limit && logged > limit / 2)) return true;
    if (applied() <= index || raft.now < at + LOW_INTERVAL_MS) return false;
    return reserve.isLow || bytes - keyspace.bytes > limit;
  }
}
