import type { Args } from '../../resp/args.ts';
import type { Evictor } from '../eviction/evictor.ts';
import type { Shared } from '../shared.ts';
import type { Holder } from './election-hold.ts';
import type { GateFacts } from './gates.ts';

interface BackpressureHost extends Shared {
  readonly facts: GateFacts;
  readonly housekeeper: { readonly evictor: Evictor };
}

/**
 * Back-pressure: while more than `raft.max-uncommitted-size` bytes are proposed and not applied,
 * or eviction cannot keep up, clients' writes wait, and so do the commands behind them. Nothing is
 * dropped, the clients' sockets fill up; clients that do not write notice nothing.
 */
export class WriteBackpressure {
  readonly #server: BackpressureHost;
  /** In the order in which their writes arrived. */
  readonly #holders: Set<Holder> = new Set();
  #isFull = false;

  constructor(server: BackpressureHost) {
    this.#server = server;
  }

  /** Waiting writes. */
  get count(): number {
    return this.#holders.size;
  }

  /** A write is about to be proposed: true if it must wait, and is kept. */
  hold(holder: Holder, args: Args): boolean {
    if (!this.#isFull) {
      const { settings, housekeeper } = this.#server;
      const isTooMuch = this.#unapplied() > settings.raftMaxUncommittedSize;
      if (!isTooMuch && !housekeeper.evictor.isBehind) return false;
      this.#isFull = true;
    }
    holder.hold(args);
    this.#holders.add(holder);
    return true;
  }

  remove(holder: Holder): void {
    this.#holders.delete(holder);
  }

  /** Entries were applied or given up: with enough room, writes go on in order. */
  relax(): void {
    const { evictor } = this.#server.housekeeper;
    evictor.advance();
    if (!this.#isFull) return;
    const { settings, facts } = this.#server;
    // Without disk space they would wait for long; a retry refuses them.
    if (facts.logRefusal === null) {
      if (this.#unapplied() > settings.raftMaxUncommittedSize / 2 || evictor.isBehind) return;
    }
    this.#isFull = false;
    // A holder that is held again goes to the end, but then it is full and this loop ends.
    for (const holder of this.#holders) {
      this.#holders.delete(holder);
      holder.release();
      if (this.#isFull) return;
    }
  }

  #unapplied(): number {
    return this.#server.node.replica?.unappliedBytes ?? 0;
  }
}
