import type { Timer, World } from '../../world/world.ts';
import { FRAME_REMOVED, numbersFrame } from './frame.ts';
import type { LinkEvents, PeerLink } from './peer-link.ts';

/** Milliseconds for which a removed node is dialled, and how long a stopping node waits for that. */
const NOTICE_TIMEOUT = 10_000;
const STOP_TIMEOUT = 500;
const MAX_NOTICES = 16;

/**
 * Tells removed nodes of their removal when there is no link to them. A node that has only just joined
 * knows no peer that it could ask, so it would keep running.
 */
export class RemovalNotices {
  readonly #timers: World['timers'];
  readonly #pending: Map<PeerLink, Timer> = new Map();

  constructor(timers: World['timers']) {
    this.#timers = timers;
  }

  /** `open` dials the removed node. */
  send(open: (events: LinkEvents) => PeerLink): void {
    if (this.#pending.size >= MAX_NOTICES) return;
    const ignore = (): void => {};
    const link = open({
      up: () => {
        link.send([numbersFrame(FRAME_REMOVED, [])]);
        this.#end(link);
      },
      down: ignore,
      frame: ignore,
      refusedAsRemoved: ignore,
      log: ignore,
      refused: ignore,
    });
    const timer = this.#timers.after(NOTICE_TIMEOUT, () => this.#end(link));
    this.#pending.set(link, timer);
  }

  /** Gives pending notices a last moment, then calls `done`. */
  close(done: () => void): void {
    const finish = (): void => {
      for (const link of this.#pending.keys()) this.#end(link);
      done();
    };
    if (this.#pending.size === 0) finish();
    else this.#timers.after(STOP_TIMEOUT, finish);
  }

  #end(link: PeerLink): void {
    this.#pending.get(link)?.cancel();
    this.#pending.delete(link);
    link.close();
  }
}
