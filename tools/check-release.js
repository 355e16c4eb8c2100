/**
 * `node tools/check-release.js TAG [versions] [package] [image]` checks that this checkout can be released
 * as TAG, by default in all three steps. It leaves the package in tmp/release and the image as
 * balsa:VERSION, and publishes nothing. DOCKER names another program with Docker's command line.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const START_TIMEOUT = 60_000;
const LOOPBACK = '127.0.0.1';
const DOCKER = process.env.DOCKER ?? 'docker';

/** Where the version is written. The first match counts. */
const VERSIONS = [
  ['package.json', /"version": "(.*)"/],
  ['package-lock.json', /"version": "(.*)"/],
  ['src/base/version.ts', / VERSION = '(.*)'/],
  ['raftlog/version.ts', / VERSION = '(.*)'/],
  ['CHANGELOG.md', /^## (\S*)/m],
  ['deploy/helm/balsa/Chart.yaml', /^version: (.*)/m],
  ['deploy/helm/balsa/Chart.yaml', /^appVersion: (.*)/m],
  ['deploy/docker/Dockerfile', / -t balsa:(\S*)/],
  ['docs/deploying.md', /balsa-(\S*)\.tgz/],
  ['README.md', /balsa-(\S*)\.tgz/],
];

function run(program, args, cwd = '.') {
  const stdio = ['ignore', 'pipe', 'inherit'];
  return execFileSync(program, args, { cwd, stdio, encoding: 'utf8' }).trim();
}

function checkVersions(version) {
  const wrong = VERSIONS.flatMap(([file, pattern]) => {
    const found = pattern.exec(readFileSync(file, 'utf8'))?.[1] ?? 'no version';
    return found === version ? [] : [`${file} has ${found}`];
  });
  assert(wrong.length === 0, `the tag names ${version}, but ${wrong.join(', ')}`);
}

/** Sends an inline command, and returns the bytes of its reply. */
async function ask(port, command) {
  const socket = net.connect(port, LOOPBACK).setEncoding('latin1');
  socket.setTimeout(START_TIMEOUT, () => socket.destroy(new Error(`no reply to ${command}`)));
  socket.write(`${command}\r\nQUIT\r\n`);
  return (await socket.toArray()).join('').replace(/\+OK\r\n$/, '');
}

async function awaitReady(port) {
  const deadline = performance.now() + START_TIMEOUT;
  for (;;) {
    const reply = await ask(port, 'EXISTS key').catch(String);
    if (reply.startsWith(':')) return;
    assert(performance.now() < deadline, `the server is not ready: ${reply}`);
    await sleep(100);
  }
}

async function freePorts(count) {
  const servers = Array.from({ length: count }, () => net.createServer().listen(0, LOOPBACK));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

/** `start` runs a server with the given options, always on the same data. It returns what kills it. */
async function checkServer(version, start) {
  const [port, httpPort] = await freePorts(2);
  const options = ['--bind', LOOPBACK, '--port', `${port}`, '--http-port', `${httpPort}`];
  const lives = [
    { 'SET key value': '+OK', [`EVAL "return redis.call('INCRBY', KEYS[1], 42)" 1 n`]: ':42' },
    { 'GET key': '$5\r\nvalue', 'GET n': '$2\r\n42' },
  ];
  for (const replies of lives) {
    const kill = start(options);
    try {
      await awaitReady(port);
      assert.equal(/balsa_version:(\S*)/.exec(await ask(port, 'INFO server'))?.[1], version);
      for (const page of ['/', '/metrics']) {
        const { status } = await fetch(`http://${LOOPBACK}:${httpPort}${page}`);
        assert.equal(status, 200, `${page} answers with status ${status}`);
      }
      for (const [command, reply] of Object.entries(replies))
        assert.equal(await ask(port, command), `${reply}\r\n`);
    } finally {
      await kill();
    }
  }
}

async function checkPackage(version) {
  const output = path.resolve('tmp/release');
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output, { recursive: true });
  run('npm', ['pack', '--loglevel=warn', '--pack-destination', output]);
  const app = mkdtempSync(path.join(tmpdir(), 'balsa-release-'));
  try {
    writeFileSync(path.join(app, 'package.json'), '{}');
    run('npm', ['install', '--no-audit', '--no-fund', `${output}/balsa-${version}.tgz`], app);
    await checkServer(version, (options) => {
      const program = path.join(app, 'node_modules/.bin/balsa-server');
      const words = ['--standalone', '--loglevel', 'warning', ...options];
      const server = spawn(program, words, { cwd: app, stdio: 'inherit' });
      const ended = once(server, 'exit');
      return () => {
        server.kill('SIGKILL');
        return ended;
      };
    });
  } finally {
    rmSync(app, { recursive: true });
  }
}

async function checkImage(version) {
  const docker = (...args) => run(DOCKER, args);
  const image = `balsa:${version}`;
  docker('build', '-f', 'deploy/docker/Dockerfile', '-t', image, '.');
  const cached = docker('run', '--rm', image, 'ls', '/opt/balsa/lib/node_modules/balsa/dist/cache');
  assert(cached !== '', 'the image has no compiled code');
  const volume = docker('volume', 'create');
  try {
    await checkServer(version, (options) => {
      const flags = ['--detach', '--read-only', '--network=host', `--volume=${volume}:/data`];
      const container = docker('run', ...flags, image, ...options);
      return () => {
        try {
          console.log(docker('logs', container));
          docker('kill', container);
        } finally {
          docker('rm', '--force', container);
        }
      };
    });
  } finally {
    docker('volume', 'rm', volume);
  }
}

const STEPS = { versions: checkVersions, package: checkPackage, image: checkImage };
const [tag = '', ...chosen] = process.argv.slice(2);
if (
  !/^v\d+\.\d+\.\d+(-[\w.]+)?$/.test(tag) ||
  !chosen.every((step) => Object.hasOwn(STEPS, step))
) {
  console.error("Usage: make check-release TAG=v1.2.3 [STEPS='versions package image']");
  process.exit(2);
}
process.chdir(fileURLToPath(new URL('..', import.meta.url)));
for (const step of chosen.length > 0 ? chosen : Object.keys(STEPS)) {
  try {
    await STEPS[step](tag.slice(1));
    console.log(`${step}: ok`);
  } catch (error) {
    console.error(`${step}: ${error.message}`);
    process.exit(1);
  }
}
