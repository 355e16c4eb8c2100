/** A transaction releases its shared locks as soon as it has read, and not after its decision. */
import { Attempt } from '../../../src/slots/commit/attempt.ts';
import { replace } from './replace.ts';

replace(
  Attempt.prototype,
  'prepare',
  (original) =>
    function* (this: Attempt, parts) {
      const flow = original.call(this, parts);
      let step = flow.next();
      while (!step.done) {
        const answers = yield step.value;
        yield step.value
          .filter(({ part, group, home }) => part.isShared && group !== home)
          .map(({ group, id }) => ({ kind: 'abort', group, id }));
        step = flow.next(answers);
      }
      return step.value;
    },
);
