/**
 * Makes dist/ small for the package. Servers run from bundles, but each module can also be imported by its
 * path. A file takes at least a block of the disk, so modules are minified and their types share one file.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { filesBelow } from './files.js';

/** Released modules that have moved, and where to. */
const MOVED = { 'dist/src/server/groups/calls/fan-out': '../../../client/fan-out.js' };

/** Turns a file of declarations into a block that declares its module by name. */
function declaredByName(file) {
  const nameOf = (target) => `'balsa/${target.replace(/(\.d)?\.ts$/, '.js')}'`;
  const body = readFileSync(file, 'utf8')
    .replace(/^ *\/\*\*[\s\S]*?\*\//gm, '')
    .replace(/^(export )?declare /gm, '$1')
    .replace(/['"](\.\.?\/[^'"]*\.[jt]s)['"]/g, (_all, id) =>
      nameOf(path.posix.join(file, '..', id)),
    )
    .replace(/\s*\n\s*/g, '');
  return `declare module ${nameOf(file)} {${body}}\n`;
}

// Tests need the modules as they were compiled, so make must build again.
rmSync('dist/.compiled', { force: true });
for (const [old, target] of Object.entries(MOVED))
  for (const type of ['js', 'd.ts'])
    writeFileSync(`${old}.${type}`, `export * from '${target}';\n`);

const types = ['dist/src', 'dist/examples']
  .flatMap(filesBelow)
  .filter((file) => file.endsWith('.d.ts'));
writeFileSync('dist/modules.d.ts', types.map(declaredByName).join(''));

const SERVER = 'dist/bundle/server-script.js';
writeFileSync(`${SERVER}.gz`, gzipSync(readFileSync(SERVER)), { flag: 'wx' });
// Its path must still resolve.
writeFileSync(SERVER, '');

function minify(folders, options) {
  return build({
    entryPoints: folders.flatMap(filesBelow).filter((file) => file.endsWith('.js')),
    outbase: 'dist',
    outdir: 'dist',
    allowOverwrite: true,
    platform: 'node',
    lineLimit: 500,
    ...options,
  });
}

await minify(['dist/src'], { minify: true });
// These run as they are, so their stack traces need the names.
await minify(['dist/raftlog', 'dist/examples', 'dist/console'], { minifyWhitespace: true });
