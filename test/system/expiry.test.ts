import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { eventually, RealCluster, type RealNode } from '../support/real-cluster.ts';

t.setTimeout(60_000);

const HOUR_MS = 3_600_000;

let cluster: RealCluster;

t.before(async () => {
  cluster = await RealCluster.start(3);
});
t.teardown(() => cluster.stop());

/** Reads a follower's own data, whichever node leads. */
async function stale(node: RealNode, ...words: string[]): Promise<unknown> {
  const client = await node.client();
  await client.ok('READONLY');
  const reply = await client.ok(...words);
  client.close();
  return reply;
}

/** `sim/timing` checks at which moment that happens. */
function vanishes(node: RealNode, key: string): Promise<true> {
  return eventually(
    `${key} to expire`,
    async () => (await stale(node, 'GET', key)) === null || undefined,
  );
}

function shrinksTo(node: RealNode, keys: number): Promise<true> {
  return eventually(
    `${keys} keys on port ${node.port}`,
    async () => (await stale(node, 'DBSIZE')) === keys || undefined,
  );
}

t.test('a key expires and is deleted, on the leader and on followers', async (t) => {
  const leader = await cluster.leader();
  await leader.call('SET', 'short', 'lived', 'PXAT', `${Date.now() + 500}`);
  await cluster.converged();
  for (const node of cluster.nodes) {
    await t.resolves(vanishes(node, 'short'));
    await t.resolves(shrinksTo(node, 0));
  }
});

t.test('keys keep their deadlines through a change of leader', async (t) => {
  const leader = await cluster.leader();
  const deadline = Date.now() + HOUR_MS;
  await leader.call('SET', 'long', 'lived', 'PXAT', `${deadline}`);
  await leader.call('SET', 'short', 'lived', 'PX', '1000');
  await leader.call('RAFT.TRANSFER_LEADER');
  const next = await cluster.leader();
  t.not(next, leader);
  t.equal(await next.call('PEXPIRETIME', 'long'), deadline);
  await t.resolves(vanishes(next, 'short'));
  t.equal(await next.call('GETDEL', 'long'), 'lived');
});

t.test('a key vanishes while there is no leader, and stays gone', async (t) => {
  const leader = await cluster.leader();
  await leader.call('SET', 'orphan', '1', 'PX', '100');
  await leader.stop('SIGKILL');
  await sleep(100);
  const next = await cluster.leader();
  t.equal(await next.call('GET', 'orphan'), null);
  t.equal(await next.call('EXISTS', 'orphan'), 0);
  await leader.start();
  await cluster.followers();
  await cluster.converged();
  for (const node of cluster.nodes) t.equal(await stale(node, 'GET', 'orphan'), null);
});

t.test('deadlines are the same to the millisecond on all nodes and after a restart', async (t) => {
  const leader = await cluster.leader();
  const client = await leader.client();
  const deadlines: unknown[] = [];
  for (let i = 0; i < 20; i++) {
    await client.ok('SET', `ttl:${i}`, 'x', 'PX', `${HOUR_MS + i * 7}`);
    deadlines.push(await client.ok('PEXPIRETIME', `ttl:${i}`));
  }
  await client.ok('SET', 'short', 'x', 'PX', '300');
  client.close();
  await cluster.converged();
  const asked = (node: RealNode): Promise<unknown[]> =>
    Promise.all(deadlines.map((_, i) => stale(node, 'PEXPIRETIME', `ttl:${i}`)));
  for (const node of cluster.nodes) t.same(await asked(node), deadlines);
  await Promise.all(cluster.nodes.map((node) => node.stop('SIGKILL')));
  await sleep(300);
  await Promise.all(cluster.nodes.map((node) => node.start()));
  const next = await cluster.leader();
  t.equal(await next.call('GET', 'short'), null, 'what was due meanwhile is gone');
  await cluster.converged();
  for (const node of cluster.nodes) t.same(await asked(node), deadlines);
  const before = Date.now();
  const now = Number(deadlines[0]) - Number(await next.call('PTTL', 'ttl:0'));
  t.ok(now > before - 50 && now < Date.now() + 50, 'PTTL counts from the date of its call');
});

t.test('many keys with the same deadline vanish together', async (t) => {
  const leader = await cluster.leader();
  const client = await leader.client();
  const herd = Array.from({ length: 5000 }, (_, i) => ['SET', `herd:${i}`, 'x', 'PX', '500']);
  const count = ['EXISTS', 'herd:0', 'herd:4999'];
  // The commands of a transaction all see the same time.
  const replies = await client.pipeline([['MULTI'], ...herd, count, ['EXEC']]);
  t.equal(replies.flat().at(-1), 2);
  const left = await eventually('a key to expire', async () => {
    const found = await client.ok(...count);
    return found === 2 ? undefined : found;
  });
  t.equal(left, 0);
  client.close();
  await cluster.converged();
  // They are deleted a thousand at a time.
  for (const node of cluster.nodes) await shrinksTo(node, 20);
  t.match(await cluster.digest(), /^[0-9a-f]{40}$/);
});
