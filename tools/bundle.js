/**
 * Turns each entry point in dist/src into one file in dist/bundle. That loads in half the time of its
 * modules, and V8 can treat its constants, classes and functions as fixed.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build, transform } from 'esbuild';
import { declarations } from '../dist/src/library/declarations.js';
import { plainMembers } from './plain-members.js';

/** What the main thread loads on demand. Each keeps its depth below dist/, from which it finds files. */
const ON_DEMAND = ['keepalive', 'world/folder-lock', 'world/http/real-http'];

const IMPORT = /^import ([^;]*) from (".*");$/gm;

/** The global is a getter, which would run with every use. */
const INTRO = 'const { Buffer } = globalThis;';

/** What a server's start waits for is CommonJS, because Node's loader of modules takes a tenth of a start. */
const COMMON_JS = {
  format: 'cjs',
  supported: { 'dynamic-import': false },
  define: { 'import.meta.url': '$url' },
  banner: {
    js: `'use strict';\n${INTRO}\nconst $url = require('node:url').pathToFileURL(__filename).href;`,
  },
  // Tests can replace plain properties, unlike the bundler's getters.
  footer: { js: 'module.exports = { ...module.exports };' },
};

/** For programs that use a little of modules which import the whole server. */
const onlyWhatIsUsed = {
  name: 'only-what-is-used',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\..*\.js$/ }, ({ resolveDir, path: id }) => ({
      path: path.resolve(resolveDir, id),
      sideEffects: false,
    })),
};

function rewriting(rewrite) {
  return {
    name: 'rewrite',
    setup: ({ onLoad }) =>
      onLoad({ filter: /\.js$/ }, (file) => ({
        contents: rewrite(readFileSync(file.path, 'utf8')),
      })),
  };
}

/** Points the main thread to the other bundles. */
function withBundlePaths(code) {
  const names = [...ON_DEMAND, 'server-thread'].join('|');
  return code.replace(new RegExp(`(\\(['"]\\./(?:${names}))\\.js`, 'g'), '$1.cjs');
}

/** The bundler would make variables of all that a lazy module imports. Packages still load on demand. */
function withoutLazyModules(code) {
  const imports = [];
  const body = code.replace(/\bimport\((['"](.).*?['"])\)/g, (_call, id, first) => {
    if (first !== '.') return `$load(${id})`;
    const name = `$lazy${imports.length}`;
    imports.push(`import * as ${name} from ${id};`);
    return `Promise.resolve(${name})`;
  });
  return [body, ...imports].join('\n');
}

/** The bundler declares all top-level names with `var`. It begins each module with its path in a comment. */
function withConstants(code) {
  const restore = (section) => {
    const file = /^\/\/ (dist\/.*\.js)\n/.exec(section)?.[1];
    if (file === undefined) return section;
    const variables = readFileSync(file, 'utf8').matchAll(/^(?:export )?(?:let|var) ([\w$]+)/gm);
    // A name that several modules use gets a number.
    const exceptions = [...variables].map(([, name]) => `(?!${name}\\d*\\b)`).join('');
    return section.replace(new RegExp(`^var ${exceptions}`, 'gm'), 'const ');
  };
  return code
    .split(/^(?=\/\/ dist\/)/m)
    .map(restore)
    .join('');
}

async function bundle(entry, options = {}) {
  const { outputFiles } = await build({
    entryPoints: [`./dist/src/${entry}.js`],
    bundle: true,
    write: false,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    banner: { js: INTRO },
    ...options,
  });
  return outputFiles[0].text;
}

/** Top-level functions, classes and methods keep their names, for stack traces. */
async function minified(source) {
  // With an import in the text, the minifier would shorten those too.
  const imports = source.match(IMPORT) ?? [];
  const { code } = await transform(source.replace(IMPORT, ''), {
    minifyWhitespace: true,
    minifyIdentifiers: true,
    lineLimit: 500,
    logOverride: { 'assign-to-constant': 'error' },
  });
  // V8 keeps the source in memory, at two bytes a character if one of them needs that.
  const escaped = (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return [...imports, code].join('').replace(/[\u0080-\uffff]/g, escaped);
}

/** The server, as the function that src/server-loader.ts calls. */
async function serverScript() {
  const module = await bundle('server-thread', {
    define: { 'import.meta.url': '$url' },
    plugins: [rewriting((code) => withoutLazyModules(plainMembers(code)))],
  });
  const required = (_statement, names, id) =>
    names
      .match(/\{[^}]*\}|\* as [\w$]+|[\w$]+/g)
      .map((name) => name.replace('* as ', '').replaceAll(' as ', ': '))
      .map((name) => `const ${name} = $require(${id});`)
      .join(' ');
  const body = await minified(
    withConstants(module)
      .replace(IMPORT, required)
      .replace(/^export \{/m, 'const $exports = {'),
  );
  const hash = createHash('sha1').update(body).digest('hex');
  return `(async function ($require, $load, $url) { 'use strict';\n${body}return $exports;\n}) // ${hash}\n`;
}

/**
 * Leads tracers to the module that tools/trace.js writes; nothing calls this function. Both @vercel/nft and
 * Turbopack follow a worker's imports, while esbuild and webpack leave a path of this form alone.
 */
const TRACE = "function $trace() { new $Worker($join(__dirname, 'traced-files.js')); }\n";
const TRACE_IN_MODULE = `import { join as $join } from 'node:path';
import { Worker as $Worker } from 'node:worker_threads';\n${TRACE}`;
const TRACE_IN_COMMON_JS = `const { join: $join } = require('node:path');
const { Worker: $Worker } = require('node:worker_threads');\n${TRACE}`;

const readTypes = (name) => readFileSync(`dist/src/library/${name}.d.ts`, 'utf8');
const types = declarations(readTypes('api'), readTypes('start'));

const OUTPUTS = [
  ['server-script.js', serverScript()],
  ['server-thread.cjs', bundle('server-loader', COMMON_JS)],
  [
    'main.cjs',
    bundle('main', { ...COMMON_JS, external: ['*.cjs'], plugins: [rewriting(withBundlePaths)] }),
  ],
  ...ON_DEMAND.map((name) => [
    `${name}.cjs`,
    bundle(name, { ...COMMON_JS, plugins: [onlyWhatIsUsed] }),
  ]),
  [
    'admin/main.js',
    bundle('admin/main', { plugins: [onlyWhatIsUsed] })
      .then(withConstants)
      .then(minified),
  ],
  ['library/start.js', bundle('library/start').then((code) => code + TRACE_IN_MODULE)],
  [
    'library/start.cjs',
    bundle('library/start', COMMON_JS).then((code) => code + TRACE_IN_COMMON_JS),
  ],
  ['library/start.d.ts', "export * from './start.cjs';\n"],
  ['library/start.d.cts', types],
  ['library/balancer.cjs', bundle('library/balancer', COMMON_JS)],
];

for (const [name, code] of OUTPUTS) {
  const file = `dist/bundle/${name}`;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, await code);
}
