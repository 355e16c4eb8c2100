import type { StoreKeeper } from '../store/keeper.ts';
import type { LogCut } from './log-cut.ts';
import type { CheckpointSetup } from './setup.ts';

/**
 * Notices that the files of log or snapshot are gone, and has them rewritten from memory: the log must not
 * be compacted behind a lost snapshot.
 */
export class LossWatch {
  readonly #setup: CheckpointSetup;
  readonly #cut: LogCut;
  readonly #keeper: StoreKeeper;
  #lookedAt = 0;
  /** The dataset has been told that its snapshot is lost. */
  #hasStartedOver = false;

  constructor(setup: CheckpointSetup, cut: LogCut, keeper: StoreKeeper) {
    this.#setup = setup;
    this.#cut = cut;
    this.#keeper = keeper;
  }

  /** The dataset counts on a stored snapshot again, so it must be told of the next loss. */
  reset(): void {
    this.#hasStartedOver = false;
  }

  /** Checks the files, at most every `interval` ms. Not while a snapshot is being written. */
  look(interval: number): void {
    const { world, disk, store, warn, keyspace } = this.#setup;
    const now = world.clock.monotonic();
    if (now < this.#lookedAt + interval) return;
    this.#lookedAt = now;
    if (!store.log.isInPlace) {
      store.onDamage(`${store.log.path} was deleted or replaced while in use: rewriting it`);
      this.#cut.restore();
    }
    if (!disk.isInPlace) {
      const text = `${disk.path} was deleted or replaced while in use: rewriting it`;
      // Damaged files are deleted in the end, but somebody may want what was put there.
      if (disk.store?.isReplaced?.() === true) warn(text);
      else disk.reportDamage(text);
      disk.isLost = disk.stored !== null;
      this.#keeper.lost();
    }
    if (!disk.isLost || this.#hasStartedOver) return;
    this.#hasStartedOver = true;
    keyspace.snapshotIsLost();
  }
}
