/**
 * Writes modules that name all that the nodes of `start()` load. They never run. Tracers such as
 * `@vercel/nft` read them to learn what a deployment needs, since they cannot follow computed paths.
 */
import { readdirSync, statSync, writeFileSync } from 'node:fs';

const FOLDERS = ['console', 'dist/bundle', 'dist/console', 'dist/lua'];
const NOT_FOR_NODES = /\.(md|c?tsx?)$|tsconfig|^dist\/console\/.*\.map$|\/(admin\/|start\.)/;

/** The optional @node-rs/crc32 is left out, because Turbopack fails on it when it bundles balsa. */
const REQUIRED = [
  ...['danish', 'finnish', 'french', 'russian'].map((language) => `@orama/stemmers/${language}`),
  'ajv/dist/runtime/ucs2length',
  'hash-wasm/dist/xxhash128.umd.min.js',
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
  write('traced-files.js', [
    "import { readFileSync } from 'node:fs';",
    ...[...SERVED, './traced-libraries.cjs'].map((id) => `import '${id}';`),
    ...[...READ, ...own.map((file) => `../../../${file}`)].map(read),
  ]);
  // Only Turbopack finds a library's file by a URL, and only the other tracers by `require.resolve`.
  write('traced-libraries.cjs', [
    ...REQUIRED.map((id) => `require('${id}');`),
    ...READ.map((id) => `require.resolve(/* turbopackIgnore: true */ '${id}');`),
  ]);
}

function write(name: string, lines: readonly string[]): void {
  writeFileSync(`dist/bundle/library/${name}`, `${lines.join('\n')}\n`);
}
