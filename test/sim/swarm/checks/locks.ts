import { Attempt } from '../../../../src/slots/commit/attempt.ts';
import type { Lock } from '../../../../src/slots/commit/ledger.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';
import { canCall } from './links.ts';

/** Milliseconds in which a coordinator may still trust the last answer of a group that has stopped. */
const TRUST = 500;
/** Milliseconds after which a lock is also in doubt if its deciding group is only slow. */
const OLD = 1000;
/** Milliseconds after which a leader without a majority has stepped down, and answers no ping. */
const STEPPED_DOWN = 2500;

export function locksOf({ leader }: Group): Lock[] {
  return [...(leader?.replica?.keyspace.crossGroup.ledger.locks.values() ?? [])];
}

/** Tells the locks that no design could end from those that should not be there. */
export class Locks {
  readonly #run: Run;
  /** Since when a group has had no running majority, by its id. */
  readonly #stoppedAt: Map<string, number> = new Map();
  /** The ids of transactions that began long after their deciding group had stopped. */
  readonly #hopeless: Set<string> = new Set();
  /** By group: when a lock was first asked for although the group had long stopped. */
  readonly #askedAt: Map<string, number> = new Map();
  readonly #seenAt: Map<string, number> = new Map();
  readonly #inDoubt: Set<string> = new Set();
  /** How long the longest line for locks would take, at each poll over slow links. */
  readonly #lines: { readonly at: number; readonly milliseconds: number }[] = [];
  /** The longest round trip between two nodes, while all links are slow. */
  roundTrip = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  /** Notes the first call of each transaction, until the returned function is called. */
  watchAttempts(): () => void {
    const { prepare } = Attempt.prototype;
    const begun = new WeakSet<object>();
    const begins = ({ id, home, group }: Pick<Lock, 'id' | 'home'> & { group: string }): void => {
      const { now } = this.#run;
      // A group may have come back since the last poll.
      if (this.#stoppedAt.has(home)) this.#noteStopped();
      if (now > (this.#stoppedAt.get(home) ?? now) + TRUST) this.#hopeless.add(id);
      if (group !== home) this.#checkRequest(home);
    };
    Attempt.prototype.prepare = function* (parts) {
      const flow = prepare.call(this, parts);
      let step = flow.next();
      if (!step.done && !begun.has(this)) begins(step.value[0]);
      begun.add(this);
      while (!step.done) step = flow.next(yield step.value);
      return step.value;
    };
    return () => {
      Attempt.prototype.prepare = prepare;
    };
  }

  /**
   * A lock that is rightly in doubt may hide these from the clients, so they are judged directly. One burst
   * passes, because a coordinator that was paused reads old answers as new.
   */
  #checkRequest(home: string): void {
    const { now } = this.#run;
    const stoppedAt = this.#stoppedAt.get(home) ?? now;
    if (now < stoppedAt + STEPPED_DOWN) return;
    const first = this.#askedAt.get(home) ?? 0;
    if (first < stoppedAt) this.#askedAt.set(home, now);
    else if (now > first + TRUST)
      this.#run.fail(
        'error',
        `locks are taken for a group that cannot decide, for ${home} has been down since ${stoppedAt.toFixed(0)} ms`,
      );
  }

  /** Returns the locks of writes that were under way when their deciding group went out of reach. */
  poll(): Lock[] {
    const { fleet, now } = this.#run;
    this.#noteStopped();
    if (this.roundTrip > 0) {
      const lengths = fleet.groups.map(
        ({ leader }) => leader?.server?.services.sharding.locks.count ?? 0,
      );
      this.#lines.push({ at: now, milliseconds: 2 * this.roundTrip * Math.max(0, ...lengths) });
    }
    return fleet.groups.flatMap((group) => this.#inDoubtAt(group));
  }

  #noteStopped(): void {
    const { fleet, now } = this.#run;
    const running = fleet.nodes.flatMap(({ machine, members }) =>
      machine.isPaused ? [] : members,
    );
    for (const { id, clusterId, voters } of fleet.groups) {
      const { length } = running.filter((member) => member.clusterId === clusterId);
      if (2 * length > voters.length) this.#stoppedAt.delete(id);
      else if (!this.#stoppedAt.has(id)) this.#stoppedAt.set(id, now);
    }
  }

  /** Milliseconds that the longest line between these times needs, at two round trips for each waiter. */
  lineTime({ start, end }: { readonly start: number; readonly end: number }): number {
    const lines = this.#lines.filter(({ at }) => at >= start && at <= end);
    return lines.reduce((longest, { milliseconds }) => Math.max(longest, milliseconds), 0);
  }

  /** A lock stays in doubt until it ends, because its group needs some time to ask again. */
  #inDoubtAt(group: Group): Lock[] {
    const { availability, fleet, now } = this.#run;
    const { leader } = group;
    const locks = locksOf(group);
    for (const { id, home, isRead } of locks) {
      const decider = fleet.groups.find((one) => one.id === home);
      if (!this.#seenAt.has(id)) this.#seenAt.set(id, now);
      const isOld = now > this.#seenAt.get(id) + OLD;
      const isInReach =
        decider !== undefined &&
        availability.serves(decider, leader) &&
        (decider === group || canCall(group, decider)) &&
        !(isOld && availability.isSlow(decider, leader));
      if (!isInReach && !isRead && !this.#hopeless.has(id)) this.#inDoubt.add(id);
    }
    return locks.filter(({ id }) => this.#inDoubt.has(id));
  }
}
