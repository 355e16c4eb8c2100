import { execFile } from 'node:child_process';
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { nodeFileTrace } from '@vercel/nft';
import * as esbuild from 'esbuild';
import t from 'tap';
import { inCheckout, ROOT } from '../../checkout.ts';
import { temporaryFolder } from '../../support/real-cluster.ts';

const app = temporaryFolder('deployed');
const inApp = (file: string): string => path.join(app, file);
const inPackage = (file: string): string => inApp(`node_modules/balsa/${file}`);

const USE = `start({ 'http-port': 'auto', dir: '${app}/data-' + process.pid }).then(async ({ nodes, stop }) => {
  for (const page of ['/', '/metrics'])
    console.log((await fetch('http://127.0.0.1:' + nodes[0].ports['http-port'] + page)).status);
  await stop();
}, (error) => console.log(error.code, error.message));`;
const SERVED = '200\n200\n';

async function run(file = 'app.cjs'): Promise<string> {
  return (await promisify(execFile)(process.execPath, [inApp(file)])).stdout;
}

/** Runs a program while a file is missing, or has another text. */
async function runWith(file: string, text: string | null, program?: string): Promise<string> {
  renameSync(file, `${file}.aside`);
  try {
    if (text !== null) writeFileSync(file, text);
    return await run(program);
  } finally {
    renameSync(`${file}.aside`, file);
  }
}

/** Runs the application with code that precedes the server's thread. */
function runAfter(code: string): Promise<string> {
  const loader = inPackage('dist/bundle/server-thread.cjs');
  return runWith(loader, `${code};\n${readFileSync(loader, 'utf8')}`);
}

// The application has only the files that a tracer finds.
t.before(async () => {
  const entries = ['js', 'cjs'].map((type) => inCheckout(`dist/bundle/library/start.${type}`));
  const { fileList } = await nodeFileTrace(entries, { base: ROOT });
  for (const file of fileList)
    cpSync(inCheckout(file), file.startsWith('node_modules') ? inApp(file) : inPackage(file));
  writeFileSync(inApp('app.cjs'), `const { start } = require('balsa'); ${USE}`);
  writeFileSync(inApp('app.mjs'), `import { start } from 'balsa'; ${USE}`);
});

t.teardown(async () => {
  await esbuild.stop();
  rmSync(app, { recursive: true, force: true });
});

t.test('a bundle runs on the traced files, and says if they are not installed', async (t) => {
  for (const [entry, format, output] of [
    ['app.mjs', 'cjs', 'out/app.cjs'],
    ['app.cjs', 'esm', 'out/app.mjs'],
  ]) {
    const files = { entryPoints: [inApp(entry)], outfile: inApp(output) };
    await esbuild.build({ ...files, format, bundle: true, platform: 'node' });
    t.equal(await run(output), SERVED);
    const manifest = inPackage('package.json');
    t.match(
      await runWith(manifest, null, output),
      /^BAD_INSTALL .*not installed.*mark balsa as external/,
    );
    const older = '{ "name": "balsa", "version": "0.1.0" }';
    t.match(await runWith(manifest, older, output), /^BAD_INSTALL .*has 0\.1\.0\. Bundle it again/);
  }
});

t.test('the traced files have the libraries that a node loads on demand', async (t) => {
  const { dependencies } = JSON.parse(readFileSync(inCheckout('package.json'), 'utf8'));
  for (const name of Object.keys(dependencies))
    t.ok(existsSync(inApp(`node_modules/${name}`)), name);
});

t.test('a missing file is named', async (t) => {
  for (const file of [
    'balsa/dist/bundle/main.cjs',
    'balsa/dist/bundle/server-script.js',
    'balsa/dist/lua/metered.wasm',
    'wasmoon-lua5.1/dist/liblua5.1.wasm',
    'hash-wasm',
  ]) {
    const expected = new RegExp(`^BAD_INSTALL .*${path.basename(file)}.*nstall balsa`);
    t.match(await runWith(inApp(`node_modules/${file}`), null), expected);
  }
});

t.test('a LevelDB without a binary for this machine asks for a rebuild', async (t) => {
  const output = await runWith(
    inApp('node_modules/level/index.js'),
    "throw new Error('No native build')",
  );
  t.match(output, /^BAD_INSTALL .*No native build.*npm rebuild classic-level/);
});

t.test('a failing sync of directories is named, and not the farewell after it', async (t) => {
  const failing = (code: string): Promise<string> =>
    runAfter(
      `require('fs').fsyncSync = () => { throw Object.assign(new Error('${code}'), { code: '${code}' }) }`,
    );
  t.match(await failing('EINVAL'), /^EINVAL .*cannot sync directories.*Set dir to a local disk/);
  t.match(await failing('EPERM'), /^EXITED .*EPERM.*Check the permissions/);
});

t.test("an early error of the server's thread reaches the caller", async (t) => {
  t.match(await runAfter("throw new Error('planted')"), /^EXITED Internal error: Error: planted/);
});
