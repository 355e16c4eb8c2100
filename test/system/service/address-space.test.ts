import { spawnSync } from 'node:child_process';
import { Redis } from 'ioredis';
import t from 'tap';
import { launchFor } from '../../support/launch.ts';
import { freePort } from '../../support/real-cluster.ts';

const skip = spawnSync('prlimit', ['--version']).status !== 0 && 'needs prlimit';
const SERVER = 'bin/balsa-server';
const VECTORS = Array.from(
  { length: 40 },
  (_, i) => `v AS v${i} VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2`,
);

function run(bytes: number, ...args: string[]) {
  return spawnSync('prlimit', [`--as=${bytes}`, process.execPath, ...args], {
    encoding: 'utf8',
    timeout: 60_000,
  });
}

for (const [bytes, ...launch] of [
  [16e9, SERVER],
  [8e9, process.execPath, SERVER],
]) {
  t.test(`all that uses WebAssembly works in ${bytes} bytes of addresses`, { skip }, async (t) => {
    const port = await freePort();
    const options = ['--standalone', '--port', `${port}`, '--dir', t.testdir()];
    const server = launchFor(t, ['prlimit', `--as=${bytes}`, ...launch, ...options]);
    const client = new Redis(port, '127.0.0.1', { protocol: 2 }).on('error', () => {});
    t.teardown(() => client.disconnect());
    const call = (line) => client.call(...line.split(' '));
    t.equal(await client.eval('return 1', 0), 1);
    t.equal(await client.eval("return #string.rep('x', 5e7)", 0), 5e7);
    for (const line of ['SET k v', 'PFADD a x', 'PFMERGE b a', 'HSET d v ab']) await call(line);
    t.match(await call('DIGEST k'), /^[0-9a-f]{16}$/);
    t.equal(await call('PFCOUNT a b'), 1);
    await call(`FT.CREATE i SCHEMA ${VECTORS.join(' ')}`);
    const rest = 'NOCONTENT PARAMS 2 q ab DIALECT 2'.split(' ');
    t.same(await client.call('FT.SEARCH', 'i', '*=>[KNN 1 @v39 $q]', ...rest), [1, 'd']);
    t.same(await server.stop('SIGTERM'), { code: 0, signal: null });
  });
}

const HOST = `require('./dist/bundle/library/start.cjs').start().then(async (server) => {
  const client = new (require('ioredis'))(server.url);
  console.log(await client.eval('return 1', 0));
  client.disconnect();
  await server.stop();
})`;

t.test('start() and balsa-admin work in a limited address space', { skip }, async (t) => {
  t.equal(run(8e9, '-e', HOST).stdout, '1\n');
  t.match(run(8e9, 'bin/balsa-admin', '--help'), { status: 0, stdout: /backup/ });
});

t.test('too few addresses end the start with cause and remedy', { skip }, async (t) => {
  const refusal = { status: 1, stderr: /address space is limited to 2385 MB.*ulimit -v/ };
  t.match(run(2.5e9, SERVER, '--port', `${await freePort()}`, '--dir', t.testdir()), refusal);
  t.match(run(2.5e9, '-e', HOST), refusal);
});
