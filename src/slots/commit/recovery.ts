/** What a group's leader does about transactions whose coordinator may be dead. Both are safe at any time. */
import { announce, commitCall } from './attempt.ts';
import type { Flow } from './calls.ts';
import type { Decision, Lock } from './ledger.ts';

/** Asks the home. Without its answer the lock of a write stays, however old it is. */
export function* resolveLock(
  self: string,
  { id, home, isRead }: Pick<Lock, 'id' | 'home' | 'isRead'>,
): Flow<void> {
  if (isRead === true) {
    yield [{ kind: 'abort', group: self, id }];
    return;
  }
  const [answer] = yield [{ kind: 'inquire', group: home, id }];
  if (answer?.status === 'ok') yield [commitCall(self, id, answer)];
  else if (answer?.status === 'fenced') yield [{ kind: 'abort', group: self, id }];
}

/** At the home: makes sure that the writers have a commit, so that it can be forgotten. */
export function* completeDecision(
  self: string,
  { id, writers, times }: Pick<Decision, 'id' | 'writers' | 'times'>,
  changes: ReadonlyMap<string, string>,
): Flow<void> {
  if (writers.length === 0) yield [{ kind: 'forget', group: self, id }];
  else yield* announce({ id, home: self, writers }, { status: 'ok', changes, times });
}
