/**
 * Writes a module that names all that the nodes of `start()` load. It never runs. Tracers such as
 * `@vercel/nft` read it to learn what a deployment needs, since they cannot follow computed paths.
 */
import { readdirSync, statSync, writeFileSync } from 'node:fs';

const FOLDERS = ['console', 'dist/bundle', 'dist/console', 'dist/lua'];
const NOT_FOR_NODES = /\.(md|c?tsx?)$|tsconfig|^dist\/console\/.*\.map$|\/(admin\/|start\.)/;

/** The optional @node-rs/crc32 is left out, because Turbopack fails on it when it bundles balsa. */
const REQUIRED = [
  'ajv/dist/runtime/ucs2length',
  'hash-wasm/dist/xxhash3.umd.min.js',
  'ldapts',
  'level',
  'msgpackr/index-no-eval',
  'porter2',
  'prom-client',
  'snowball-stemmers',
];
const SERVED = ['preact', 'preact/hooks', 'uplot/dist/uPlot.esm.js'];
const READ = ['uplot/dist/uPlot.min.css', 'wasmoon-lua5.1/dist/liblua5.1.wasm'];

export function writeTracedFiles(): void {
  const own = FOLDERS.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).map(
      (name) => `${folder}/${name.replaceAll('\\', '/')}`,
    ),
  ).filter((file) => statSync(file).isFile() && !NOT_FOR_NODES.test(file));
  const read = (file: string): string => `readFileSync(new URL('${file}', import.meta.url));`;
  const lines = [
    "import { readFileSync } from 'node:fs';",
    "import { createRequire } from 'node:module';",
    ...SERVED.map((id) => `import '${id}';`),
    'const require = createRequire(import.meta.url);',
    ...REQUIRED.map((id) => `require('${id}');`),
    // Turbopack understands the first of these forms, and @vercel/nft the second.
    ...READ.flatMap((id) => [read(id), `import.meta.resolve('${id}');`]),
    ...own.map((file) => read(`../../../${file}`)),
  ];
  writeFileSync('dist/bundle/library/traced-files.js', `${lines.join('\n')}\n`);
}
