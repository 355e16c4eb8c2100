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
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { freePort, ROOT, temporaryFolder } from '../../support/real-cluster.ts';

const NOBODY = 65_534;
const INSTALL = ['install', '--prefer-offline', '--no-audit', '--no-fund'];
const manifest = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
const base = temporaryFolder('install');
const clone = path.join(base, 'clone');
const app = path.join(base, 'app');
const installed = path.join(app, 'node_modules/balsa');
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

// A repository of the files as they are now, committed or not, with nothing built or installed.
t.before(async () => {
  const git = [
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@example.com',
    '-c',
    'commit.gpgsign=false',
  ];
  const source = path.join(base, 'source.git');
  await run(base, 'git', 'init', '-q', '--bare', source);
  git.push('--git-dir', source, '--work-tree', ROOT);
  await run(ROOT, 'git', ...git, 'add', '-A');
  await run(ROOT, 'git', ...git, 'commit', '-qm', 'Snapshot');
  await run(base, 'git', 'clone', '-q', source, clone);
  mkdirSync(app);
  chmodSync(base, 0o755);
  if (process.getuid?.() === 0) chownSync(app, NOBODY, NOBODY);
  writeFileSync(path.join(app, 'package.json'), '{ "type": "module" }');
  await run(clone, 'npm', 'pack', '--pack-destination', base);
  rmSync(clone, { recursive: true });
  await run(app, 'npm', ...INSTALL, `../balsa-${manifest.version}.tgz`);
});

t.test('the programs of a packed fresh clone run', async (t) => {
  const bin = path.join(app, 'node_modules/.bin');
  t.match(await node(path.join(bin, 'balsa-server'), '--version'), manifest.version);
  for (const name of Object.keys(manifest.bin))
    t.match(await node(path.join(bin, name), '--help'), name);
  t.match(await useCluster(bin), 'reply :42');
  const options = ['--tls', '--nodes', '1', '--port', String(await freePort())];
  t.match(await node(path.join(bin, 'balsa-cluster'), ...options, '--', 'true'), 'leader');
});

t.test('balsa/raftlog imports with types, also by its path in dist', async (t) => {
  const program = `import { createLog, crc32c } from 'balsa/raftlog';
    import * as deep from 'balsa/dist/raftlog/index.js';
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

// For a git URL npm installs all test packages and builds twice, which takes a minute.
const skip = process.env['INSTALL_FROM_GIT'] !== 'yes' && 'set INSTALL_FROM_GIT=yes';

t.test('a global install from a git URL runs', { skip }, async (t) => {
  const prefix = path.join(base, 'global');
  await run(
    base,
    'npm',
    ...INSTALL,
    '-g',
    '--install-links',
    '--prefix',
    prefix,
    `git+file://${base}/source.git`,
  );
  t.match(await useCluster(path.join(prefix, 'bin')), 'reply :42');
});
