/**
 * `node tools/smoke.js` packs this clone, installs the package into an empty project and tries it there. It
 * needs only Node.js and npm, on any system. `node tools/smoke.js PROJECT` tries the package that a project
 * has installed already, and also runs under Bun.
 */
import assert from 'node:assert/strict';
import { execFileSync, execSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { createRequire } from 'node:module';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { npmCommand } from './npm.js';

/** Milliseconds for any one wait; enough for an emulated processor. */
const TIMEOUT = 300_000;
const SCRIPT = `EVAL "return redis.call('INCRBY', KEYS[1], 21)" 1 n`;

function install(project) {
  const [npm, ...words] = npmCommand();
  const run = (cwd, ...args) =>
    execFileSync(npm, [...words, ...args, '--loglevel=error'], { cwd, stdio: 'inherit' });
  run(fileURLToPath(new URL('..', import.meta.url)), 'pack', '--pack-destination', project);
  const [tarball] = readdirSync(project);
  writeFileSync(path.join(project, 'package.json'), '{}');
  run(project, 'install', '--no-audit', '--no-fund', `./${tarball}`);
  return project;
}

/** Sends an inline command, and returns the last line of its reply. */
async function ask({ host, port }, command) {
  const socket = net.connect(port, host).setEncoding('latin1');
  socket.setTimeout(TIMEOUT, () => socket.destroy(new Error(`no reply to ${command}`)));
  socket.write(`${command}\r\nQUIT\r\n`);
  let replies = '';
  for await (const text of socket) replies += text;
  return replies.split('\r\n').at(-3);
}

async function until(what, isTrue) {
  const deadline = performance.now() + TIMEOUT;
  while (!(await isTrue())) {
    assert(performance.now() < deadline, `Waited ${TIMEOUT} ms for ${what}`);
    await sleep(100);
  }
}

async function withServer(options, use) {
  const lines = [];
  const log = (line) => lines.push(line);
  let server;
  try {
    server = await require('balsa').start({ ...options, startTimeout: TIMEOUT, log });
    await use(server);
  } catch (error) {
    console.error(lines.join('\n'));
    throw error;
  } finally {
    await server?.stop();
  }
}

function admin(...args) {
  const program = require.resolve('balsa/bin/balsa-admin');
  execFileSync(process.execPath, [program, ...args], { stdio: 'pipe', timeout: TIMEOUT });
}

async function tryCluster() {
  const options = {
    nodes: 3,
    dir: path.join(scratch, 'data'),
    // A slow machine must only delay the replies.
    'raft.election-hold': 60_000,
  };
  await withServer(options, async (cluster) => {
    assert.equal(await ask(cluster, 'SET key value'), '+OK');
    assert.equal(await ask(cluster, SCRIPT), ':21');
    const old = await cluster.leader();
    assert.equal(await ask(old, 'SAVE'), '+OK');
    await old.kill();
    assert.notEqual(await cluster.leader(), old);
    assert.equal(await ask(cluster, SCRIPT), ':42');
    await old.restart();
    assert.equal(await ask(old, 'GET n'), '42');
    const backup = path.join(scratch, 'smoke.balsa');
    admin('backup', '--from', `${old.host}:${old.ports.port}`, backup);
    admin('verify', backup);
  });
  await withServer(options, async (cluster) => {
    assert.equal(await ask(cluster, 'GET key'), 'value');
    assert.equal(await ask(cluster, SCRIPT), ':63');
  });
}

async function tryLoneNode() {
  const options = { 'raft.log-filename': path.join(scratch, 'lone.db') };
  await withServer({ ...options, dir: scratch, 'http-port': 'auto' }, async ({ host, nodes }) => {
    for (const page of ['/', '/console/preact.js', '/metrics']) {
      const request = get({ host, port: nodes[0].ports['http-port'], path: page, agent: false });
      const [response] = await once(request, 'response');
      assert.equal(response.resume().statusCode, 200, page);
    }
    const second = require('balsa').start({ ...options, dir: scratch, startTimeout: TIMEOUT });
    await assert.rejects(second, { code: 'LOCKED' });
  });
}

/** Runs a program that starts a server, and ends without stopping it. */
async function tryHost(ending) {
  const program = `require('balsa').start({ startTimeout: ${TIMEOUT} })
    .then(({ dir }) => process.stdout.write(dir, () => { ${ending} }))`;
  const options = { cwd: project, encoding: 'utf8', timeout: TIMEOUT };
  const { stdout: dir, stderr, error } = spawnSync(process.execPath, ['-e', program], options);
  assert.ifError(error);
  assert(path.isAbsolute(dir), stderr);
  await until(`the deletion of ${dir}`, () => !existsSync(dir));
}

function tryLaunchers() {
  for (const name of Object.keys(require('balsa/package.json').bin)) {
    const launcher = path.join(project, 'node_modules', '.bin', name);
    const output =
      process.platform === 'win32'
        ? execSync(`"${launcher}.cmd" --help`)
        : execFileSync(launcher, ['--help']);
    assert(output.includes(name), `${name} --help prints ${output}`);
  }
}

const STEPS = {
  'three nodes, a script, a leader kill, a backup and a restart with the data': tryCluster,
  'the console, metrics and the lock of a lone node': tryLoneNode,
  'a host that ends leaves no data': () => tryHost(''),
  'a host that is killed leaves no data': () => tryHost("process.kill(process.pid, 'SIGKILL')"),
  "npm's launchers": tryLaunchers,
};

// The space in this name tests quoting.
const scratch = mkdtempSync(path.join(tmpdir(), 'balsa smoke-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));
const project = path.resolve(process.argv[2] ?? install(scratch));
const require = createRequire(path.join(project, 'package.json'));
const runtime = process.versions.bun ? `Bun ${process.versions.bun}` : `Node.js ${process.version}`;
console.log(`${runtime} on ${process.platform}-${process.arch}`);
for (const [name, step] of Object.entries(STEPS)) {
  await step();
  console.log(`ok: ${name}`);
}
