import { readFileSync } from 'node:fs';
import t from 'tap';
import { PROBLEM_CODES } from '../../src/status/problems.ts';
import { inCheckout } from '../checkout.ts';

t.test('the manual explains every code', async (t) => {
  const page = readFileSync(inCheckout('docs/monitoring.md'), 'utf8');
  t.same(
    PROBLEM_CODES.filter((code) => !page.includes(`\`${code}\``)),
    [],
  );
});
