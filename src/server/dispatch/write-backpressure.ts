import type { Args } from '../../resp/args.ts';
import type { Shared } from '../node/shared.ts';
import type { Holder } from '../session/holder.ts';
import type { NodeFacts } from './facts.ts';

interface BackpressureHost extends Shared {
  readonly facts: NodeFacts;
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
    server.events.turnEnded.add(() => this.#relax());
    server.events.sessionClosed.add(({ transport }) => this.#holders.delete(transport));
  }

  /** Waiting writes. */
  get count(): number {
    return this.#holders.size;
  }

  /** Whether writes must wait. */
  get isOn(): boolean {
    const { settings, facts } = this.#server;
    return (
      this.#isFull || this.#unapplied() > settings.raftMaxUncommittedSize || facts.evictor.isBehind
    );
  }

  hold(holder: Holder, args: Args): void {
    this.#isFull = true;
    holder.hold(args);
    this.#holders.add(holder);
  }

  /** Entries were applied or given up: with enough room, writes go on in order. */
  #relax(): void {
    const { evictor } = this.#server.facts;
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
