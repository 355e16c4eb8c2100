import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';

/** Relative to dist/src/world/http. */
const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.mjs': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

export interface ConsoleFile {
  readonly headers: Readonly<Record<string, string>>;
  readonly plain: Buffer;
  readonly compressed: Buffer;
}

let files: Promise<ReadonlyMap<string, ConsoleFile>> | null = null;

/** All files are read when the first is asked for. A request's path never reaches the file system. */
export async function consoleFile(urlPath: string): Promise<ConsoleFile | undefined> {
  files ??= readAll().catch((error: unknown) => {
    files = null;
    throw error;
  });
  return (await files).get(urlPath);
}

async function readAll(): Promise<ReadonlyMap<string, ConsoleFile>> {
  const { resolve } = createRequire(import.meta.url);
  const inPackage = (name: string, file: string): string =>
    path.join(path.dirname(resolve(`${name}/package.json`)), file);
  const compiled = path.join(ROOT, 'dist/console');
  const modules = (await readdir(compiled, { recursive: true }))
    .filter((name) => name.endsWith('.js'))
    .map((name) => name.replaceAll(path.sep, '/'));
  const places = new Map([
    ['/', path.join(ROOT, 'console/index.html')],
    ['/console/style.css', path.join(ROOT, 'console/style.css')],
    ['/console/icon.svg', path.join(ROOT, 'console/icon.svg')],
    ['/console/preact.js', inPackage('preact', 'dist/preact.mjs')],
    ['/console/preact-hooks.js', inPackage('preact', 'hooks/dist/hooks.mjs')],
    ['/console/uplot.js', inPackage('uplot', 'dist/uPlot.esm.js')],
    ['/console/uplot.css', inPackage('uplot', 'dist/uPlot.min.css')],
    ...modules.map((name) => [`/console/${name}`, path.join(compiled, name)] as const),
  ]);
  const all = new Map<string, ConsoleFile>();
  for (const [urlPath, file] of places) all.set(urlPath, await read(file));
  return all;
}

async function read(file: string): Promise<ConsoleFile> {
  const plain = await readFile(file);
  const extension = path.extname(file);
  const headers = {
    'content-type': TYPES[extension] ?? '',
    ...(extension === '.html' && { 'content-security-policy': policyOf(plain.toString('utf8')) }),
  };
  return { headers, plain, compressed: await promisify(gzip)(plain) };
}

/** The page may use this node's files and its own import map, and nothing else. */
function policyOf(page: string): string {
  const importMap = /<script type="importmap">([^<]*)<\/script>/.exec(page)?.[1] ?? '';
  const hash = createHash('sha256').update(importMap.replaceAll('\r\n', '\n')).digest('base64');
  return [
    "default-src 'none'",
    `script-src 'self' 'sha256-${hash}'`,
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}
