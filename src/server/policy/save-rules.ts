import type { LocalSaving } from '../../commands/local.ts';
import { parseSaveRules } from '../../config/formats.ts';
import type { Shared } from '../node/shared.ts';

/** Milliseconds before a failed snapshot is tried again. */
const RETRY_DELAY = 5000;

interface Parts extends Pick<Shared, 'world' | 'settings' | 'logger' | 'events' | 'node' | 'now'> {
  readonly saving: LocalSaving & { readonly changes: number };
}

/** Takes the snapshots, and with them the RDB files, that the `save` parameter asks for. */
export class SaveRules {
  readonly #host: Parts;
  #retryAt: number = Number.NEGATIVE_INFINITY;

  constructor(host: Parts) {
    this.#host = host;
    host.events.memberTick.add(() => this.#check());
  }

  #check(): void {
    const { settings, saving, node, world, logger } = this.#host;
    if (settings.save === '' || settings.raftSnapshotDisable) return;
    if (node.replica?.keyspace.isImporting === true) return;
    const { changes } = saving;
    if (changes === 0 || saving.isRunning || this.#host.now() < this.#retryAt) return;
    node.replica?.idleness.stayAwake();
    const seconds = Math.floor(world.clock.wall() / 1000) - saving.lastSave;
    const rule = parseSaveRules(settings.save)?.find(
      (one) => changes >= one.changes && seconds > one.seconds,
    );
    if (rule === undefined) return;
    const outcome = saving.save((failure) => {
      if (failure !== null) this.#retryAt = this.#host.now() + RETRY_DELAY;
    });
    if (outcome === 'begun')
      logger.notice(`${rule.changes} changes in ${rule.seconds} seconds. Saving...`);
  }
}
