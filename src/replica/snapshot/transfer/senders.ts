import { asLogIndex, type LogIndex, NO_INDEX, type NodeId } from '../../../base/ids.ts';
import type { Member } from '../../../raft/configuration.ts';
import type { Timer } from '../../../world/world.ts';
import { SnapshotSender } from './sender.ts';
import type { SenderSetup, SenderStats, TransferProgress } from './sender-setup.ts';

export interface SendersSetup extends SenderSetup {
  /** The node now has everything up to `index`; 0: sending failed, and may be tried again. */
  readonly ended: (id: NodeId, index: LogIndex) => void;
}

export interface SendersStats extends SenderStats {
  completed: number;
  failed: number;
}

/** Maximum number of snapshots sent at the same time; other nodes wait for their turn. */
export const MAX_SENDERS = 3;
/** Milliseconds until a failure is reported, which the next attempt waits for. */
export const RETRY_MS = 5000;

/** All snapshots that this node is sending as leader: at most one to each node. */
export class SnapshotSenders {
  readonly #setup: SendersSetup;
  readonly #senders: Map<NodeId, SnapshotSender> = new Map();
  /** In the order of the requests; each node once. */
  #queue: Member[] = [];
  /** Failures that have not been reported yet. */
  readonly #resting: Map<NodeId, Timer> = new Map();
  /** Since the process started. */
  readonly stats: SendersStats = { completed: 0, failed: 0, chunks: 0, bytes: 0 };
  #closed = false;

  constructor(setup: SendersSetup) {
    this.#setup = setup;
  }

  /** Number of snapshots being sent. */
  get count(): number {
    return this.#senders.size;
  }

  /** Whether a transfer to this node is running, queued, or has just failed. */
  has(id: NodeId): boolean {
    if (this.#senders.has(id) || this.#resting.has(id)) return true;
    return this.#queue.some((waiting) => waiting.id === id);
  }

  /** Null: no snapshot is being sent to this node. */
  progressOf(id: NodeId): TransferProgress | null {
    return this.#senders.get(id)?.progress ?? null;
  }

  /** A node needs a snapshot. Does nothing if one is being sent, or about to be. */
  send(member: Member): void {
    if (this.#closed || this.has(member.id)) return;
    this.#queue.push(member);
    this.#startNext();
  }

  #startNext(): void {
    while (this.#senders.size < MAX_SENDERS) {
      const member = this.#queue.shift();
      if (member === undefined) return;
      const { id } = member;
      const sender: SnapshotSender = new SnapshotSender(member, {
        ...this.#setup,
        stats: this.stats,
        ended: (index) => this.#senderEnded(id, index),
      });
      this.#senders.set(id, sender);
    }
  }

  #senderEnded(id: NodeId, index: number): void {
    this.#senders.delete(id);
    if (index > 0) {
      this.stats.completed++;
      this.#setup.ended(id, asLogIndex(index));
    } else {
      this.stats.failed++;
      this.#rest(id, RETRY_MS);
    }
    this.#startNext();
  }

  /** Ends the transfer to a node. The next may begin after `delay` ms, or after {@link resume}. */
  pause(id: NodeId, delay: number): void {
    this.#forget(id);
    this.#rest(id, delay);
    this.#startNext();
  }

  resume(id: NodeId): void {
    if (this.#resting.has(id)) this.pause(id, 0);
  }

  #rest(id: NodeId, delay: number): void {
    const timer = this.#setup.world.timers.after(delay, () => {
      this.#resting.delete(id);
      this.#setup.ended(id, NO_INDEX);
    });
    this.#resting.set(id, timer);
  }

  /** Stops sending to nodes that are not in `members`. */
  retain(members: readonly Member[]): void {
    const isGone = (id: NodeId): boolean => !members.some((member) => member.id === id);
    this.#queue = this.#queue.filter(({ id }) => !isGone(id));
    for (const id of [...this.#senders.keys(), ...this.#resting.keys()]) {
      if (isGone(id)) this.#forget(id);
    }
    this.#startNext();
  }

  #forget(id: NodeId): void {
    this.#senders.get(id)?.stop();
    this.#senders.delete(id);
    this.#resting.get(id)?.cancel();
    this.#resting.delete(id);
  }

  /** This node no longer leads: everything stops at once, and nothing is reported. */
  abandon(): void {
    this.#queue = [];
    for (const id of [...this.#senders.keys(), ...this.#resting.keys()]) this.#forget(id);
  }

  close(): void {
    this.#closed = true;
    this.abandon();
  }
}
