/** The checks must catch each planted bug in its pinned scenario. PLANTED=no skips them. */
import t from 'tap';
import { replaceMethod } from './bug.ts';
import { BUGS } from './bugs.ts';

const skip = process.env['PLANTED'] === 'no';

for (const [name, bug] of Object.entries(BUGS).filter(([, { caught }]) => caught)) {
  t.test(`caught: ${name}`, { skip }, async (t) => {
    const [runs, expected] = bug.caught;
    const reported = [];
    t.teardown(replaceMethod(bug));
    for await (const problem of runs(bug.node)) {
      if (expected.test(problem)) return t.pass(problem.split('\n', 1)[0]);
      reported.push(problem);
    }
    t.fail(`No run reports ${expected}: repair the check, or pin a scenario that meets the bug`, {
      reported,
    });
  });
}
