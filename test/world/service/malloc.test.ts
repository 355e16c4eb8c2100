import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import t from 'tap';
import { MALLOC_SETTINGS } from '../../../src/world/service/malloc.ts';
import { compiledUrl, inCheckout } from '../../checkout.ts';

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

const skip =
  !('execve' in process && process.platform === 'linux') && 'needs Node.js 22.15 on Linux';
const PROGRAM = `import { execWithMallocSettings } from '${compiledUrl('src/world/service/malloc.ts')}';
  execWithMallocSettings();
  const { env, argv, ppid } = process;
  console.log(env.MALLOC_ARENA_MAX, env.MALLOC_TRIM_THRESHOLD_, argv[2], ppid);`;

t.test('a process without them is replaced, unless it would lose a file', { skip }, async (t) => {
  const program = `${t.testdir({ 'program.mjs': PROGRAM })}/program.mjs`;
  const env = { MALLOC_ARENA_MAX: '8' };
  const run = (word) => execFileSync(process.execPath, [program, word], { env, encoding: 'utf8' });
  t.equal(run('a b'), `8 8388608 a b ${process.pid}\n`);
  t.equal(run('/dev/fd/63'), `8 undefined /dev/fd/63 ${process.pid}\n`);
});
