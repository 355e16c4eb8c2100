/**
 * Indexes in one real node: CPU time and pauses with KEYS JSON documents of 1 KB and with a tenth, and
 * the nearest of KEYS / 10 vectors beside one pass of `memchr` over as many bytes. ONLY=documents or vectors.
 */
import { equal } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '../src/base/prng.ts';
import { isError } from '../src/resp/reply.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { Server } from './datasets/server.ts';
import { cpuClock } from './kit/usage.ts';

const KEYS = Number(process.env['KEYS'] ?? 1_000_000);
const ONLY = process.env['ONLY'];
const DIMENSIONS = 768;
const SCHEMA = '$.user AS user TAG SORTABLE $.state AS state TAG $.time AS time NUMERIC';
const random = new Prng(0, 1);

/** Sends `count` commands, `window` at a time. Returns the last reply. */
async function send(server: Server, count: number, window: number, words: (i: number) => string[]) {
  const client = await RespClient.connect(server.port);
  let replies = [];
  for (let at = 0; at < count; at += window) {
    const length = Math.min(window, count - at);
    replies = await Promise.all(Array.from({ length }, (_, i) => client.call(...words(at + i))));
    equal(replies.find(isError)?.text, undefined);
  }
  client.close();
  return replies.at(-1);
}

/** Prints and returns the server's CPU time for each of `count` operations, in microseconds. */
async function measure(server: Server, title: string, count: number, work: () => Promise<unknown>) {
  server.takePause();
  const before = server.cpuSeconds;
  await work();
  await sleep(20);
  const each = ((server.cpuSeconds - before) * 1e6) / count;
  const pause = server.takePause() || 'under 5';
  console.log(`  ${title.padEnd(40)}${each.toFixed(1).padStart(10)} µs, longest pause ${pause} ms`);
  return each;
}

async function build(server: Server, definition: string): Promise<void> {
  await send(server, 1, 1, () => `FT.CREATE i ${definition}`.split(' '));
  while (/LOADING/.test(await server.call('FT.INFO', 'i')));
}

async function queries(server: Server, keys: number): Promise<void> {
  const user = () => `@user:{u${random.below(keys / 10)}}`;
  const cases: [string, number, (at: number) => string[]][] = [
    ['a tag', 10, () => [user()]],
    ['a range', 10, (at) => [`@time:[${at} (${at + 10}]`]],
    ['a rare and a common tag, sorted', 5, () => [`@state:{open} ${user()}`, 'SORTBY', 'time']],
    ['*', keys, () => ['*']],
    ['half of all', keys / 2, () => ['@state:{open}']],
    ['half of all, by negation', keys / 2, () => ['-@state:{open}']],
    ['half of all, and a range of all', keys / 2, () => ['@state:{open} @time>=0']],
    ['all, sorted by a number', keys, () => ['*', 'SORTBY', 'time', 'DESC']],
    ['all, sorted by a tag', keys, () => ['*', 'SORTBY', 'user']],
  ];
  for (const [title, total, query] of cases) {
    const [count, window] = total > 10 ? [20, 1] : [5000, 10];
    const run = () =>
      send(server, count, window, () => ['FT.SEARCH', 'i', ...query(random.below(keys - 10))]);
    equal((await run())[0], total);
    await measure(server, title, count, run);
  }
}

async function documents(server: Server, keys: number): Promise<void> {
  const body = 'x'.repeat(950);
  const write = (i: number, time = i) => {
    const document = { user: `u${Math.floor(i / 10)}`, state: i % 2 ? 'open' : 'done', time, body };
    return ['JSON.SET', `doc:${Math.imul(i, 0x9e3779b1) >>> 0}`, '$', JSON.stringify(document)];
  };
  console.log(`${keys} documents`);
  await measure(server, 'loading, without an index', keys, () => send(server, keys, 200, write));
  await server.compact();
  const writes = Math.min(keys, 30_000);
  await measure(server, 'JSON.SET without an index', writes, () =>
    send(server, writes, 100, write),
  );
  await server.compact();
  await measure(server, 'building, per document', keys, () =>
    build(server, `ON JSON SCHEMA ${SCHEMA}`),
  );
  await queries(server, keys);
  await measure(server, 'JSON.SET with the index', writes, () =>
    send(server, writes, 100, (i) => write(i, random.below(keys))),
  );
  await measure(server, 'FT.DROPINDEX DD, per document', keys, () =>
    send(server, 1, 1, () => ['FT.DROPINDEX', 'i', 'DD']),
  );
  equal(await send(server, 1, 1, () => ['DBSIZE']), 0);
}

async function vectors(server: Server, count: number): Promise<void> {
  const pool = Buffer.from(
    Float32Array.from({ length: count + DIMENSIONS }, () => random.float() - 0.5).buffer,
  );
  const vector = (i: number) => pool.latin1Slice(4 * i, 4 * (i + DIMENSIONS));
  const memory = Buffer.alloc(count * DIMENSIONS * 4, 1);
  const rounds = 30;
  console.log(`${count} vectors of ${DIMENSIONS} dimensions`);
  await send(server, count, 100, (i) => ['HSET', `v:${i}`, 'v', vector(i)]);
  await server.compact();
  for (const metric of ['COSINE', 'L2']) {
    await measure(server, 'building, per vector', count, () =>
      build(
        server,
        `SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM ${DIMENSIONS} DISTANCE_METRIC ${metric}`,
      ),
    );
    const run = () =>
      send(server, rounds, 1, (i) => [
        'FT.SEARCH',
        'i',
        '*=>[KNN 10 @v $v]',
        'PARAMS',
        '2',
        'v',
        vector(i),
      ]);
    equal(String((await run())[1]), `v:${rounds - 1}`);
    const search = await measure(server, `the 10 nearest, ${metric}`, rounds, run);
    const spent = cpuClock(process.pid);
    for (let i = 0; i < rounds; i++) equal(memory.indexOf(0), -1);
    const read = (1e6 * spent()) / rounds;
    console.log(
      `  reading them once takes ${read.toFixed(0)} µs: ratio ${(search / read).toFixed(2)}`,
    );
    await server.call('FT.DROPINDEX', 'i');
  }
}

if (ONLY !== 'vectors')
  for (const keys of [KEYS / 10, KEYS])
    await Server.use('balsa', [], (server) => documents(server, keys));
if (ONLY !== 'documents') await Server.use('balsa', [], (server) => vectors(server, KEYS / 10));
