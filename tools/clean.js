/** Runs before each build, so that nothing remains of a deleted source. The compiled tests are the Makefile's. */
import { rmSync } from 'node:fs';

// Builds of 0.4 left dist/node_modules, which would hide the installed libraries.
const OUTPUTS =
  'bundle cache commonjs console examples lua node_modules raftlog released src tools';
for (const folder of OUTPUTS.split(' ')) rmSync(`dist/${folder}`, { recursive: true, force: true });
