import { type MonotonicMs, NO_NODE } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { Timer } from '../../world/world.ts';
import { LOADING, NO_LEADER } from '../errors.ts';
import { holdHasEnded } from '../node/hold-time.ts';
import type { Shared } from '../node/shared.ts';
import type { Holder } from '../session/holder.ts';

/** In ms, once the hold time is over and an election is given more time. */
const RECHECK_INTERVAL = 100;

interface Wait {
  since: MonotonicMs;
  /** In ms, whatever `raft.election-hold` is. */
  readonly atLeast: number;
}

/**
 * Clients whose command waits for a leader. Clients give up on a quick CLUSTERDOWN; held for the
 * length of an election, they notice nothing.
 */
export class ElectionHold {
  readonly #host: Shared;
  readonly #holders: Map<Holder, Wait> = new Map();
  #timer: Timer | null = null;
  /** The feature level at the end of the last turn. */
  #level = 0;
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

  hold(holder: Holder, args: Args, atLeast: number = 0): boolean {
    if (Math.max(this.#host.settings.raftElectionHold, atLeast) === 0 || this.#refusing)
      return false;
    holder.hold(args);
    this.#holders.set(holder, { since: this.#host.now(), atLeast });
    this.#arm();
    return true;
  }

  /**
   * For a command above the feature level. A node that starts knows the cluster's level only once it has
   * applied its log, so the command waits for that. Returns null if it is held, or else its reply.
   */
  holdForLevel(holder: Holder, args: Args, refusal: ErrorReply): ErrorReply | null {
    const { replica } = this.#host.node;
    if (replica === null || !replica.levels.isBehind(replica.applied)) return refusal;
    if (this.hold(holder, args)) return null;
    return replica.leader === NO_NODE ? NO_LEADER : LOADING;
  }

  holdForTurn(holder: Holder, args: Args): void {
    holder.hold(args);
    this.#forTurn.add(holder);
    this.#host.node.replica?.turns.request();
  }

  #turnEnded(replica: Replica): void {
    const { level } = replica.keyspace;
    const hasRisen = level > this.#level;
    this.#level = level;
    if (hasRisen || (replica.servesReads && replica.raft.acceptsProposals)) this.retry();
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
    for (const [holder, { since }] of held) {
      holder.release();
      const wait = this.#holders.get(holder);
      if (wait !== undefined) wait.since = since;
    }
  }

  /** Gives up the commands that have waited for too long. */
  #giveUp(): void {
    const { node, settings } = this.#host;
    const now = this.#host.now();
    for (const [holder, { since, atLeast }] of [...this.#holders]) {
      if (now - since < atLeast || !holdHasEnded(node.replica, settings, now - since)) continue;
      this.#holders.delete(holder);
      this.#refusing = true;
      holder.release();
      this.#refusing = false;
    }
  }

  #arm(): void {
    if (this.#timer !== null || this.#holders.size === 0) return;
    const { world, settings } = this.#host;
    let first = Number.POSITIVE_INFINITY;
    for (const { since, atLeast } of this.#holders.values())
      first = Math.min(first, since + Math.max(settings.raftElectionHold, atLeast));
    const left = first - this.#host.now();
    this.#timer = world.timers.after(left > 0 ? Math.max(1, left) : RECHECK_INTERVAL, () => {
      this.#timer = null;
      this.#giveUp();
      this.#arm();
    });
  }

  #close(): void {
    this.#timer?.cancel();
    this.#holders.clear();
  }
}
