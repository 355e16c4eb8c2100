import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import t from 'tap';
import { compiledUrl } from '../../checkout.ts';
import { drawScenario } from './scenario.ts';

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
const SCENARIO = { ...WIDE, steps: WIDE.steps.slice(0, 8) };

const PROGRAM = `
  import { Logger } from '${compiledUrl('src/base/logger.ts')}';
  import { USUAL_FLAGS, setCompilerFlags } from '${compiledUrl('src/world/service/compiler-flags.ts')}';
  import { play } from '${compiledUrl('test/sim/swarm/play.ts')}';
  setCompilerFlags({ ...USUAL_FLAGS, budget: 20_000, checks: 60, small: 0, inlining: 200 });
  const scenario = JSON.parse(process.argv[1]);
  const { problem, hash } = await play(scenario);
  console.log(JSON.stringify({ source: String(Logger), verdict: { problem, hash } }));`;

/** In a process of its own, because INFO shows the memory of Lua, which all runs of a process share. */
async function playApart(...flags: string[]) {
  const args = [
    ...flags,
    '--single-threaded-gc',
    '--input-type=module',
    '-e',
    PROGRAM,
    JSON.stringify(SCENARIO),
  ];
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
}

t.test('rewritten code keeps the guarantees, and sends the same bytes as its source', async (t) => {
  t.setTimeout(0);
  const { source, verdict } = await playApart(
    '--import',
    compiledUrl('test/sim/shipped/rewrite.ts'),
  );
  t.match(source, /this\.\$\w/, 'private members are rewritten');
  t.equal(verdict.problem, null);
  t.same(verdict, (await playApart()).verdict);
});
