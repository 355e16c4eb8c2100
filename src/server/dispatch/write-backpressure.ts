import type { Args } from '../../resp/args.ts';
import type { Shared } from '../node/shared.ts';
import type { Holder } from '../session/holder.ts';
import type { NodeFacts } from './facts.ts';

interface BackpressureHost extends Shared {
  readonly facts: NodeFacts;
}

/**
 * Back-pressure: while more than `raft.max-uncommitted-size` bytes are proposed and not applied,
 * or eviction, snapshots or indexes cannot keep up, clients' writes wait, and so do the commands behind them.
 * Nothing is dropped, the clients' sockets fill up; clients that do not write notice nothing.
 */
export class WriteBackpressure {
  readonly #server: BackpressureHost;
  /** In the order in which their writes arrived. */
  readonly #holders: Set<Holder> = new Set();
  #isFull = false;
  /** Set while search indexes lag behind the applied writes. */
  awaitsIndexes = false;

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
    return this.#isFull || this.#isAbove(1) || this.#server.facts.awaitsEviction;
  }

  hold(holder: Holder, args: Args): void {
    this.#isFull = true;
    holder.hold(args);
    this.#holders.add(holder);
  }

  /** Entries were applied or given up: with enough room, writes go on in order. */
  #relax(): void {
    const { facts } = this.#server;
    facts.evictor.advance();
    if (!this.#isFull) return;
    // Without disk space they would wait for long; a retry refuses them.
    if (facts.logRefusal === null && (this.#isAbove(1 / 2) || facts.awaitsEviction)) return;
    this.#isFull = false;
    // A holder that is held again goes to the end, but then it is full and this loop ends.
    for (const holder of this.#holders) {
      this.#holders.delete(holder);
      holder.release();
      // Released without room, the next one would lose its place for nothing.
      this.#isFull ||= this.#holders.size > 0 && facts.logRefusal === null && this.isOn;
      if (this.#isFull) return;
    }
  }

  /** Whether indexes lag, the log is full, or more than this share of the allowed bytes is not applied. */
  #isAbove(share: number): boolean {
    const { node, settings } = this.#server;
    const { replica } = node;
    if (replica === null) return false;
    if (this.awaitsIndexes) return true;
    const { mustWait, maxUnapplied } = replica.space.verdict;
    const most = Math.min(settings.raftMaxUncommittedSize, maxUnapplied);
    return mustWait || replica.unappliedBytes > most * share;
  }
}
