import { Queue } from '../../base/queue.ts';
import type { World } from '../../world/world.ts';
import type { Session } from './session.ts';

/** Sends the replies of a turn, once per client, at its end. */
export class Output {
  readonly #world: World;
  /** Called after all clients are flushed, to send data that does not go through a session. */
  readonly #after: () => void;
  readonly #waiting: { flushed(session: Session): void };
  readonly #dirty = new Queue<Session>();
  #scheduled = false;
  #isExpected = false;

  constructor(world: World, waiting: { flushed(session: Session): void }, after: () => void) {
    this.#waiting = waiting;
    this.#world = world;
    this.#after = after;
  }

  /** Queues a session that has something to send, or must be closed. */
  add(session: Session): void {
    if (session.replies.isDirty) return;
    session.replies.isDirty = true;
    this.#dirty.push(session);
    this.schedule();
  }

  /** Announces that the caller is about to {@link flush}, so that no flush is scheduled until then. */
  expectFlush(): void {
    this.#isExpected = true;
  }

  schedule(): void {
    if (this.#scheduled || this.#isExpected) return;
    this.#scheduled = true;
    this.#world.timers.turnEnd(this.#turnEnded);
  }

  readonly #turnEnded = (): void => {
    this.#scheduled = false;
    const mark = this.#world.meter?.begin();
    this.flush();
    this.#world.meter?.end('clients', mark);
  };

  flush(): void {
    for (let session = this.#dirty.shift(); session !== undefined; session = this.#dirty.shift()) {
      session.replies.isDirty = false;
      if (!session.gone) session.transport.flush(session);
      if (session.waiter !== null) this.#waiting.flushed(session);
    }
    this.#isExpected = false;
    this.#after();
  }
}
