import { LIMITS } from '../../../base/limits.ts';
import { keptChanges } from '../../../commands/cross-group/records.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Flow } from '../../../slots/commit/calls.ts';
import type { Decision, Lock } from '../../../slots/commit/ledger.ts';
import { completeDecision, resolveLock } from '../../../slots/commit/recovery.ts';
import type { GroupsHost } from '../host.ts';
import { isGone } from '../proxy/policy.ts';
import type { Routes } from '../slot-store.ts';
import type { Caller } from './caller.ts';

/** Stands for the home of all decisions, which may wait for any group. */
const DECISIONS = '';

/** On a leader: finishes the transactions that their coordinators have left. */
export class Resolver {
  readonly #host: GroupsHost;
  readonly #store: Routes;
  readonly #caller: Caller;
  /** When each record was first seen, by the monotonic clock. The log's may stand still. */
  readonly #seenAt: WeakMap<Lock | Decision, number> = new WeakMap();
  /** When a record that has been looked into is next due. */
  readonly #dueAt: WeakMap<Lock | Decision, number> = new WeakMap();
  readonly #asking: WeakSet<Lock> = new WeakSet();
  /** The recoveries under way, by the home that they ask, so that a silent one holds up no others. */
  readonly #running: Map<string, number> = new Map();
  /** Times that a lock was held for so long that its home was asked. */
  inquiries = 0;

  constructor(host: GroupsHost, store: Routes, caller: Caller) {
    this.#host = host;
    this.#store = store;
    this.#caller = caller;
    host.events.memberTick.add((replica) => this.#look(replica));
  }

  #look({ keyspace }: Replica): void {
    const { locks, decisions } = keyspace.crossGroup.ledger;
    const view = this.#store.lastView;
    if (locks.size + decisions.size === 0 || view === null || this.#store.leader === null) return;
    const { self } = view.state;
    for (const lock of locks.values()) {
      const hasNoHome = lock.isRead !== true && isGone(view, lock.home);
      // An inquiry that is under way will get no answer.
      if (hasNoHome && this.#asking.delete(lock)) this.#dueAt.set(lock, 0);
      // These end without an inquiry, so they do not wait behind those that their home leaves unanswered.
      const asked = hasNoHome || lock.isRead === true ? self : lock.home;
      if (!this.#isDue(lock, asked, lock.timeout)) continue;
      if (!hasNoHome) this.#asking.add(lock);
      this.inquiries++;
      this.#run(lock, asked, hasNoHome ? this.#giveUp(self, lock) : resolveLock(self, lock));
    }
    const { raftElectionTimeout, raftProxyResponseTimeout } = this.#host.settings;
    // A decision that is left over costs only its room, but without room the group decides nothing.
    const isFull = decisions.size >= LIMITS.decisions;
    const timeout = isFull ? raftElectionTimeout : raftProxyResponseTimeout;
    for (const decision of decisions.values()) {
      if (!this.#isDue(decision, DECISIONS, timeout)) continue;
      const writers = decision.writers.filter((group) => group !== self && !isGone(view, group));
      const changes = keptChanges(keyspace, decision);
      this.#run(decision, DECISIONS, completeDecision(self, { ...decision, writers }, changes));
    }
  }

  #isDue(record: Lock | Decision, home: string, timeout: number): boolean {
    const now = this.#host.now();
    const seenAt = this.#seenAt.get(record) ?? now;
    this.#seenAt.set(record, seenAt);
    const dueAt = this.#dueAt.get(record) ?? seenAt + timeout;
    return dueAt <= now && (this.#running.get(home) ?? 0) < LIMITS.recoveries;
  }

  #run(record: Lock | Decision, home: string, flow: Flow<void>): void {
    this.#count(home, 1);
    this.#dueAt.set(record, Number.POSITIVE_INFINITY);
    this.#caller.run(flow, 'recovery', () => {
      this.#count(home, -1);
      this.#dueAt.set(record, this.#host.now() + this.#host.settings.raftElectionTimeout);
    });
  }

  #count(home: string, change: number): void {
    const count = (this.#running.get(home) ?? 0) + change;
    if (count === 0) this.#running.delete(home);
    else this.#running.set(home, count);
  }

  /** A group that leaves in order has no decisions. Those of one that was seized are lost with its keys. */
  *#giveUp(self: string, { id, home }: Lock): Flow<void> {
    this.#host.logger.warning(
      `Aborting transaction ${id}: group ${home}, which was to decide it, is no longer in the cluster. ` +
        'If that group was seized, others may have applied their parts',
    );
    yield [{ kind: 'abort', group: self, id }];
  }
}
