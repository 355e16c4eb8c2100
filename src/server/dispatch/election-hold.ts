import { type MonotonicMs, NO_NODE } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import type { Timer } from '../../world/world.ts';
import type { Shared } from '../node/shared.ts';
import type { Holder } from '../session/holder.ts';

/**
 * Clients whose command waits for a leader. Clients give up on a quick CLUSTERDOWN; held for the
 * length of an election, they notice nothing.
 */
export class ElectionHold {
  readonly #host: Shared;
  /** In the order of their deadlines. */
  readonly #holders: Map<Holder, MonotonicMs> = new Map();
  #timer: Timer | null = null;
  /** Held commands are being given up: they must not be held again. */
  #refusing = false;
  /** Their commands arrived between a change of leadership and the end of its turn. */
  readonly #forTurn: Set<Holder> = new Set();

  constructor(host: Shared) {
    this.#host = host;
    const { events } = host;
    events.started.add(() => this.retry());
    events.transferFailed.add(() => this.retry());
    events.turnEnded.add((replica) => this.#turnEnded(replica));
    events.leadershipChanged.add(({ isLeader, leader }) => {
      if (!isLeader && leader !== NO_NODE) this.retry();
    });
    events.sessionClosed.add(({ transport }) => {
      this.#holders.delete(transport);
      this.#forTurn.delete(transport);
    });
    events.closing.add(() => this.#close());
  }

  get count(): number {
    return this.#holders.size + this.#forTurn.size;
  }

  hold(holder: Holder, args: Args): boolean {
    const wait = this.#host.settings.raftElectionHold;
    if (wait === 0 || this.#refusing) return false;
    holder.hold(args);
    const deadline = (this.#host.world.clock.monotonic() + wait) as MonotonicMs;
    this.#holders.set(holder, deadline);
    this.#arm();
    return true;
  }

  holdForTurn(holder: Holder, args: Args): void {
    holder.hold(args);
    this.#forTurn.add(holder);
    this.#host.node.replica?.turns.request();
  }

  #turnEnded(replica: Replica): void {
    if (replica.servesReads && replica.raft.acceptsProposals) this.retry();
    if (this.#forTurn.size === 0) return;
    const holders = [...this.#forTurn];
    this.#forTurn.clear();
    for (const holder of holders) holder.release();
  }

  /** Something has changed: retries all held commands; those that must still wait keep their deadline. */
  retry(): void {
    if (this.#holders.size === 0) return;
    const held = [...this.#holders];
    this.#holders.clear();
    for (const [holder, deadline] of held) {
      holder.release();
      if (this.#holders.has(holder)) this.#holders.set(holder, deadline);
    }
  }

  #arm(): void {
    if (this.#timer !== null || this.#holders.size === 0) return;
    let first = Number.POSITIVE_INFINITY;
    for (const deadline of this.#holders.values()) first = Math.min(first, deadline);
    const delay = Math.max(1, first - this.#host.world.clock.monotonic());
    this.#timer = this.#host.world.timers.after(delay, () => {
      this.#timer = null;
      this.#giveUp();
      this.#arm();
    });
  }

  #giveUp(): void {
    const now = this.#host.world.clock.monotonic();
    for (const [holder, deadline] of [...this.#holders]) {
      if (deadline > now) continue;
      this.#holders.delete(holder);
      this.#refusing = true;
      holder.release();
      this.#refusing = false;
    }
  }

  #close(): void {
    this.#timer?.cancel();
    this.#holders.clear();
  }
}
