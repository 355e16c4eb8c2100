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
  writeFileSync,
} from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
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
const tarball = path.join(clone, `balsa-${manifest.version}.tgz`);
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

// Beside the other long tests, packing and installing can take many minutes.
t.setTimeout(3_600_000);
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

/** The program of a library in the checkout. */
const tool = (name: string): string => path.join(ROOT, 'node_modules/.bin', name);

/** The paths of the installed package's files. */
function installedFiles(): string[] {
  return readdirSync(installed, { recursive: true, encoding: 'utf8' });
}

t.before(async () => {
  await copyCheckout();
  // This saves the build from installing its tools.
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(clone, 'node_modules'));
  mkdirSync(app);
  chmodSync(base, 0o755);
  if (process.getuid?.() === 0) chownSync(app, NOBODY, NOBODY);
  writeFileSync(path.join(app, 'package.json'), '{ "type": "module" }');
  await run(clone, 'sh', '-c', packCommand);
  for (const name of readdirSync(clone))
    if (!name.endsWith('.tgz')) rmSync(path.join(clone, name), { recursive: true });
  await run(app, 'npm', ...INSTALL, '--ignore-scripts', tarball);
});

t.test('publint and Are the Types Wrong find nothing', async (t) => {
  t.match(await run(base, tool('publint'), 'run', tarball, '--strict'), 'All good');
  t.match(await run(base, tool('attw'), tarball, '--entrypoints', '.', 'raftlog'), 'No problems');
});

t.test('the package has no install script, and no copied or unreadable code', async (t) => {
  t.same(
    Object.keys(manifest.scripts).filter((name) => name.endsWith('install')),
    [],
  );
  const files = installedFiles();
  t.same(
    files.filter((file) => /node_modules|\.gz$/.test(file)),
    [],
  );
  const unreadable = files
    .filter((file) => /\.c?js$/.test(file))
    .filter((file) => {
      const lines = readFileSync(path.join(installed, file), 'utf8').split('\n');
      const isMinified = lines.length > 10 && lines.join('').length > 150 * lines.length;
      return isMinified || lines.some((line) => /(?<![\w.#$])eval\(/.test(line));
    });
  t.same(unreadable, []);
});

t.test('every library that the bundles name is a dependency', async (t) => {
  const declared = { ...manifest.dependencies, ...manifest.optionalDependencies };
  const loads =
    /(?:require\w*|load)\(['"]([\w@][^'":]*)['"]\)|^import .*['"]([\w@][^'":]*)['"];$/gm;
  const names = installedFiles()
    .filter((file) => /^dist\/bundle\/.*\.c?js$/.test(file))
    .flatMap((file) => [...readFileSync(path.join(installed, file), 'utf8').matchAll(loads)])
    .map(([, required, imported]) => /^(@.*?\/)?[^/]*/.exec(required ?? imported)[0])
    .filter((name) => !isBuiltin(name));
  for (const name of ['ajv', 'msgpackr', 'level']) t.ok(names.includes(name), name);
  t.same(
    names.filter((name) => !(name in declared)),
    [],
  );
});

t.test('a stack trace names the files and lines of the sources', async (t) => {
  const planted = path.join(base, 'planted.cjs');
  writeFileSync(
    planted,
    "require('node:os').networkInterfaces = () => { throw new Error('planted') }",
  );
  const server = [
    'node_modules/.bin/balsa-server',
    '--port',
    `${await freePort()}`,
    '--dir',
    'trace',
  ];
  const { stdout } = await node('--require', planted, ...server).catch((error) => error);
  const [, file, line] = /planted.cjs.*? at .*?balsa\/(src\/\S*\.ts):(\d+)/.exec(stdout) ?? [];
  t.match(readFileSync(path.join(ROOT, file), 'utf8').split('\n')[line - 1], 'networkInterfaces()');
});

t.test('the files that release 0.4 had beside its modules are at their paths', async (t) => {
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
  t.same(missing, []);
});

t.test('the smoke test passes', async (t) => {
  const output = await run(app, process.execPath, path.join(ROOT, 'tools/smoke.js'), app);
  t.match(output, "ok: npm's launchers");
});

t.test('every program names Node.js, so that npm can make its launcher for Windows', async (t) => {
  for (const file of Object.values<string>(manifest.bin))
    t.match(readFileSync(path.join(ROOT, file), 'utf8'), /^#!\/usr\/bin\/env node\n/, file);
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
    import { WaitingLanes } from 'balsa/dist/src/server/proxy/waiting-lanes.js';
    import { xxh3 } from 'balsa/dist/src/base/xxh3.js';
    import { fanOut } from 'balsa/dist/src/server/groups/calls/fan-out.js';
    // @ts-expect-error
    export const alsoWrong = () => fanOut(xxh3);
    // @ts-expect-error
    export const wrong = () => crc32c(true);
    console.log(typeof createLog, createLog === deep.createLog, typeof WaitingLanes);`;
  writeFileSync(path.join(app, 'use.ts'), program);
  const types = ['--types', 'node', '--typeRoots', path.join(ROOT, 'node_modules/@types')];
  const compiler = tool('tsc');
  await run(app, compiler, '--strict', '--module', 'nodenext', ...types, 'use.ts');
  t.equal(await node('use.js'), 'function true function\n');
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
  const compiler = tool('tsc');
  const options = ['--strict', '--module', 'nodenext', '--target', 'es2022'];
  await run(app, compiler, ...options, 'start.mts', 'start.cts');
  for (const file of ['start.mjs', 'start.cjs'])
    t.match(await node(file), /^redis:\/\/127.0.0.1:\d+\n$/, file);
});

t.test('the package has every file that its pages link to', async (t) => {
  const broken = installedFiles()
    .filter((page) => page.endsWith('.md'))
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

t.test('balsa/raftlog can be required, also where Node.js cannot require modules', async (t) => {
  const program = "require('balsa/raftlog').crc32c(Buffer.from('123456789'), 0, 9, 0).toString(16)";
  for (const flags of [[], ['--no-experimental-require-module']])
    t.equal(await node(...flags, '--input-type=commonjs', '-p', program), 'e3069283\n');
});

t.test("the README's install command and program run as printed", async (t) => {
  await run(app, 'sh', '-c', [installCommand, ...INSTALL.slice(1)].join(' '));
  const program = codeBlocks('README.md').find(({ language }) => language === 'js');
  if (program === undefined) throw new Error('The README has no program');
  writeFileSync(path.join(app, 'app.mjs'), program.code);
  t.equal(await node('app.mjs'), `${shownOutput(program)}\n`);
});

// For a git URL npm installs all test packages, which takes a minute.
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
