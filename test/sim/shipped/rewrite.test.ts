import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import t from 'tap';
import { compiledUrl } from '../../checkout.ts';
import { drawScenario } from '../swarm/scenario.ts';

/** What reaches the wire, the disk and the status is where an enumerable field would show. */
const WIDE = drawScenario(1, {
  features: [
    'cross-bank',
    'cross-families',
    'cross-search',
    'documents',
    'local',
    'move',
    'backup',
    'status',
    'crash',
  ],
  shape: { groups: [3, 1] },
  settings: { 'raft.standalone-port': '6400' },
});
const SCENARIOS = [{ ...WIDE, steps: WIDE.steps.slice(0, 8) }, drawScenario(101)];

const PROGRAM = `
  import { Logger } from '${compiledUrl('src/base/logger.ts')}';
  import { play } from '${compiledUrl('test/sim/swarm/play.ts')}';
  const verdicts = [];
  for (const scenario of JSON.parse(process.argv[1])) {
    const { problem, hash } = await play(scenario);
    verdicts.push({ problem, hash });
  }
  console.log(JSON.stringify({ source: String(Logger), verdicts }));`;

/** In a process of its own, because INFO shows the memory of Lua, which all runs of a process share. */
async function playAll(scenarios: readonly object[], ...flags: string[]) {
  const args = [...flags, '--input-type=module', '-e', PROGRAM, JSON.stringify(scenarios)];
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
}

t.test('rewritten code keeps the guarantees, and sends the same bytes as its source', async (t) => {
  t.setTimeout(0);
  const { source, verdicts } = await playAll(
    SCENARIOS,
    '--import',
    compiledUrl('test/sim/shipped/rewrite.ts'),
  );
  t.match(source, /this\.\$\w/, 'private members are rewritten');
  for (const { problem } of verdicts) t.equal(problem, null);
  t.same(verdicts[0], (await playAll(SCENARIOS.slice(0, 1))).verdicts[0]);
});
