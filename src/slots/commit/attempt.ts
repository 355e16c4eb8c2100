import { assert } from '../../base/assert.ts';
import type { Answer, Call, Flow, Part } from './calls.ts';
import { overlap, type Span, shifted, type Timing } from './time.ts';

type Prepare<P extends Part> = Extract<Call<P>, { kind: 'prepare' }>;

export interface AttemptSetup {
  /** Never used twice. */
  readonly id: string;
  /** The group whose log has the decision. */
  readonly home: string;
  /** An index that the home has applied. */
  readonly since: number;
  /** Groups are locked one by one, so that each call may wait. Otherwise all at once, which is faster. */
  readonly isOrdered: boolean;
  /** The transaction writes nothing. */
  readonly isRead: boolean;
  /** Milliseconds by which a group's clock is ahead of the home's; undefined if one of them tells no time. */
  offsetOf(group: string): number | undefined;
}

/**
 * A coordinator's attempt at a transaction: {@link prepare}, {@link decide}, then {@link commit}
 * or {@link abort}. It may die between any two calls: see recovery.ts.
 */
export class Attempt<P extends Part, A extends Answer> {
  readonly #setup: AttemptSetup;
  /** The groups that may hold a lock, with their last parts. */
  readonly #asked: Map<string, P> = new Map();
  #state: 'open' | 'failed' | 'committed' | 'in-doubt' = 'open';
  /** Set from {@link fixTime} until more locks are taken. */
  #fixed: Timing | undefined;
  /** The answers of the groups that have locked. */
  readonly prepared: Map<string, A> = new Map();

  constructor(setup: AttemptSetup) {
    this.#setup = setup;
  }

  /** Returns the answer of a group that has not locked, or null. It may be repeated with larger parts. */
  *prepare(parts: ReadonlyMap<string, P>): Flow<A | null, P, A> {
    assert(this.#state === 'open', 'locks are taken before the decision');
    const { id, home, isOrdered, isRead } = this.#setup;
    this.#fixed = undefined;
    const groups = [...parts.keys()].sort();
    for (const batch of isOrdered ? groups.map((group) => [group]) : [groups]) {
      const calls = batch.map((group): Prepare<P> => {
        const mayWait = batch.length === 1 && this.#mayWaitAt(group);
        return { kind: 'prepare', group, id, home, part: parts.get(group) as P, mayWait, isRead };
      });
      const failure = yield* this.#ask(calls);
      if (failure !== null) return failure;
    }
    return null;
  }

  /**
   * Chooses the transaction's time, and has the parts run again at that time. No deadline can then get
   * between them and the decision. Returns the answer of a group that has failed, or null.
   */
  *fixTime(): Flow<A | null, P, A> {
    const { id, home } = this.#setup;
    assert(this.#state === 'open' && this.prepared.has(home), 'a time is fixed under all locks');
    const common = this.#timing;
    if (common === undefined) return null;
    const { time, offsets } = common;
    this.#fixed = { ...common, until: undefined, isFixed: true };
    const others = [...this.#asked].filter(([group]) => group !== home);
    return yield* this.#ask(
      others.map(([group, part]) => {
        const timing = { time: time + (offsets?.[group] ?? 0), isFixed: true };
        return { kind: 'prepare', group, id, home, part, mayWait: false, timing };
      }),
    );
  }

  *#ask(calls: readonly Prepare<P>[]): Flow<A | null, P, A> {
    const answers = calls.length === 0 ? [] : yield calls;
    for (const [i, { group, part }] of calls.entries()) {
      const answer = answers[i] as A;
      if (answer.status === 'ok') this.prepared.set(group, answer);
      if (answer.status === 'ok' || answer.status === 'unknown') this.#asked.set(group, part);
    }
    const failure = answers.find(({ status }) => status !== 'ok');
    if (failure !== undefined) this.#state = 'failed';
    return failure ?? null;
  }

  /** What the prepared parts' spans have in common. It is undefined if a group is below feature level 4. */
  get #timing(): Timing | undefined {
    const spans: Span[] = [];
    let offsets: Record<string, number> | undefined;
    for (const [group, { span }] of this.prepared) {
      const offset = this.#setup.offsetOf(group);
      if (span === undefined || offset === undefined) return undefined;
      spans.push(shifted(span, -offset));
      if (offset !== 0) offsets = { ...offsets, [group]: offset };
    }
    if (spans.length === 0) return undefined;
    return offsets === undefined ? overlap(spans) : { ...overlap(spans), offsets };
  }

  /** Runs the home's part. `ok`: the transaction has committed. After a refusal it may be tried again. */
  *decide(part: P): Flow<A, P, A> {
    assert(this.#state === 'open', 'a transaction commits once, and only with all its locks');
    const { id, home: group, since, isRead } = this.#setup;
    const mayWait = this.#mayWaitAt(group);
    const writers = this.#writers;
    const timing = this.#fixed ?? this.#timing;
    const call = { kind: 'decide', group, id, since, writers, part, mayWait, timing } as const;
    let answer = (yield [call])[0] as A;
    if (isRead && answer.status === 'ok') answer = (yield* this.#verify()) ?? answer;
    if (answer.status === 'ok') this.#state = 'committed';
    else if (answer.status === 'unknown') this.#state = isRead ? 'failed' : 'in-doubt';
    return answer;
  }

  /** The values of a read held together only if its locks have lasted. Returns a failed answer, or null. */
  *#verify(): Flow<A | null, P, A> {
    const { id, home } = this.#setup;
    // A group that tells no time is below feature level 4, and keeps its lock until the home agrees.
    const calls = [...this.prepared]
      .filter(([group, { span }]) => group !== home && span !== undefined)
      .map(([group]): Call<P> => ({ kind: 'verify', group, id }));
    const answers = calls.length === 0 ? [] : yield calls;
    return answers.find(({ status }) => status !== 'ok') ?? null;
  }

  /** What recovery knows it by. */
  get name(): { readonly id: string; readonly home: string } {
    return { id: this.#setup.id, home: this.#setup.home };
  }

  /** Whether the transaction may have committed, although the home has not said so. */
  get isInDoubt(): boolean {
    return this.#state === 'in-doubt';
  }

  /** Tells the other groups of the `decision`. Returns the answers of those that write. */
  *commit(decision: A): Flow<ReadonlyMap<string, A>, P, A> {
    assert(this.#state === 'committed', 'only the home decides');
    const { id, home } = this.#setup;
    const writers = this.#writers;
    yield [...this.#asked.keys()]
      .filter((group) => group !== home && !writers.includes(group))
      .map((group) => ({ kind: 'abort', group, id }));
    return yield* announce<A>({ id, home, writers }, decision);
  }

  /** Releases the locks, unless the home may have committed: then the groups find that out themselves. */
  *abort(): Flow<void, P, A> {
    assert(this.#state !== 'committed', 'a commit is final');
    if (this.#state === 'in-doubt') return;
    this.#state = 'failed';
    yield [...this.#asked.keys()].map((group) => ({ kind: 'abort', group, id: this.#setup.id }));
  }

  get #writers(): string[] {
    return [...this.#asked]
      .filter(([group, { isShared }]) => !isShared && group !== this.#setup.home)
      .map(([group]) => group);
  }

  /** A transaction waits only above all groups in which it has locks, so waits form no cycle. */
  #mayWaitAt(group: string): boolean {
    return [...this.#asked.keys()].every((held) => held < group);
  }
}

interface Committed {
  readonly id: string;
  readonly home: string;
  readonly writers: readonly string[];
}

/** Lets the writers apply a commit. Once all have, the home may forget it. */
export function* announce<A extends Answer>(
  { id, home, writers }: Committed,
  decision: Answer,
): Flow<ReadonlyMap<string, A>, never, A> {
  if (writers.length === 0) return new Map();
  const answers = yield writers.map((group) => commitCall(group, id, decision));
  if (answers.every(({ status }) => status === 'ok')) yield [{ kind: 'forget', group: home, id }];
  return new Map(writers.map((group, i) => [group, answers[i] as A]));
}

export function commitCall(group: string, id: string, { changes, times }: Answer): Call {
  return { kind: 'commit', group, id, changes: changes?.get(group) ?? '', time: times?.[group] };
}
