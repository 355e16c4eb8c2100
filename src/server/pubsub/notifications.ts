import { KeyEvents } from '../../commands/events.ts';
import { SUBKEY_CHANNELS } from '../../commands/pubsub/subkey-events.ts';
import type { Config } from '../../config/config.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { KeyObservers } from './observers.ts';

/**
 * Keyspace notifications on this node, as `notify-keyspace-events` has them. Each node publishes what
 * happens to its own dataset, to its own clients.
 */
export class Notifications {
  readonly #observers: KeyObservers;
  readonly #isReplica: () => boolean;
  #events: KeyEvents | null = null;

  /** `isReplica`: see {@link KeyEvents}. */
  constructor(observers: KeyObservers, isReplica: () => boolean) {
    this.#isReplica = isReplica;
    this.#observers = observers;
  }

  /** The dataset has come, which happens once. */
  attach(keyspace: Keyspace, config: Config): void {
    this.#configure(keyspace, config.settings.notifyKeyspaceEvents);
    config.onChange((name) => {
      if (name !== 'notify-keyspace-events') return;
      this.#configure(keyspace, config.settings.notifyKeyspaceEvents);
    });
  }

  #configure(keyspace: Keyspace, classes: string): void {
    if (this.#events !== null) this.#observers.set(this.#events, false);
    // Without a channel there is nothing to publish.
    const isForeign = (db: number, key: string): boolean =>
      keyspace.database(db).isForeign(key) && keyspace.crossGroup.scope?.hasLoan(db, key) !== true;
    const events = [...`KE${SUBKEY_CHANNELS}`].some((channel) => classes.includes(channel))
      ? new KeyEvents(keyspace.outbox, classes, isForeign, this.#isReplica)
      : null;
    this.#events = events;
    keyspace.narrator = events;
    if (events !== null) this.#observers.set(events, true);
  }
}
