/** What a group's leader does about transactions whose coordinator may be dead. Both are safe at any time. */
import { announce } from './attempt.ts';
import type { Flow } from './calls.ts';
import type { Decision, Lock } from './ledger.ts';

/** Asks the home. Without its answer the lock stays, however old it is. */
export function* resolveLock(self: string, { id, home }: Pick<Lock, 'id' | 'home'>): Flow<void> {
  const [answer] = yield [{ kind: 'inquire', group: home, id }];
  if (answer?.status === 'ok')
    yield [{ kind: 'commit', group: self, id, changes: answer.changes?.get(self) ?? '' }];
  else if (answer?.status === 'fenced') yield [{ kind: 'abort', group: self, id }];
}

/** At the home: makes sure that the writers have a commit, so that it can be forgotten. */
export function* completeDecision(
  self: string,
  { id, writers }: Pick<Decision, 'id' | 'writers'>,
  changes: ReadonlyMap<string, string>,
): Flow<void> {
  if (writers.length === 0) yield [{ kind: 'forget', group: self, id }];
  else yield* announce({ id, home: self, writers }, { status: 'ok', changes });
}
