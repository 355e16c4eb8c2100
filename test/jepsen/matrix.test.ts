import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { compiled } from '../checkout.ts';
import { FAULTS } from './faults/faults.ts';
import { WORKLOADS } from './workloads/workloads.ts';

const PROGRAM = compiled('test/jepsen/matrix.ts');

t.test('a run without a verdict is tried again the next time', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'balsa-matrix-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, '.jepsen/matrix/results.json');
  const pairs = FAULTS.flatMap(({ name }) =>
    WORKLOADS.map((workload) => [`${name.split('-')[0]} ${workload}`, 'no violations'] as const),
  );
  const { 'kill sets': _, ...results } = Object.fromEntries(pairs);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(results));
  for (let i = 0; i < 2; i++) {
    const words = [PROGRAM, '--time', 'nonsense'];
    const { stdout, status } = spawnSync(process.execPath, words, { cwd: folder });
    t.match(stdout.toString(), /^kill +sets +no verdict/);
    t.equal(status, 1);
  }
  t.same(JSON.parse(readFileSync(file, 'utf8')), results);
});
