/**
 * Package managers run this before they pack a clone or install from a git URL. Bun does so without the
 * development dependencies, and so does `npm pack` in a fresh clone. Those are then installed for the build alone.
 */
import { execSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';

// Standard output belongs to the package manager, as in `npm pack --json`.
const run = (command, env) =>
  execSync(command, { stdio: ['ignore', 2, 2], env: { ...process.env, ...env } });

// make sets this while it installs, because it builds by itself.
if (process.env.BALSA_SKIP_BUILD !== 'yes') {
  const isBare = !existsSync('node_modules');
  // The flags override those that an outer npm passes down in the environment.
  const flags =
    '--include=dev --include=optional --global=false --location=project --dry-run=false';
  if (isBare) run(`npm ci --ignore-scripts --workspaces=false --no-audit --no-fund ${flags}`);
  run('npm run --silent build');
  if (isBare) rmSync('node_modules', { recursive: true });
}
