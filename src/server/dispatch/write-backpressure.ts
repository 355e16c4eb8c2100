import type { Shared } from '../node/shared.ts';
import type { Wait } from '../session/wait.ts';
import type { NodeFacts } from './facts.ts';

interface Parts extends Pick<Shared, 'node' | 'settings' | 'events' | 'waiting'> {
  readonly facts: Pick<NodeFacts, 'awaitsEviction' | 'evictor' | 'logRefusal'>;
}

/**
 * Makes clients' writes wait, with the commands behind them, while more than `raft.max-uncommitted-size`
 * bytes are proposed and not applied, or while eviction, snapshots or indexes cannot keep up. Nothing is
 * dropped: the writers' sockets fill up, and clients that do not write notice nothing.
 */
export class WriteBackpressure {
  readonly #server: Parts;
  #isFull = false;
  /** Whether search indexes lag behind the applied writes. */
  awaitsIndexes = false;

  constructor(server: Parts) {
    this.#server = server;
    server.events.turnEnded.add(() => this.#resumeIfDrained());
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

  /** Resumes the waiting writes, in order, once the backlog has fallen to half its limit. */
  #resumeIfDrained(): void {
    const { facts } = this.#server;
    facts.evictor.advance();
    if (!this.#isFull) return;
    // On a full disk the writes would wait for long, so they are woken and then refused.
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
