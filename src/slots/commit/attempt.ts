import { assert } from '../../base/assert.ts';
import type { Answer, Call, Flow, Part } from './calls.ts';

export interface AttemptSetup {
  /** Never used twice. */
  readonly id: string;
  /** The group whose log has the decision. */
  readonly home: string;
  /** An index that the home has applied. */
  readonly since: number;
  /** Groups are locked one by one, so that each call may wait. Otherwise all at once, which is faster. */
  readonly isOrdered: boolean;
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
  /** The answers of the groups that have locked. */
  readonly prepared: Map<string, A> = new Map();

  constructor(setup: AttemptSetup) {
    this.#setup = setup;
  }

  /** Returns the answer of a group that has not locked, or null. It may be repeated with larger parts. */
  *prepare(parts: ReadonlyMap<string, P>): Flow<A | null, P, A> {
    assert(this.#state === 'open', 'locks are taken before the decision');
    const { id, home, isOrdered } = this.#setup;
    const groups = [...parts.keys()].sort();
    for (const batch of isOrdered ? groups.map((group) => [group]) : [groups]) {
      const calls = batch.map((group): Call<P> => {
        const mayWait = batch.length === 1 && this.#mayWaitAt(group);
        return { kind: 'prepare', group, id, home, part: parts.get(group) as P, mayWait };
      });
      const answers = yield calls;
      for (const [i, group] of batch.entries()) {
        const answer = answers[i] as A;
        if (answer.status === 'ok') this.prepared.set(group, answer);
        if (answer.status === 'ok' || answer.status === 'unknown')
          this.#asked.set(group, parts.get(group) as P);
      }
      const failure = answers.find(({ status }) => status !== 'ok');
      if (failure === undefined) continue;
      this.#state = 'failed';
      return failure;
    }
    return null;
  }

  /** Runs the home's part. `ok`: the transaction has committed. After `refused` it may be tried again. */
  *decide(part: P): Flow<A, P, A> {
    assert(this.#state === 'open', 'a transaction commits once, and only with all its locks');
    const { id, home: group, since } = this.#setup;
    const mayWait = this.#mayWaitAt(group);
    const writers = this.#writers;
    const answer = (yield [{ kind: 'decide', group, id, since, writers, part, mayWait }])[0] as A;
    if (answer.status === 'ok') this.#state = 'committed';
    else if (answer.status === 'unknown') this.#state = 'in-doubt';
    return answer;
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
  { changes }: Answer,
): Flow<ReadonlyMap<string, A>, never, A> {
  if (writers.length === 0) return new Map();
  const answers = yield writers.map((group) => ({
    kind: 'commit',
    group,
    id,
    changes: changes?.get(group) ?? '',
  }));
  if (answers.every(({ status }) => status === 'ok')) yield [{ kind: 'forget', group: home, id }];
  return new Map(writers.map((group, i) => [group, answers[i] as A]));
}
