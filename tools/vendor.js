/**
 * Writes what balsa uses of its JavaScript libraries to dist/node_modules, where ordinary imports find it.
 * Installed whole, they would take fifteen times the space. Libraries with native code stay dependencies.
 */
import assert from 'node:assert';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { build } from 'esbuild';

const OUTPUT = 'dist/node_modules';

/** These files are used as they are. */
const COPIED = {
  'hash-wasm': ['dist/xxhash3.umd.min.js'],
  preact: ['dist/preact.mjs', 'hooks/dist/hooks.mjs'],
  uplot: ['dist/uPlot.esm.js', 'dist/uPlot.min.css'],
};

/** Each of these becomes one file, with its own dependencies. The values are their entry points. */
const BUNDLED = {
  '@peculiar/x509': "export * from '@peculiar/x509';",
  ldapts: "export * from 'ldapts';",
  msgpackr: "export * from 'msgpackr';",
  porter2: "export { stem } from 'porter2';",
  'prom-client': "export { default as Registry } from 'prom-client/lib/registry.js';",
  'reflect-metadata': "import 'reflect-metadata';",
  'snowball-stemmers': "export { newStemmer } from 'snowball-stemmers';",
};

function sourceOf(name) {
  const folders = createRequire(import.meta.url).resolve.paths(name);
  const found = folders.map((folder) => path.join(folder, name)).find(existsSync);
  assert(found, `${name} is not installed. Delete tools/node_modules, and build again`);
  return found;
}

function manifestOf(folder) {
  return JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
}

function licenseOf(folder) {
  const { name, version, license } = manifestOf(folder);
  const texts = readdirSync(folder)
    .filter((file) => /^(licen[cs]e|(copyright)?notice)/i.test(file))
    .map((file) => readFileSync(`${folder}/${file}`, 'utf8'));
  return [`${name} ${version} (${license})`, ...texts].join('\n\n');
}

/** `folders` are all the packages whose code the copy contains. */
function describe(name, folders) {
  const { version, license } = manifestOf(sourceOf(name));
  writeFileSync(`${OUTPUT}/${name}/package.json`, JSON.stringify({ name, version, license }));
  writeFileSync(`${OUTPUT}/${name}/LICENSE`, [...new Set(folders)].map(licenseOf).join('\n\n'));
}

async function bundle(name, contents) {
  const { metafile } = await build({
    stdin: { contents, resolveDir: 'tools' },
    outfile: `${OUTPUT}/${name}/index.js`,
    bundle: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    // msgpackr's native decoder is slow to load, and would serve only a few small records.
    external: ['msgpackr-extract'],
    define: {
      'process.env.MSGPACKR_NATIVE_ACCELERATION_DISABLED': "'true'",
      'import.meta.url': '__filename',
    },
    banner: { js: "'use strict';" },
    minifyWhitespace: true,
    // Generated code, whose names tell nothing.
    minify: name === 'snowball-stemmers',
    lineLimit: 500,
    metafile: true,
  });
  const folderOf = (file) => /.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? [];
  describe(name, Object.keys(metafile.inputs).flatMap(folderOf));
}

rmSync(OUTPUT, { recursive: true, force: true });
for (const [name, files] of Object.entries(COPIED)) {
  for (const file of files) cpSync(`${sourceOf(name)}/${file}`, `${OUTPUT}/${name}/${file}`);
  describe(name, [sourceOf(name)]);
}
await Promise.all(Object.entries(BUNDLED).map(([name, contents]) => bundle(name, contents)));
