import type { LocalSaving, SaveOutcome } from '../../commands/local.ts';
import type { Checkpoints } from '../../replica/snapshot/checkpoint/checkpoints.ts';
import type { RdbFile } from '../node/services/replication.ts';
import type { Shared } from '../node/shared.ts';
import { Backups } from './backups.ts';

/** This node's checkpoints as its commands and INFO see them. */
export class Saving implements LocalSaving {
  readonly #server: Shared;
  readonly #startedAt: number;
  readonly backups: Backups;
  isRewriting = false;
  lastRewriteFailed = false;

  constructor(server: Shared) {
    this.#server = server;
    this.#startedAt = server.world.clock.wall();
    this.backups = new Backups(server);
    server.events.sessionClosed.add((session) => this.backups.closed(session));
    server.events.closing.add(() => this.backups.stop());
  }

  get #checkpoints(): Checkpoints | null {
    return this.#server.node.replica?.snapshots.checkpoints ?? null;
  }

  get dump(): RdbFile | undefined {
    return this.#server.services.replication?.dump;
  }

  get isRunning(): boolean {
    const checkpoints = this.#checkpoints;
    if (this.dump?.isRunning) return true;
    return checkpoints !== null && (checkpoints.inProgress !== null || checkpoints.isAwaited);
  }

  get lastSave(): number {
    const savedAt = this.dump?.isWanted ? this.dump.savedAt : this.#checkpoints?.savedAt;
    return Math.floor((savedAt ?? this.#startedAt) / 1000);
  }

  /** What a `save` rule counts. */
  get changes(): number {
    return this.dump?.isWanted ? this.dump.changes : (this.#checkpoints?.changes ?? 0);
  }

  save(done: (failure: string | null) => void): SaveOutcome {
    const checkpoints = this.#checkpoints;
    if (checkpoints === null) return 'nothing';
    const isWhole = this.#server.node.replica?.keyspace.isImporting === false;
    const { dump } = this;
    if (!dump?.isWanted || !isWhole) return checkpoints.ask('snapshot', done);
    const outcome = checkpoints.ask('snapshot', (failure) => {
      if (failure === null) dump.write(done);
      else done(failure);
    });
    if (outcome !== 'nothing') return outcome;
    dump.write(done);
    return 'begun';
  }

  compact(done: (failure: string | null) => void): SaveOutcome {
    return this.#checkpoints?.ask('cut', done) ?? 'nothing';
  }

  rewrite(): SaveOutcome {
    const outcome = this.compact((failure) => {
      this.isRewriting = false;
      this.lastRewriteFailed = failure !== null;
    });
    this.isRewriting = outcome === 'begun' || outcome === 'later';
    return outcome;
  }

  compactLater(): SaveOutcome {
    const checkpoints = this.#checkpoints;
    if (checkpoints === null) return 'nothing';
    if (!this.#server.settings.raftSnapshotDisable) return checkpoints.ask('cut');
    return checkpoints.entries > 1 ? 'begun' : 'nothing';
  }
}
