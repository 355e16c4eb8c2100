import type { LogIndex } from '../../../base/ids.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Shared } from '../../../server/node/shared.ts';

interface Waiter {
  readonly term: number;
  readonly barrier: number;
  readonly commit: LogIndex;
  readonly done: (isConfirmed: boolean) => void;
}

/**
 * Holds a leader's answers about its feed behind a read barrier, since the feed of a deposed leader lacks
 * acknowledged writes. Unlike a read command, this passes CLIENT PAUSE. Each waiter is a pending command.
 */
export class LeaderBarrier {
  readonly #host: Pick<Shared, 'node' | 'events'>;
  #waiters: Waiter[] = [];

  constructor(host: Pick<Shared, 'node' | 'events'>) {
    this.#host = host;
    for (const event of [host.events.turnEnded, host.events.readsConfirmed, host.events.tick])
      event.add(() => this.#release());
  }

  /** `done` hears whether this node has applied all writes that were acknowledged before this call. */
  confirm({ raft, turns }: Replica, done: Waiter['done']): void {
    this.#waiters.push({ term: raft.term, barrier: raft.readIndex(), commit: raft.commit, done });
    turns.request();
  }

  #release(): void {
    if (this.#waiters.length === 0) return;
    const { replica } = this.#host.node;
    for (const waiter of this.#waiters.splice(0)) {
      if (replica?.servesReads !== true || replica.raft.term !== waiter.term) waiter.done(false);
      else if (replica.raft.readConfirmed >= waiter.barrier && replica.applied >= waiter.commit)
        waiter.done(true);
      else this.#waiters.push(waiter);
    }
  }
}
