/** Now and then a transaction commits at its home, and is aborted in the other groups. */
import { Attempt } from '../../../src/slots/commit/attempt.ts';
import { replace } from './replace.ts';

const EVERY = 3;
let commits = 0;

replace(
  Attempt.prototype,
  'commit',
  (original) =>
    function* (this: Attempt, decision) {
      if (++commits % EVERY === 0) {
        const flow = original.call(this, decision);
        let step = flow.next();
        while (!step.done) {
          yield step.value
            .filter(({ kind }) => kind === 'commit')
            .map(({ group, id }) => ({ kind: 'abort', group, id }));
          step = flow.next(yield step.value);
        }
        return step.value;
      }
      return yield* original.call(this, decision);
    },
);
