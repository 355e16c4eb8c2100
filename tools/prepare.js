/**
 * Package managers run this before they pack a clone or install from a git URL. Bun does so without the
 * development dependencies, and so does `npm pack` in a fresh clone. Those are then installed for this build alone.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { npmCommand } from './npm.js';

const BUILD = [process.execPath, 'tools/build.js'];
const INSTALL = 'ci --ignore-scripts --workspaces=false --no-audit --no-fund';
/** These override what an outer npm passes down in the environment. */
const OVERRIDES =
  '--include=dev --include=optional --global=false --location=project --dry-run=false';

/** Standard output belongs to the package manager, as in `npm pack --json`. */
function run([program, ...args]) {
  execFileSync(program, args, { stdio: ['ignore', 2, 2] });
}

function buildWithOwnTools() {
  // The package manager may have put the versions here that its project cannot share.
  const hasLibraries = existsSync('node_modules');
  if (hasLibraries) renameSync('node_modules', 'node_modules.kept');
  try {
    run([...npmCommand(), ...`${INSTALL} ${OVERRIDES}`.split(' ')]);
    run(BUILD);
  } finally {
    rmSync('node_modules', { recursive: true, force: true });
    if (hasLibraries) renameSync('node_modules.kept', 'node_modules');
  }
}

// make sets this while it installs, because it builds by itself.
if (process.env.BALSA_SKIP_BUILD !== 'yes') {
  if (existsSync('node_modules/rolldown')) run(BUILD);
  else buildWithOwnTools();
}
