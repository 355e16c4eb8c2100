/**
 * `node tools/build.js STEP ...` builds into dist/, without a type check. It needs only Node and
 * npm, so that it also serves `npm pack` in a fresh clone and an install from a git URL.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { npmCommand } from './npm.js';

async function run(program, ...args) {
  const [code] = await once(spawn(program, args, { stdio: ['ignore', 2, 2] }), 'exit');
  if (code === 0) return;
  console.error(`Build failed: ${program} ${args.join(' ')}`);
  process.exit(1);
}

function runTools(...tools) {
  return Promise.all(tools.map((tool) => run(process.execPath, `tools/${tool}.js`)));
}

function modified(file) {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

async function installTools() {
  if (modified('tools/node_modules/.package-lock.json') >= modified('tools/package-lock.json'))
    return;
  // An npm that runs this script passes its own flags down in the environment.
  const overrides = [
    '--global=false',
    '--location=project',
    '--dry-run=false',
    '--include=optional',
    '--ignore-scripts',
  ];
  const quiet = ['--no-audit', '--no-fund', '--loglevel=error'];
  await run(...npmCommand(), 'ci', '--prefix=tools', ...overrides, ...quiet);
}

/** Empties `outputs` first, so that nothing remains of a deleted source. */
async function compile(project, outputs) {
  for (const output of outputs) rmSync(`dist/${output}`, { recursive: true, force: true });
  await run(process.execPath, 'tools/node_modules/typescript/bin/tsc', '-p', project);
}

/** The bundles go too, so that no program runs older sources. */
async function compileSources() {
  await compile('tools/tsconfig.package.json', [
    'src',
    'raftlog',
    'examples',
    'console',
    'bundle',
    'cache',
  ]);
  await runTools('lua', 'schemas', 'vendor');
}

async function runInOrder(...tools) {
  for (const tool of tools) await runTools(tool);
}

const STEPS = {
  tools: installTools,
  sources: compileSources,
  bundle: () => runInOrder('bundle', 'trace'),
  package: () => compileSources().then(() => runInOrder('bundle', 'shrink', 'trace')),
  tests: () => compile('tools/tsconfig.tests.json', ['test', 'bench']),
};

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
// make sets this for `npm ci`, because it builds while npm installs.
if (process.env.BALSA_SKIP_BUILD !== 'yes') {
  for (const step of process.argv.slice(2)) await STEPS[step]();
}
