import { execFile } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { freePort, ROOT, temporaryFolder } from '../../support/real-cluster.ts';
import { codeBlocks, installCommands, shownOutput } from '../manual/pages.ts';

const NOBODY = 65_534;
const INSTALL = ['install', '--prefer-offline', '--no-audit', '--no-fund'];
const manifest = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
const base = temporaryFolder('install');
const clone = path.join(base, 'balsa');
const app = path.join(base, 'app');
const installed = path.join(app, 'node_modules/balsa');
const [packCommand = '', installCommand = ''] = installCommands();
const execute = promisify(execFile);

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  return (await execute(program, args, { cwd })).stdout;
}

/** Runs Node in the application's directory, and never as root. */
async function node(...args: string[]): Promise<string> {
  if (process.getuid?.() !== 0) return run(app, process.execPath, ...args);
  // Root's Node may be in a directory that others cannot enter.
  const copy = path.join(base, 'node');
  const options = { cwd: app, uid: NOBODY, gid: NOBODY };
  try {
    return (await execute(process.execPath, args, options)).stdout;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
    cpSync(process.execPath, copy, { force: false });
    return (await execute(copy, args, options)).stdout;
  }
}

/** Runs a script that writes on a new three-node cluster, then stops the cluster. */
async function useCluster(bin: string): Promise<string> {
  const port = String(await freePort(3));
  const client = `const socket = net.connect(${port}, '127.0.0.1');
    socket.write("EVAL \\"return redis.call('INCRBY', 'n', 42)\\" 0\\r\\n");
    socket.once('data', (reply) => { console.log('reply', String(reply)); socket.end(); });`;
  const copy = path.join(base, 'node');
  const command = [existsSync(copy) ? copy : process.execPath, '-e', client];
  return node(path.join(bin, 'balsa-cluster'), '--port', port, '--dir', port, '--', ...command);
}

t.teardown(() => rmSync(base, { recursive: true, force: true }));

/** Copies the files as they are now, committed or not, with nothing built or installed. */
async function copyCheckout(): Promise<void> {
  const listed = await run(
    ROOT,
    'git',
    'ls-files',
    '-co',
    '--exclude-standard',
    ':!*node_modules',
    ':!test/*.ts',
  );
  for (const file of listed.trim().split('\n'))
    if (existsSync(path.join(ROOT, file))) cpSync(path.join(ROOT, file), path.join(clone, file));
}

let installedBytes = 0;

t.before(async () => {
  await copyCheckout();
  // The build takes the checkout's tools as they are, because their lock file is not newer.
  utimesSync(path.join(clone, 'tools/package-lock.json'), 0, 0);
  symlinkSync(path.join(ROOT, 'tools/node_modules'), path.join(clone, 'tools/node_modules'));
  mkdirSync(app);
  chmodSync(base, 0o755);
  if (process.getuid?.() === 0) chownSync(app, NOBODY, NOBODY);
  writeFileSync(path.join(app, 'package.json'), '{ "type": "module" }');
  await run(clone, 'sh', '-c', packCommand);
  for (const name of readdirSync(clone))
    if (!name.endsWith('.tgz')) rmSync(path.join(clone, name), { recursive: true });
  await run(app, 'npm', ...INSTALL, `../balsa/balsa-${manifest.version}.tgz`);
  installedBytes = 1024 * Number.parseInt(await run(app, 'du', '-sk', 'node_modules'), 10);
});

t.test('an install takes at most 25 MB of the disk', async (t) => {
  t.ok(installedBytes <= 25e6, `${installedBytes} bytes`);
});

t.test('every import path of release 0.3 resolves', async (t) => {
  // Each line has a folder of that release's package, and then its files.
  const lines = readFileSync(path.join(ROOT, 'test/system/install/released-paths.txt'), 'utf8');
  const { resolve } = createRequire(path.join(app, 'package.json'));
  const missing: string[] = [];
  for (const [folder, ...names] of lines
    .trim()
    .split('\n')
    .map((line) => line.split(' '))) {
    for (const id of names.map((name) => path.join('balsa', folder, name))) {
      try {
        resolve(id);
      } catch {
        missing.push(id);
      }
    }
  }
  t.same(missing, [], 'a module that has moved must be listed in tools/released-exports.js');
});

t.test('every module has the exports that it had in release 0.3', async (t) => {
  // Each line has a module below dist/, and then its exports.
  const list = path.join(ROOT, 'test/system/install/released-exports.txt');
  const program = `import { readFileSync } from 'node:fs';
    for (const line of readFileSync(process.argv[1], 'utf8').trim().split('\\n')) {
      const [module, ...names] = line.split(' ');
      const found = await import('balsa/dist/' + module + '.js');
      for (const name of names) if (found[name] === undefined) console.log(module, name);
    }`;
  const missing = await run(app, process.execPath, '--input-type=module', '-e', program, list);
  t.equal(missing, '', 'a missing export must be listed in tools/released-exports.js');
});

t.test('the smoke test passes', async (t) => {
  const output = await run(app, process.execPath, path.join(ROOT, 'tools/smoke.js'), app);
  t.match(output, "ok: npm's launchers");
});

t.test('Windows gets launchers for Node.js, and Linux the shell script', async (t) => {
  for (const file of Object.values<string>(manifest.bin))
    t.match(readFileSync(path.join(ROOT, file), 'utf8'), /^#!\/usr\/bin\/env node\n/, file);
  const launcher = readFileSync(path.join(app, 'node_modules/.bin/balsa-server'), 'utf8');
  t.equal(launcher.startsWith('#!/bin/sh'), process.platform === 'linux');
});

t.test('the programs of a packed fresh clone run', async (t) => {
  const bin = path.join(app, 'node_modules/.bin');
  t.match(await node(path.join(bin, 'balsa-server'), '--version'), manifest.version);
  t.match(await node(path.join(bin, 'balsa-admin'), '--help'), 'balsa-admin backup');
  t.match(await useCluster(bin), 'reply :42');
  const options = ['--tls', '--nodes', '1', '--port', String(await freePort())];
  t.match(await node(path.join(bin, 'balsa-cluster'), ...options, '--', 'true'), 'leader');
});

t.test('balsa/raftlog and the modules in dist import with types', async (t) => {
  const program = `import { createLog, crc32c } from 'balsa/raftlog';
    import * as deep from 'balsa/dist/raftlog/index.js';
    import { xxh3 } from 'balsa/dist/src/base/xxh3.js';
    import { fanOut } from 'balsa/dist/src/server/groups/calls/fan-out.js';
    // @ts-expect-error
    export const alsoWrong = () => fanOut(xxh3);
    // @ts-expect-error
    export const wrong = () => crc32c(true);
    console.log(typeof createLog, createLog === deep.createLog);`;
  writeFileSync(path.join(app, 'use.ts'), program);
  const types = ['--types', 'node', '--typeRoots', path.join(ROOT, 'node_modules/@types')];
  const compiler = path.join(ROOT, 'tools/node_modules/.bin/tsc');
  await run(app, compiler, '--strict', '--module', 'nodenext', ...types, 'use.ts');
  t.equal(await node('use.js'), 'function true\n');
});

t.test('start() imports with types, and runs where it cannot write to the package', async (t) => {
  const program = `import { start } from 'balsa';
    // @ts-expect-error
    export const wrong = () => start({ 'maxmemory-policy': 'none' });
    async function use(): Promise<void> {
      await using server = await start({ 'maxmemory-policy': 'allkeys-lru' });
      console.log(server.url);
    }
    void use();`;
  for (const file of ['start.mts', 'start.cts']) writeFileSync(path.join(app, file), program);
  const compiler = path.join(ROOT, 'tools/node_modules/.bin/tsc');
  const options = ['--strict', '--module', 'nodenext', '--target', 'es2022'];
  await run(app, compiler, ...options, 'start.mts', 'start.cts');
  for (const file of ['start.mjs', 'start.cjs'])
    t.match(await node(file), /^redis:\/\/127.0.0.1:\d+\n$/, file);
});

t.test('the package has every file that its pages link to', async (t) => {
  const broken = readdirSync(installed, { recursive: true, encoding: 'utf8' })
    .filter((page) => page.endsWith('.md') && !page.startsWith('node_modules'))
    .flatMap((page) =>
      [...readFileSync(path.join(installed, page), 'utf8').matchAll(/\]\(([\w./-]+)[#)]/g)]
        .filter(([, link = '']) => !existsSync(path.join(installed, page, '..', link)))
        .map(([, link]) => `${page}: ${link}`),
    );
  t.same(broken, []);
});

t.test('users get the tested version of each dependency, once', async (t) => {
  const { packages } = JSON.parse(readFileSync(path.join(app, 'package-lock.json'), 'utf8'));
  for (const [name, version] of Object.entries({
    ...manifest.dependencies,
    ...manifest.optionalDependencies,
  })) {
    const places = Object.keys(packages).filter((place) => place.endsWith(`node_modules/${name}`));
    t.same(
      places.map((place) => packages[place].version),
      [version],
      name,
    );
  }
});

t.test('the build and the tests use the same version of each package', async (t) => {
  const tools = JSON.parse(readFileSync(path.join(ROOT, 'tools/package.json'), 'utf8'));
  // The tests use an older TypeScript, as a parser.
  const { typescript: _, ...others } = tools.dependencies;
  for (const name of Object.keys(others).filter((name) => name in manifest.devDependencies))
    t.equal(others[name], manifest.devDependencies[name], name);
});

t.test("the README's install command and program run as printed", async (t) => {
  await run(app, 'sh', '-c', [installCommand, ...INSTALL.slice(1)].join(' '));
  const program = codeBlocks('README.md').find(({ language }) => language === 'js');
  if (program === undefined) throw new Error('The README has no program');
  writeFileSync(path.join(app, 'app.mjs'), program.code);
  t.equal(await node('app.mjs'), `${shownOutput(program)}\n`);
});

// For a git URL npm installs all test packages and builds twice, which takes a minute.
const skip = process.env['INSTALL_FROM_GIT'] !== 'yes' && 'set INSTALL_FROM_GIT=yes';

t.test('a global install from a git URL runs', { skip }, async (t) => {
  await copyCheckout();
  const git = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap(
    (setting) => ['-c', setting],
  );
  for (const words of ['init -q', 'add -A', 'commit -qm Snapshot'])
    await run(clone, 'git', ...git, ...words.split(' '));
  const prefix = path.join(base, 'global');
  await run(
    base,
    'npm',
    ...INSTALL,
    '-g',
    '--install-links',
    '--prefix',
    prefix,
    `git+file://${clone}`,
  );
  t.match(await useCluster(path.join(prefix, 'bin')), 'reply :42');
});
