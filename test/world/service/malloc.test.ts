import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import t from 'tap';
import { MALLOC_SETTINGS } from '../../../src/world/service/malloc.ts';
import { inCheckout } from '../../checkout.ts';

const SETTINGS = Object.entries(MALLOC_SETTINGS).map(([name, value]) => `${name}=${value}`);

t.test('the units and the image have the settings of the allocator', async (t) => {
  for (const [file, start] of [
    ['systemd/balsa.service', 'Environment='],
    ['systemd/balsa@.service', 'Environment='],
    ['docker/Dockerfile', 'ENV '],
  ]) {
    const lines = readFileSync(inCheckout(`deploy/${file}`), 'utf8').split('\n');
    t.ok(lines.includes(start + SETTINGS.join(' ')), file);
  }
});

t.test('bin/balsa-server passes them to Node.js, unless they are set', async (t) => {
  const folder = t.testdir({
    'show.cjs': 'console.log(JSON.stringify(process.env)); process.exit()',
  });
  const seen = (env) => {
    const all = { PATH: process.env.PATH, NODE_OPTIONS: `--require "${folder}/show.cjs"`, ...env };
    return JSON.parse(execFileSync(inCheckout('bin/balsa-server'), { env: all, encoding: 'utf8' }));
  };
  t.has(seen({}), MALLOC_SETTINGS);
  t.has(seen({ MALLOC_ARENA_MAX: '8' }), { ...MALLOC_SETTINGS, MALLOC_ARENA_MAX: '8' });
});

const canRestart = 'execve' in process && process.platform === 'linux';
/** Runs npm's launcher, and prints what it has when it loads the server. */
const SPY = `require('node:module')._extensions['.cjs'] = () =>
  console.log(process.env.MALLOC_ARENA_MAX, process.env.MALLOC_TRIM_THRESHOLD_, process.ppid,
    require('node:fs').readFileSync(process.argv[2], 'utf8').trim());`;

t.test("npm's launcher restarts with them, if it can and loses no file", async (t) => {
  const cwd = t.testdir({ 'spy.cjs': SPY, 'a b': 'text' });
  const run = (words, flags = '') => {
    const line = `exec "$0" ${flags} --require ./spy.cjs "$1" ${words}`;
    const args = ['--norc', '-c', line, process.execPath, inCheckout('bin/balsa-server.js')];
    return execFileSync('bash', args, { cwd, env: { MALLOC_ARENA_MAX: '8' }, encoding: 'utf8' });
  };
  for (const words of ["'a b'", '<(echo text)'])
    t.equal(run(words), `8 ${canRestart ? 8388608 : undefined} ${process.pid} text\n`, words);
  const unchanged = `8 undefined ${process.pid} text\n`;
  for (const words of ["/dev/fd/7 7<'a b'", '/dev/fd/3 3<<<text', "'a b' 9>lock"])
    t.equal(run(words), unchanged, words);
  if (canRestart)
    t.equal(run("'a b'", "--no-warnings --permission --allow-fs-read='*'"), unchanged);
});
