/** A transaction releases its locks as soon as it has read, and locks again only where it will write. */
import { Attempt } from '../../../src/slots/commit/attempt.ts';
import { replace } from './replace.ts';

function* prepareAndUnlock(calls) {
  const answers = [...(yield calls)];
  for (const [i, call] of calls.entries()) {
    const { group, id, home, part } = call;
    if (answers[i].status !== 'ok' || group === home) continue;
    yield [{ kind: 'abort', group, id }];
    if (part.isShared) continue;
    const [again] = yield [call];
    if (again.status !== 'ok') answers[i] = again;
  }
  return answers;
}

replace(
  Attempt.prototype,
  'prepare',
  (original) =>
    function* (this: Attempt, parts) {
      const flow = original.call(this, parts);
      let step = flow.next();
      while (!step.done) step = flow.next(yield* prepareAndUnlock(step.value));
      return step.value;
    },
);
