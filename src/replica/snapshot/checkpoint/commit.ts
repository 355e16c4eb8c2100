import type { Timer } from '../../../world/world.ts';
import { RETRY_MS } from '../store/keeper.ts';
import type { SnapshotMeta } from '../store/meta.ts';
import type { Running } from './running.ts';
import type { CheckpointSetup } from './setup.ts';

interface CommitEvents {
  committed(running: Running): void;
  failed(running: Running, cause: Error, isStoreBroken: boolean): void;
  /** The store does not open, so the outcome is not known yet. */
  unusable(): void;
}

/** The last step of a snapshot: stores the meta record that makes its records count. */
export class CheckpointCommit {
  readonly #setup: CheckpointSetup;
  readonly #events: CommitEvents;
  #retry: Timer | null = null;
  #stopped = false;

  constructor(setup: CheckpointSetup, events: CommitEvents) {
    this.#setup = setup;
    this.#events = events;
  }

  /** What is applied may be ahead of this node's disk; a snapshot must not be (SPEC, I3). */
  beginIfSafe(running: Running): void {
    const { disk, raft, keyspace } = this.#setup;
    const isSafe = raft.durable >= running.meta.index && raft.hardStateIsDurable;
    if (running.isCommitting || !isSafe) return;
    running.isCommitting = true;
    const { changes } = keyspace;
    const { snapshot } = running.writing;
    const facts = { snapshot, nextId: changes.nextId, totals: changes.totals };
    const meta: SnapshotMeta = { ...running.meta, facts };
    disk.commit(
      { generation: disk.generation, meta },
      () => {},
      (error) => {
        if (this.#stopped) return;
        if (error === null) this.#events.committed(running);
        else this.#findOut(running, error);
      },
    );
  }

  /** Nothing is called back any more. */
  stop(): void {
    this.#stopped = true;
    this.#retry?.cancel();
  }

  /** It is unknown whether the snapshot counts now: reopening the store tells. */
  #findOut(running: Running, error: Error): void {
    const { disk, world } = this.#setup;
    disk.reopen((failed) => {
      if (this.#stopped) return;
      if (disk.damage !== null) {
        this.#events.failed(running, new Error(disk.damage), true);
      } else if (failed !== null) {
        this.#events.unusable();
        this.#retry = world.timers.after(RETRY_MS, () => this.#findOut(running, error));
      } else if (disk.stored?.meta.facts.snapshot === running.writing.snapshot) {
        this.#events.committed(running);
      } else {
        this.#events.failed(running, error, false);
      }
    });
  }
}
