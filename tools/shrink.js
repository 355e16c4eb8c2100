/**
 * Makes dist/ small for the package. Servers run from bundles, but each module can also be imported by its
 * path. A file takes at least a block of the disk, so modules are minified and their types share one file.
 */
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { filesBelow } from './files.js';
import { DROPPED, MOVED, REPLACED } from './released-exports.js';

/** The compiler does not copy this file, which is a source. */
const VALIDATOR_TYPES = 'src/base/peer-json/validators.d.ts';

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
copyFileSync(VALIDATOR_TYPES, `dist/${VALIDATOR_TYPES}`);
function reexport(module, names, target) {
  mkdirSync(path.dirname(`dist/src/${module}`), { recursive: true });
  for (const type of ['js', 'd.ts'])
    appendFileSync(`dist/src/${module}.${type}`, `\nexport ${names} from '${target}';\n`);
}
for (const [old, target] of MOVED) reexport(old, '*', target);
for (const [released, current] of REPLACED) {
  const [old, oldName] = released.split(' ');
  const [target, name = oldName] = current.split(' ');
  const relative = path.posix.relative(path.posix.dirname(old), target);
  reexport(old, `{ ${name} as ${oldName} }`, `./${relative}.js`);
}
for (const [module, name, type, value] of DROPPED) {
  appendFileSync(`dist/src/${module}.js`, `\nexport const ${name} = ${value};\n`);
  appendFileSync(`dist/src/${module}.d.ts`, `\nexport declare const ${name}: ${type};\n`);
}

const types = ['dist/src', 'dist/examples']
  .flatMap(filesBelow)
  .filter((file) => file.endsWith('.d.ts'));
writeFileSync('dist/modules.d.ts', types.map(declaredByName).join(''));

const SERVER = 'dist/bundle/server-script.js';
writeFileSync(`${SERVER}.gz`, gzipSync(readFileSync(SERVER)), { flag: 'wx' });
// Its path must still resolve.
writeFileSync(SERVER, '');

// The tool's file keeps its imports, which a direct `eval` of the unpacked rest can see.
const ADMIN = 'dist/bundle/admin/main.js';
const [, adminImports, adminBody] = /^((?:import [^;]* from "[^"]*";)+)(.*)$/s.exec(
  readFileSync(ADMIN, 'utf8'),
);
const adminScript = `(async ($url) => {${adminBody.replaceAll('import.meta.url', '$url')}
})
//# sourceURL=balsa-admin.js`;
writeFileSync(`${ADMIN}.gz`, gzipSync(adminScript), { flag: 'wx' });
writeFileSync(
  ADMIN,
  `${adminImports}
import { readFileSync as $read } from 'node:fs';
import { gunzipSync as $gunzip } from 'node:zlib';
await eval($gunzip($read(new URL('main.js.gz', import.meta.url))).toString())(import.meta.url);
`,
);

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

// A module that had only types is left empty, so it takes no block.
for (const file of filesBelow('dist/src'))
  if (file.endsWith('.js') && readFileSync(file, 'utf8') === '"use strict";export{};\n')
    writeFileSync(file, '');
