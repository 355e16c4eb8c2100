import { rmSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { isError, type Reply, SimpleString } from '../../src/resp/reply.ts';
import { eventually, freePort, RealNode, temporaryFolder } from '../support/real-cluster.ts';

t.setTimeout(120_000);

const folder = temporaryFolder('memory');
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

/** Errors and simple strings as text. */
function plain(reply: Reply): unknown {
  return reply instanceof SimpleString || isError(reply) ? reply.text : reply;
}

/** A node with a heap of this many megabytes. */
async function nodeWithHeap(megabytes: number, ...extra: string[]): Promise<RealNode> {
  process.env['NODE_OPTIONS'] = `--max-old-space-size=${megabytes}`;
  const node = new RealNode(await freePort(), path.join(folder, `${megabytes}`), extra);
  t.teardown(() => node.stop('SIGKILL'));
  return node;
}

t.test('a node whose memory is full', async (t) => {
  const node = await nodeWithHeap(128, '--enable-debug-command', 'yes');
  await node.start();
  await node.call('RAFT.CLUSTER', 'INIT');
  t.match(node.log, /heap limit 152 MB/, 'the young generation is 24 MB on every Node.js');
  const client = await node.client();
  const say = async (...words: string[]): Promise<unknown> => plain(await client.call(...words));

  await t.test('refuses writes, and goes on', async (t) => {
    // The first refusals may be due to garbage, which is then collected.
    let refusals = 0;
    for (let i = 0; refusals < 10 && i < 300; i++) {
      const reply = await say('DEBUG', 'POPULATE', '20000', `k${i}`, '100');
      refusals = reply === 'OK' ? 0 : refusals + 1;
      if (reply === 'OK') continue;
      t.match(reply, /^OOM /);
      await sleep(100);
    }
    t.equal(refusals, 10);
    t.equal(await say('GET', 'k0:0'), `value:0${'\0'.repeat(93)}`);
  });

  await t.test('still deletes, in transactions too', async (t) => {
    t.equal(await say('DEL', 'k0:1'), 1);
    t.equal(await say('EXPIRE', 'k0:2', '100'), 1);
    t.equal(await say('MULTI'), 'OK');
    t.equal(await say('UNLINK', 'k0:3'), 'QUEUED');
    t.same(await say('EXEC'), [1]);
  });

  await t.test('starts again with its data', async () => {
    const size = await say('DBSIZE');
    client.close();
    await node.stop('SIGKILL');
    await node.start();
    await eventually('the data to be there', async () => {
      return (await node.say('DBSIZE')) === size ? true : undefined;
    });
  });

  await t.test('takes writes again when there is room', async () => {
    await node.call('FLUSHALL');
    await eventually('a write to be taken', async () => {
      return plain(await node.say('SET', 'k', 'v')) === 'OK' ? true : undefined;
    });
  });
});

t.test('a cache that fills its node below maxmemory evicts', async (t) => {
  const node = await nodeWithHeap(112, '--maxmemory', '1gb', '--maxmemory-policy', 'allkeys-lru');
  await node.start();
  await node.call('RAFT.CLUSTER', 'INIT');
  const fill = "for i = 1, 500 do redis.call('SET', ARGV[1] .. i, ARGV[2]) end return 0";
  const replies = new Set<unknown>();
  for (let i = 0; i < 120; i++)
    replies.add(plain(await node.say('EVAL', fill, '0', `${i}:`, 'v'.repeat(2000))));
  t.same([...replies], [0]);
  const keys = Number(await node.say('DBSIZE'));
  t.ok(keys > 5000 && keys < 50_000, `${keys} keys`);
  t.match(node.log, /effective memory limit is about \d+ bytes.* keys are evicted/);
});

t.test('a node that dies for want of memory says so last, and ends with 1', async (t) => {
  const node = await nodeWithHeap(8);
  node.spawn();
  t.equal(await node.exited(30_000), 1);
  t.match(node.log.trimEnd().split('\n').at(-1), /# Out of memory: the heap is full/);
});

t.test('one short value that is read very often does not fill the heap', async (t) => {
  const node = await nodeWithHeap(130);
  await node.start();
  await node.call('RAFT.CLUSTER', 'INIT');
  const client = await node.client();
  t.teardown(() => client.close());
  const value = 'v'.repeat(512);
  await client.call('SET', 'k', value);
  await client.call('RPUSH', 'l', ...Array.from({ length: 5000 }, () => 'k'));
  const sort = ['SORT', 'l', 'BY', 'nosort', 'GET', '*'];
  const count = async (...words: string[]): Promise<number> => {
    const items = [await client.call(...words)].flat(2);
    return items.filter((item) => item === value).length;
  };
  t.equal(
    await count(...sort, ...' GET *'.repeat(59).trim().split(' ')),
    300_000,
    'by one command',
  );
  await client.call('MULTI');
  for (let i = 0; i < 60; i++) await client.call(...sort);
  t.equal(await count('EXEC'), 300_000, 'by a transaction');
  const counts = await Promise.all(Array.from({ length: 64 }, () => count(...sort)));
  t.same(new Set(counts), new Set([5000]), 'by writes whose replies wait');
});
