/**
 * `node tools/bundle.js main ...` turns each entry point in dist/src into one file in dist/bundle.
 * That loads in half the time of 500 modules, and V8 can treat its constants, classes and functions
 * as fixed.
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { rollup } from 'rollup';
import { plainMembers } from './plain-members.js';

/** What the main thread loads on demand. Each keeps its depth below dist/, from which it finds files. */
const ON_DEMAND = ['keepalive', 'world/folder-lock', 'world/http/real-http'];

/**
 * The files of an entry point, if it is not one module of its own name. What a server's start waits for
 * is CommonJS, because Node's loader of modules takes a tenth of a start.
 */
const OUTPUTS = {
  ...Object.fromEntries(ON_DEMAND.map((name) => [name, [commonJs(name)]])),
  main: [commonJs('main', commonJsThread())],
  'server-thread': [
    { name: 'server-script.js', inlineDynamicImports: true, plugins: [asScript()] },
  ],
  'server-loader': [commonJs('server-thread')],
  'library/start': [{ name: 'library/start.js' }, commonJs('library/start')],
  'library/balancer': [commonJs('library/balancer')],
};

const compiledSources = {
  name: 'compiled-sources',
  // Imports name exact files. The default resolver lists a directory for each of them.
  resolveId: (id, importer) => path.resolve(path.dirname(importer ?? '.'), id),
  resolveDynamicImport(id, importer) {
    if (typeof id !== 'string' || !id.startsWith('.')) return false;
    const file = path.resolve(path.dirname(importer), id);
    const name = path.relative('dist/src', file).replace(/\.js$/, '');
    if (!ON_DEMAND.includes(name)) return file;
    return { id: path.resolve(`dist/bundle/${name}.cjs`), external: true };
  },
  load: (file) => ({
    code: toAscii(readFileSync(file, 'utf8')),
    map: readFileSync(`${file}.map`, 'utf8'),
  }),
};

const fastClasses = {
  name: 'fast-classes',
  transform: (code) => ({ code: plainMembers(code), map: null }),
};

/** V8 keeps the source in memory, at two bytes a character if one of them needs that. */
function toAscii(code) {
  const escaped = (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return code.replace(/[\u0080-\uffff]/g, escaped);
}

/** Makes a module the function that src/server-loader.ts calls. Every line keeps its number. */
function asScript() {
  const required = (_line, names, id) =>
    names
      .match(/\{.*\}|\* as [\w$]+|[\w$]+/g)
      .map((name) => name.replace('* as ', '').replaceAll(' as ', ': '))
      .map((name) => `const ${name} = $require(${id});`)
      .join(' ');
  return {
    name: 'as-script',
    resolveImportMeta: (property) => (property === 'url' ? '$url' : null),
    renderDynamicImport: () => ({ left: '$load(', right: ')' }),
    renderChunk(code) {
      const body = code
        .replace(/^import (.*) from ('.*');$/gm, required)
        .replace(/^export \{/m, 'return {');
      const hash = createHash('sha1').update(body).digest('hex');
      const head = "(async function ($require, $load, $url) { 'use strict'; ";
      return { code: `${head}${body}\n}) // ${hash}`, map: null };
    },
  };
}

function commonJs(name, ...plugins) {
  // Rollup's own replacement takes a test with a simulated DOM for a browser.
  const url = {
    name: 'url-of-commonjs',
    resolveImportMeta: () => "require('node:url').pathToFileURL(__filename).href",
  };
  return {
    name: `${name}.cjs`,
    format: 'cjs',
    dynamicImportInCjs: false,
    plugins: [url, ...plugins],
  };
}

/** Points the main thread to the bundle of src/server-loader.ts. */
function commonJsThread() {
  return {
    name: 'commonjs-thread',
    renderChunk: (code) => ({
      code: code.replace("'./server-thread.js'", "'./server-thread.cjs'"),
      map: null,
    }),
  };
}

async function writeDeclarations() {
  const { declarations } = await import('../dist/src/library/declarations.js');
  const read = (name) => readFileSync(`dist/src/library/${name}.d.ts`, 'utf8');
  const text = declarations(read('api'), read('start'));
  for (const type of ['ts', 'cts']) writeFileSync(`dist/bundle/library/start.d.${type}`, text);
}

const programs = process.argv.slice(2);
if (programs.includes('main')) programs.push(...ON_DEMAND);

for (const program of programs) {
  const bundle = await rollup({
    input: `./dist/src/${program}.js`,
    external: (id) => !id.startsWith('.') && !path.isAbsolute(id),
    // These use a little of modules that import the whole server.
    treeshake: ON_DEMAND.includes(program) && { moduleSideEffects: false },
    cache: false,
    // The compiler's helpers look at a module's `this`.
    context: 'globalThis',
    plugins: [compiledSources, program === 'server-thread' && fastClasses],
  });
  for (const { name, ...options } of OUTPUTS[program] ?? [{ name: `${program}.js` }]) {
    const file = `dist/bundle/${name}`;
    await bundle.write({
      file,
      paths: (id) => (path.isAbsolute(id) ? `./${path.relative(path.dirname(file), id)}` : id),
      sourcemap: true,
      // The global is a getter, which would run with every use.
      intro: 'const { Buffer } = globalThis;',
      ...options,
    });
  }
  if (program === 'library/start') await writeDeclarations();
}
