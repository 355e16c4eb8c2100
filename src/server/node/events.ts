import type { Replica } from '../../replica/replica.ts';
import type { Session } from '../session/session.ts';

/** One event. Listeners are called in the order in which they were added. */
class Hook<T = void> {
  readonly #listeners: ((value: T) => void)[] = [];

  add(listener: (value: T) => void): void {
    this.#listeners.push(listener);
  }

  emit(value: T): void {
    for (const listener of this.#listeners) listener(value);
  }
}

/** What happens to a server. A feature adds its listeners when it is constructed. */
export class ServerEvents {
  /** The ports are open and the files are read. */
  readonly started: Hook = new Hook();
  /** Once, after `started`: the node has loaded as much of its data as it can without other nodes. */
  readonly ready: Hook = new Hook();
  /** Ten times a second, whatever happens. */
  readonly pulse: Hook = new Hook();
  /**
   * Ten times a second, but only about once while the node is idle. A listener with a running deadline
   * prevents that, by calling `Idleness.stayAwake` on each tick.
   */
  readonly tick: Hook = new Hook();
  /** The same, once this node is a member of a cluster. */
  readonly memberTick: Hook<Replica> = new Hook();
  /** Entries may have been applied and reads confirmed. Replies are sent next. */
  readonly turnEnded: Hook<Replica> = new Hook();
  /** In place of `turnEnded`, after a turn that has only confirmed reads. */
  readonly readsConfirmed: Hook = new Hook();
  /** The entry that was just applied has changed a key that a blocked read waits for. */
  readonly awaitedKeysChanged: Hook<Replica> = new Hook();
  /** Role, leader or term have changed. */
  readonly leadershipChanged: Hook<Replica> = new Hook();
  readonly transferFailed: Hook = new Hook();
  /** This node is asked to transfer its leadership, and can still append entries. */
  readonly beforeTransfer: Hook<Replica> = new Hook();
  /** A snapshot has replaced the dataset. */
  readonly loaded: Hook = new Hook();
  readonly sessionClosed: Hook<Session> = new Hook();
  /** This node was removed from its cluster, and is about to stop. */
  readonly removed: Hook = new Hook();
  /** The server stops. Replies written now are still sent. */
  readonly closing: Hook = new Hook();

  /** Returns the same events for listeners that are added later, but must be called at this place. */
  reservePlace(): ServerEvents {
    const place = new ServerEvents();
    const theirs: Hook<unknown>[] = Object.values(place);
    const ours: Hook<unknown>[] = Object.values(this);
    for (const [i, hook] of ours.entries()) hook.add((value) => theirs[i]?.emit(value));
    return place;
  }
}
