import type { Shared } from '../node/shared.ts';
import type { Wait } from '../session/wait.ts';
import type { NodeFacts } from './facts.ts';

interface BackpressureHost extends Pick<Shared, 'node' | 'settings' | 'events' | 'waiting'> {
  readonly facts: Pick<NodeFacts, 'awaitsEviction' | 'evictor' | 'logRefusal'>;
}

/**
 * Back-pressure: while more than `raft.max-uncommitted-size` bytes are proposed and not applied,
 * or eviction, snapshots or indexes cannot keep up, clients' writes wait, and so do the commands behind them.
 * Nothing is dropped, the clients' sockets fill up; clients that do not write notice nothing.
 */
export class WriteBackpressure {
  readonly #server: BackpressureHost;
  #isFull = false;
  /** Set while search indexes lag behind the applied writes. */
  awaitsIndexes = false;

  constructor(server: BackpressureHost) {
    this.#server = server;
    server.events.turnEnded.add(() => this.#relax());
  }

  /** Whether writes must wait. */
  get isOn(): boolean {
    return this.#isFull || this.#isAbove(1) || this.#server.facts.awaitsEviction;
  }

  readonly wait: Wait = {
    kind: 'wait',
    reason: 'backpressure',
    isOver: (): boolean => !this.#isFull,
    began: (): void => {
      this.#isFull = true;
    },
  };

  /** Entries were applied or given up: with enough room, writes go on in order. */
  #relax(): void {
    const { facts } = this.#server;
    facts.evictor.advance();
    if (!this.#isFull) return;
    // Without disk space they would wait for long; a retry refuses them.
    if (facts.logRefusal === null && (this.#isAbove(1 / 2) || facts.awaitsEviction)) return;
    this.#isFull = false;
    this.#server.waiting.wake('backpressure');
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
