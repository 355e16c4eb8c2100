import { outcomeOf } from '../../../client/errors.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import type { Missing } from '../../../commands/cross-group/format.ts';
import { SLOT_LOCKED } from '../../../commands/cross-group/scope.ts';
import { STATISTICS_CHANGED } from '../../../commands/search/merge-parts.ts';
import { isError, type Reply } from '../../../resp/reply.ts';
import { TRANSFERRING } from '../../../server/errors.ts';
import { Attempt } from '../../../slots/commit/attempt.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { LockTimeout } from './lock-timeout.ts';
import { type Pinger, ping, silentGroups } from './pings.ts';
import { type Needs, Plan, searches } from './plan.ts';
import { readAtOnce, readEach } from './read-round.ts';
import { mayBeForPrefetch, Reruns } from './reruns.ts';
import {
  ABORTED,
  AGAIN,
  aborted,
  BEHIND_STUCK_LOCK,
  committed,
  type Detach,
  type Division,
  inDoubt,
  isOversized,
  notWithLoans,
  OVERSIZED,
  type Result,
  SLOT_IN_MOVE,
  unavailable,
} from './result.ts';
import { type Definitions, withStatistics } from './search-statistics.ts';
import {
  type GroupAnswer,
  type GroupPart,
  type Operation,
  operation,
  type Steps,
  type Word,
  type Work,
} from './work.ts';

/** Rounds of a read without locks, before it takes them. */
const OPTIMISTIC_ROUNDS = 3;
/** After so many reruns, a script lets the commands that wait for its locks go first. */
const RERUNS_PER_LOCK = 16;
/** Beyond this many bytes from one group, it pays to find out first where the large values are. */
const SMALL_LOAN: number = 64 * 1024;
/**
 * In election timeouts: how old a group's last answer may be when others are locked for it, and how old
 * the home's may be when `decide` is sent.
 */
const FRESH_FOR_LOCKS = 0.1;
const FRESH_FOR_DECISION = 0.5;

interface LockTerms {
  readonly elections: number;
  readonly bytes?: number;
  readonly letsExpire: boolean;
}

export interface Cluster extends Definitions, Pinger {
  readonly table: CommandTable;
  readonly view: SlotView;
  /** An index that the group has applied. */
  applied(group: string): number;
  newId(): string;
}

/** Changes the home's part by what the other groups' checks have found. A result ends the transaction. */
export type Completion = (part: GroupPart, checked: readonly Reply[]) => GroupPart | Result;

/** Runs the work of one command, and remembers for the next attempt what has stopped the last. */
export class Transaction {
  readonly #cluster: Cluster;
  readonly needs: Needs;
  #reruns: Reruns | null = null;
  #plan: Plan | undefined;
  /** The sizes of its keys are `needed` once a group has had too much to lend. */
  #sizes: 'unknown' | 'needed' | 'known' = 'unknown';
  /** The time is chosen before the decision, which takes a lock at the home and another round. */
  #fixesTime = false;
  readonly #lockTimeout: LockTimeout = new LockTimeout();
  #rerunsWhenBusy = 0;
  /** When a script has last got further. Its timeout counts from then, since its limits count work. */
  progressedAt: number = Number.NEGATIVE_INFINITY;
  /** When it has last given up locks because of an obstacle that may last. */
  yieldedAt: number = Number.NEGATIVE_INFINITY;
  /** Locks are taken one by one, the home's too. */
  isOrdered = false;
  /** Locks are taken without a ping, and at the home too if it has checks. */
  isUrgent = false;
  /** Of a pop: the elements of the key that it has last chosen. */
  backlog = 0;
  /** Null: the client waits for everything. */
  detach: Detach | null = null;

  constructor(cluster: Cluster, seed: number) {
    this.#cluster = cluster;
    this.needs = { keys: new Map(), patterns: [], home: undefined, seed };
  }

  plan(work: Work, needs: Needs = this.needs): Plan {
    const { view } = this.#cluster;
    if (this.#plan?.isFor(view, work, needs) !== true) this.#plan = new Plan(view, work, needs);
    const plan = this.#plan;
    const { lentPatterns } = plan;
    if (lentPatterns.length === 0) return plan;
    needs.patterns.push(...lentPatterns);
    return this.plan(work, needs);
  }

  *run(work: Work, complete?: Completion): Steps<Result> {
    const plan = this.plan(work);
    const { unserved } = plan;
    if (unserved !== null)
      return this.#dropPrefetched() ? AGAIN : { kind: 'later', error: unserved };
    // Otherwise the measurement would again meet the locks of the attempt before it.
    if (this.#sizes === 'needed') return yield* this.#measure(plan);
    for (let round = 0; plan.isRead && round < OPTIMISTIC_ROUNDS; round++) {
      const result = yield* this.#readWork(work);
      if (result !== null) return result;
    }
    if (!work.operations.some(searches)) return yield* this.#commit(work, plan, complete);
    if (plan.isRead) return yield* this.#readLocked(work, plan);
    const scored = yield* withStatistics(this.#cluster, work, false, (asking) => this.peek(asking));
    return 'kind' in scored ? scored : yield* this.#commit(scored, this.plan(scored), complete);
  }

  /** One round of a read. Null: it must be repeated. */
  *#readWork(work: Work): Steps<Result | null> {
    const isSpread = this.plan(work).parts.size > 1;
    const scored = isSpread
      ? yield* withStatistics(this.#cluster, work, true, (asking) => this.peek(asking))
      : work;
    if ('kind' in scored) return scored === AGAIN ? null : scored;
    const plan = this.plan(scored);
    const result = plan.unserved === null ? yield* this.#read(plan, plan.parts.size > 1) : AGAIN;
    return result?.kind === 'done' && result.replies.includes(STATISTICS_CHANGED) ? null : result;
  }

  #ping(groups: readonly string[], elections: number): Steps<GroupAnswer | null> {
    // The script may not need a silent group at all, so it would rather go on without its prefetch.
    return ping(this.#cluster, groups, elections, this.#reruns?.hasPrefetched === true);
  }

  /** Takes locks only once all groups that they would wait for have shown that they work. */
  *#lock(
    attempt: Attempt<GroupPart, GroupAnswer>,
    plan: Plan,
    locks: ReadonlyMap<string, GroupPart>,
  ): Steps<GroupAnswer | null> {
    if (locks.size === 0) return null;
    if (this.isUrgent) return yield* attempt.prepare(locks);
    const isOnlyLock = locks.size === 1 && attempt.prepared.size === 0;
    const awaited = [...plan.parts.keys()].filter((group) => !(isOnlyLock && locks.has(group)));
    return (yield* this.#ping(awaited, FRESH_FOR_LOCKS)) ?? (yield* attempt.prepare(locks));
  }

  /** Reads each group at a moment of its own. */
  *peek(work: Work): Steps<Result> {
    const plan = this.plan(work, { ...this.needs, keys: new Map(), patterns: [] });
    const { unserved } = plan;
    if (unserved !== null) return { kind: 'later', error: unserved };
    return (yield* this.#read(plan, false)) ?? AGAIN;
  }

  /** Peeks at the sizes of keys. If all are empty and `mustBeSure`, they were so at one moment. */
  *probe(work: Work, mustBeSure: () => boolean = () => true): Steps<Result> {
    const found = yield* this.peek(work);
    const isEmpty = found.kind === 'done' && !found.replies.some(Boolean);
    return isEmpty && this.plan(work).parts.size > 1 && mustBeSure()
      ? yield* this.run(work)
      : found;
  }

  /** Makes one round of a read without locks. */
  *readOnce(work: Work): Steps<Result> {
    const plan = this.plan(work);
    return (
      (plan.unserved === null && plan.isRead
        ? yield* this.#read(plan, plan.parts.size > 1)
        : null) ?? AGAIN
    );
  }

  /** Null: a key has changed, has expired or is locked. */
  *#read(plan: Plan, isAtomic: boolean): Steps<Result | null> {
    const groups = [...plan.parts.keys()];
    const parts = [...plan.parts].map(([group, part]) => ({
      group,
      part: this.#withLearned(part),
    }));
    const answers = yield* isAtomic
      ? readAtOnce(this.#cluster, parts, plan.showsTime())
      : readEach(parts);
    if (answers === null) return null;
    const failure = answers.find(({ status }) => status !== 'ok');
    if (failure?.status === 'changed' || failure?.status === 'busy') return null;
    if (failure !== undefined) return yield* this.failed(plan, failure);
    const replies = new Map(groups.map((group, i) => [group, answers[i]?.replies ?? []]));
    return { kind: 'done', replies: plan.replies(replies) };
  }

  /**
   * Keeps writers off while it reads. The steps stay out of the log, where every member would have to
   * search, and build its index first. The reads check for changes as ever, so a lost lock does no harm.
   */
  *#readLocked(work: Work, plan: Plan): Steps<Result> {
    const attempt = this.#attempt(plan);
    const timeout = this.#lockTimeout.elections * this.#cluster.electionTimeout;
    const locks = [...plan.parts].map(
      ([group, part]) => [group, { ...part, steps: [], timeout, letsExpire: true }] as const,
    );
    const failure = yield* this.#lock(attempt, plan, new Map(locks));
    let result = failure === null ? null : yield* this.failed(plan, failure);
    for (let round = 0; round < OPTIMISTIC_ROUNDS; round++) result ??= yield* this.#readWork(work);
    return yield* aborted(attempt, result ?? AGAIN);
  }

  /**
   * Locks all slots, and runs `check` in each group that has any. From their replies, `commands` makes the
   * internal write that each group commits. The locks get at least so many election timeouts, and on top of
   * that the time to store so many bytes.
   */
  *exchange(
    check: Operation,
    { elections, bytes = 0 }: Omit<LockTerms, 'letsExpire'>,
    commands: (replies: ReadonlyMap<string, Reply>) => Map<string, Word[]> | Result,
  ): Steps<Result> {
    const plan = this.plan({ operations: [{ ...check, isForAll: true, isCheck: true }] });
    return yield* this.#lockFirst(plan, { elections, bytes, letsExpire: true }, (found) => {
      const writes = commands(new Map([...found].map(([group, [reply = null]]) => [group, reply])));
      if ('kind' in writes) return writes;
      const parts = new Map<string, GroupPart>();
      for (const [group, part] of plan.parts) {
        const steps = [{ db: 0, words: writes.get(group) ?? [] }];
        parts.set(group, { ...part, terms: { ...part.terms, checks: 0 }, steps });
      }
      return { home: plan.home, parts, replies: (byGroup) => plan.replies(byGroup) };
    });
  }

  /**
   * Locks the keys of `checks`. From their replies, `extend` makes the work to commit: the same checks, and
   * writes to single keys among theirs. The locks get at least so many election timeouts.
   */
  *runChecked(
    checks: Work,
    elections: number,
    extend: (replies: readonly Reply[]) => Work | Result,
  ): Steps<Result> {
    const { view } = this.#cluster;
    const plan = this.plan(checks);
    return yield* this.#lockFirst(plan, { elections, letsExpire: false }, (found) => {
      const work = extend(plan.replies(found));
      return 'kind' in work ? work : new Plan(view, work, { ...this.needs, home: plan.home });
    });
  }

  /** Runs the checks of `plan` under exclusive locks, and commits the parts that their replies call for. */
  *#lockFirst(
    plan: Plan,
    { elections, bytes = 0, letsExpire }: LockTerms,
    divide: (found: ReadonlyMap<string, readonly Reply[]>) => Division | Result,
  ): Steps<Result> {
    const { home, unserved } = plan;
    if (unserved !== null) return { kind: 'later', error: unserved };
    this.isOrdered = true;
    this.#lockTimeout.raiseTo(elections);
    const attempt = this.#attempt({ home, hasWrites: true });
    const timeout = this.#lockTimeout.beyond(bytes) * this.#cluster.electionTimeout;
    const locking = ({ parts }: Division): Map<string, GroupPart> =>
      new Map(
        [...parts].map(([group, part]) => [
          group,
          { ...part, isShared: false, timeout, letsExpire },
        ]),
      );
    let failure = yield* this.#lock(attempt, plan, locking(plan));
    if (failure === null) {
      const found = [...attempt.prepared];
      if (found.some(([, answer]) => isOversized(answer)))
        return yield* aborted(attempt, OVERSIZED);
      const division = divide(new Map(found.map(([group, { replies }]) => [group, replies])));
      if ('kind' in division) return yield* aborted(attempt, division);
      const parts = locking(division);
      const writers = [...parts].filter(
        ([group, { steps, terms }]) => group !== home && steps.length !== terms.checks,
      );
      failure = yield* attempt.prepare(new Map(writers));
      if (parts.size > 1) failure ??= yield* this.#ping([home], FRESH_FOR_DECISION);
      failure ??= yield* attempt.decide(parts.get(home) as GroupPart);
      if (failure.status === 'ok') return yield* committed(attempt, division, failure, this.detach);
      if (attempt.isInDoubt) return inDoubt(attempt, failure, this.detach);
    }
    return yield* this.#abort(attempt, plan, failure);
  }

  *#abort(attempt: Attempt<GroupPart, GroupAnswer>, plan: Plan, cause: GroupAnswer): Steps<Result> {
    yield* attempt.abort();
    const result = yield* this.failed(plan, cause);
    if (result.kind === 'later' && attempt.prepared.size > 0) this.yieldedAt = this.#cluster.now();
    return result;
  }

  #attempt({ home, hasWrites }: Pick<Plan, 'home' | 'hasWrites'>): Attempt<GroupPart, GroupAnswer> {
    const { isOrdered } = this;
    return new Attempt({
      id: this.#cluster.newId(),
      home,
      since: this.#cluster.applied(home),
      isOrdered,
      isRead: !hasWrites,
      offsetOf: (group) => this.#cluster.contacts.offset(group, home),
    });
  }

  /** A script that finds another key keeps its locks, so that it finds the same one in its next run. */
  *#commit(work: Work, first: Plan, complete?: Completion): Steps<Result> {
    const { home } = first;
    const attempt = this.#attempt(first);
    const { view } = this.#cluster;
    const locked = new Map<string, string>();
    for (let plan = first; ; ) {
      const unfit =
        plan.lends && work.operations.find((one) => one.command.name === 'swapdb' || searches(one));
      if (unfit)
        return yield* aborted(attempt, { kind: 'failed', error: notWithLoans(unfit.command.name) });
      this.#fixesTime ||= plan.showsTime(home);
      let failure = yield* this.#lock(attempt, plan, this.#newLocks(plan, locked));
      const isShort = failure === null && this.#reruns?.hasShortLender(attempt.prepared.values());
      if (isShort && this.#dropPrefetched()) return yield* aborted(attempt, AGAIN);
      if (this.#fixesTime) failure ??= yield* attempt.fixTime();
      // The locks may have taken long. Until `decide` is sent, they can be released without the home.
      if (locked.size > 0) failure ??= yield* this.#ping([home], FRESH_FOR_DECISION);
      if (failure === null) {
        const part = this.#homePart(plan, attempt.prepared, complete);
        if ('kind' in part) return yield* aborted(attempt, part);
        const sentAt = this.#cluster.now();
        failure = yield* attempt.decide(part);
        if (failure.status === 'fenced' && !plan.hasWrites) this.#outlast(sentAt);
        if (failure.status === 'ok') return yield* committed(attempt, plan, failure, this.detach);
        if (attempt.isInDoubt) return inDoubt(attempt, failure, this.detach);
      }
      if (failure.status === 'expired' && !this.#fixesTime) {
        this.#fixesTime = true;
        continue;
      }
      if (failure.missing === undefined) return yield* this.#abort(attempt, plan, failure);
      const result = yield* this.#learn(failure.missing, [...attempt.prepared.values()]);
      plan = this.plan(work, { ...this.needs, home });
      const fits = plan.home === home && plan.unserved === null && view === this.#cluster.view;
      // No lock is kept while a further group has yet to show that it works.
      const added = [...plan.parts.keys()].filter((group) => group !== home && !locked.has(group));
      const keepsLocks =
        locked.size > 0 && silentGroups(this.#cluster, added, FRESH_FOR_LOCKS).length === 0;
      const yields = (this.#reruns?.count ?? 0) % RERUNS_PER_LOCK === 0;
      if (result !== AGAIN || !fits || !keepsLocks || yields)
        return yield* aborted(attempt, result);
    }
  }

  /** A slow read has lost its locks. Their timeout becomes its duration, which {@link failed} doubles. */
  #outlast(startedAt: number): void {
    const elections = (this.#cluster.now() - startedAt) / this.#cluster.electionTimeout;
    this.#lockTimeout.raiseTo(Math.ceil(elections));
  }

  #locksHome({ home, parts }: Plan): boolean {
    if (this.isOrdered || this.#fixesTime) return true;
    const hasChecks = parts.get(home)?.terms.checks !== undefined;
    return parts.size > 1 && (this.needs.keys.size > 0 || (this.isUrgent && hasChecks));
  }

  /** The parts that are not prepared as the plan has them. `locked` remembers those that are. */
  #newLocks(plan: Plan, locked: Map<string, string>): Map<string, GroupPart> {
    const parts = new Map<string, GroupPart>();
    const locksHome = this.#locksHome(plan);
    const timeout = this.#lockTimeout.within(plan.weight) * this.#cluster.electionTimeout;
    for (const [group, planned] of plan.parts) {
      if (group === plan.home && !locksHome) continue;
      const part = group === plan.home ? plan.homeLock : planned;
      // Within one map, a part changes only because more keys go to the home.
      const extent = `${part.terms.keys?.length} ${this.needs.patterns.length} ${part.steps.length} ${part.isShared}`;
      if (locked.get(group) === extent) continue;
      locked.set(group, extent);
      const isLimited = plan.lends && this.#sizes !== 'known' && this.needs.patterns.length === 0;
      const terms = isLimited ? { ...part.terms, maxLoan: SMALL_LOAN } : part.terms;
      parts.set(group, {
        isShared: part.isShared,
        isBatch: part.isBatch,
        terms,
        watches: part.watches,
        steps: part.steps,
        timeout,
      });
    }
    return parts;
  }

  #homePart(
    plan: Plan,
    prepared: ReadonlyMap<string, GroupAnswer>,
    complete?: Completion,
  ): GroupPart | Result {
    const part = this.#withLearned(plan.parts.get(plan.home) as GroupPart);
    const answers = [...prepared.values()];
    if (complete !== undefined && answers.some(isOversized)) return OVERSIZED;
    if (complete !== undefined)
      return complete(
        part,
        answers.flatMap(({ replies }) => replies),
      );
    const loans = answers.flatMap(({ loan }) => loan ?? []);
    if (loans.length === 0) return part;
    const values = loans.map(({ group }) => prepared.get(group)?.changes?.get(group)).join('');
    return { ...part, terms: { ...part.terms, loans }, values };
  }

  #withLearned(part: GroupPart): GroupPart {
    return this.#reruns === null
      ? part
      : { ...part, terms: { ...part.terms, ...this.#reruns.terms } };
  }

  /** What follows from an answer that has ended an attempt without any effect. */
  *failed(plan: Plan, answer: GroupAnswer): Steps<Result> {
    const { status, reason, missing, replies, pinged } = answer;
    if (missing !== undefined) return yield* this.#learn(missing, []);
    if (mayBeForPrefetch(answer) && this.#dropPrefetched()) return AGAIN;
    if (reason === 'watch') return { kind: 'watch' };
    if (reason === 'check') return { kind: 'check', replies };
    if (reason === 'large') return yield* this.#measure(plan);
    if (reason === 'paused') return { kind: 'paused', error: SLOT_LOCKED };
    if (reason === 'stuck') return BEHIND_STUCK_LOCK;
    if (status === 'moved') return SLOT_IN_MOVE;
    if (reason === 'oversized') return OVERSIZED;
    const error = replies.find(isError) ?? ABORTED;
    // The attempt is over either way. The error only tells whether another one is worth making.
    if (status === 'refused' || (status === 'unknown' && outcomeOf(error) !== 'unknown')) {
      return error.text === TRANSFERRING.text
        ? { kind: 'later', error: ABORTED }
        : { kind: 'failed', error };
    }
    if (pinged !== undefined) return { kind: 'later', error: unavailable(pinged) };
    if (status !== 'busy') {
      // A run that has outlasted its locks gets longer ones, and the time to use them.
      if (status === 'fenced' && this.#reruns !== null && this.#lockTimeout.canGrow)
        this.progressedAt = this.#cluster.now();
      this.#lockTimeout.double();
      return { kind: 'again', error: ABORTED };
    }
    // A script's new key may be in a group where it could not wait. The next attempt can.
    const reruns = this.#reruns?.count ?? 0;
    const kind = this.isOrdered && reruns === this.#rerunsWhenBusy ? 'later' : 'again';
    this.#rerunsWhenBusy = reruns;
    this.isOrdered = true;
    return { kind, error: SLOT_LOCKED };
  }

  *#learn(missing: Missing, prepared: readonly GroupAnswer[]): Steps<Result> {
    this.#reruns ??= new Reruns(this.#cluster, this.needs);
    const lentBytes = prepared.reduce((sum, { loan }) => sum + (loan?.memory ?? 0), 0);
    const result = yield* this.#reruns.learn(missing, lentBytes);
    this.progressedAt = this.#cluster.now();
    return result;
  }

  #dropPrefetched(): boolean {
    this.#plan = undefined;
    return this.#reruns?.dropPrefetched() === true;
  }

  /** Makes the group with the most bytes the home. */
  *#measure(plan: Plan): Steps<Result> {
    this.#sizes = 'needed';
    const keys = plan.jointKeys;
    const { table } = this.#cluster;
    const operations = keys.map(({ db, key }) => operation(table, db, ['memory', 'usage', key]));
    const sizes = yield* this.peek({ operations, original: [] });
    if (sizes.kind !== 'done') return sizes;
    const bytes = new Map<string, number>();
    for (const [i, group] of keys.map(plan.ownerOf).entries())
      bytes.set(group, (bytes.get(group) ?? 0) + (Number(sizes.replies[i]) || 0));
    const total = [...bytes.values()].reduce((sum, size) => sum + size, 0);
    this.needs.home = [...bytes].sort((a, b) => b[1] - a[1])[0]?.[0];
    this.#lockTimeout.raiseTo(this.#lockTimeout.within(total));
    this.#sizes = 'known';
    return AGAIN;
  }
}
