import { readFileSync } from 'node:fs';
import t from 'tap';
import { PROBLEM_CODES } from '../../src/status/problems.ts';

t.test('the manual explains every code', async (t) => {
  const page = readFileSync(new URL('../../../docs/monitoring.md', import.meta.url), 'utf8');
  t.same(
    PROBLEM_CODES.filter((code) => !page.includes(`\`${code}\``)),
    [],
  );
});
