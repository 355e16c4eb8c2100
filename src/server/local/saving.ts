import type { LocalSaving, SaveOutcome } from '../../commands/local.ts';
import type { Checkpoints } from '../../replica/snapshot/checkpoint/checkpoints.ts';
import type { Shared } from '../node/shared.ts';
import { Backups } from './backups.ts';

/** This node's checkpoints as its commands and INFO see them. */
export class Saving implements LocalSaving {
  readonly #server: Shared;
  readonly #startedAt: number;
  readonly backups: Backups;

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

  get isRunning(): boolean {
    const checkpoints = this.#checkpoints;
    return checkpoints !== null && (checkpoints.inProgress !== null || checkpoints.isAwaited);
  }

  get lastSave(): number {
    return Math.floor((this.#checkpoints?.savedAt ?? this.#startedAt) / 1000);
  }

  save(done: (failure: string | null) => void): SaveOutcome {
    return this.#checkpoints?.ask('snapshot', done) ?? 'nothing';
  }

  compact(done: (failure: string | null) => void): SaveOutcome {
    return this.#checkpoints?.ask('cut', done) ?? 'nothing';
  }

  compactLater(): SaveOutcome {
    const checkpoints = this.#checkpoints;
    if (checkpoints === null) return 'nothing';
    if (!this.#server.settings.raftSnapshotDisable) return checkpoints.ask('cut');
    return checkpoints.entries > 1 ? 'begun' : 'nothing';
  }
}
