/**
 * `node tools/bundle.js main ...` turns each entry point in dist/src into one file in dist/bundle.
 * That loads in half the time of 500 modules, and V8 can treat its constants, classes and functions
 * as fixed.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { rollup } from 'rollup';

const compiledSources = {
  name: 'compiled-sources',
  // Imports name exact files. The default resolver lists a directory for each of them.
  resolveId: (id, importer) => path.resolve(path.dirname(importer ?? '.'), id),
  // What is loaded on demand stays out of the bundle. It comes from dist/src, or has its own bundle.
  resolveDynamicImport(id, importer) {
    if (typeof id !== 'string' || !id.startsWith('.')) return false;
    const folder = id === './keepalive.js' ? 'dist/bundle' : path.dirname(importer);
    return { id: path.resolve(folder, id), external: true };
  },
  load: (file) => ({
    code: toAscii(readFileSync(file, 'utf8')),
    map: readFileSync(`${file}.map`, 'utf8'),
  }),
};

/** V8 keeps the source in memory, at two bytes a character if one of them needs that. */
function toAscii(code) {
  const escaped = (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return code.replace(/[\u0080-\uffff]/g, escaped);
}

for (const program of process.argv.slice(2)) {
  const bundle = await rollup({
    input: `./dist/src/${program}.js`,
    external: (id) => !id.startsWith('.') && !path.isAbsolute(id),
    treeshake: false,
    cache: false,
    plugins: [compiledSources],
  });
  await bundle.write({
    file: `dist/bundle/${program}.js`,
    paths: (id) =>
      path.isAbsolute(id) ? `./${path.relative(`dist/bundle/${program}/..`, id)}` : id,
    sourcemap: true,
    // The global is a getter, which would run with every use.
    intro: 'const { Buffer } = globalThis;',
  });
}
