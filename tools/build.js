/** `npm run build`: compiles the package into dist/, without a type check. README.md describes the steps. */
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';

/** By its path, because TypeScript 6 is installed too, and also brings a `tsc`. */
const COMPILER = 'node_modules/@typescript/native/bin/tsc';
/** Builds of 0.4 left dist/node_modules, which would hide the installed libraries. */
const OUTPUTS =
  'bundle cache commonjs console examples lua node_modules raftlog released src tools';

function node(...args) {
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

// Nothing may remain of a deleted source. The compiled tests are the Makefile's.
for (const folder of OUTPUTS.split(' ')) rmSync(`dist/${folder}`, { recursive: true, force: true });
node(COMPILER, '-p', 'tools/tsconfig.package.json');
node(COMPILER, '-p', 'tools/tsconfig.commonjs.json');
node('dist/tools/generate.js');
