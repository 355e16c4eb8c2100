import { Cluster } from 'ioredis';
import t from 'tap';
import { Load } from '../support/load.ts';
import { eventually, RealCluster, type RealNode } from '../support/real-cluster.ts';
import type { RespClient } from '../support/resp-client.ts';
import { acknowledgedMore, audit, Writer } from '../support/writer.ts';

t.setTimeout(120_000);

/** A shutdown that waited for this timeout would outlast the test. */
const ONE_HOUR = ['--shutdown-timeout', '3600'];

/** Sends SHUTDOWN, which has no reply if it succeeds; resolves when the connection has ended. */
async function shutdown(node: RealNode, ...words: string[]): Promise<void> {
  const client: RespClient = await node.client();
  client.call('SHUTDOWN', ...words).catch(() => {});
  await client.ended();
}

const cluster = await RealCluster.start(3, ONE_HOUR);
t.teardown(() => cluster.stop());

t.test('a leader that is asked to stop', async (t) => {
  const writers = Array.from(
    { length: 6 },
    (_, i) => new Writer({ name: `writer${i}`, ports: cluster.ports, pace: 1 }),
  );
  for (const writer of writers) writer.start();
  const ways: readonly (readonly [string, (leader: RealNode) => Promise<unknown>])[] = [
    ['SIGTERM', (leader) => leader.stop('SIGTERM')],
    ['SHUTDOWN', (leader) => shutdown(leader)],
    ['SHUTDOWN NOSAVE', (leader) => shutdown(leader, 'NOSAVE')],
  ];
  for (const [way, stop] of ways) {
    await t.test(`${way} hands leadership over and answers what is on its way`, async (t) => {
      await acknowledgedMore(writers);
      const leader = await cluster.leader();
      const doubts = writers.flatMap((writer) => writer.doubts).length;
      const { raft_current_term: term } = await leader.info('raft_general');
      await stop(leader);
      t.equal(await leader.exited(), 0);
      const next = await cluster.leader();
      await acknowledgedMore(writers);
      const { raft_current_term: nextTerm } = await next.info('raft_general');
      t.equal(Number(nextTerm), Number(term) + 1, 'one election');
      const more = writers.flatMap((writer) => writer.doubts).slice(doubts);
      t.same(more, [], 'nobody was left without a reply');
      await leader.start();
    });
  }
  await Promise.all(writers.map((writer) => writer.stop()));
  await t.test('every acknowledged write is there, and none twice', async (t) => {
    await cluster.converged();
    const client = await (await cluster.leader()).client();
    for (const writer of writers) t.same(await audit(client, writer), [], writer.name);
    client.close();
    await cluster.digest();
  });

  await t.test('a follower stops without waiting for the timeout', async (t) => {
    const follower = await cluster.follower();
    t.equal(await follower.stop('SIGTERM'), 0);
    await follower.start();
  });

  await t.test('a second SIGTERM ends a shutdown that waits', async (t) => {
    const leader = await cluster.leader();
    const followers = await cluster.followers();
    // Otherwise it would give up on its successor by itself.
    await leader.call('CONFIG', 'SET', 'raft.election-timeout', '3600000');
    for (const follower of followers) follower.pause();
    leader.log = '';
    leader.process?.kill('SIGTERM');
    await eventually('the transfer', () => /Transferring leadership/.test(leader.log) || undefined);
    t.match(await leader.info('raft_general'), { raft_role: 'leader' }, 'it waits for a successor');
    t.equal(await leader.stop('SIGTERM'), 0);
    for (const follower of followers) follower.proceed();
    await leader.start();
    await cluster.followers();
  });

  await t.test('without a successor it stops all the same', async (t) => {
    const leader = await cluster.leader();
    const followers = await cluster.followers();
    for (const follower of followers) follower.pause();
    t.equal(await leader.stop('SIGTERM'), 0);
    for (const follower of followers) follower.proceed();
    await leader.start();
    await cluster.followers();
  });

  await t.test('SHUTDOWN ABORT has nothing to abort', async (t) => {
    const node = await cluster.leader();
    t.equal(await node.say('SHUTDOWN', 'ABORT'), 'ERR No shutdown in progress.');
  });

  await t.test('SHUTDOWN NOW stops a leader that does not hand over', async (t) => {
    const leader = await cluster.leader();
    await shutdown(leader, 'NOW');
    t.equal(await leader.exited(), 0);
    t.not(await cluster.leader(), leader);
    await leader.start();
  });

  await t.test('all three stopped and started again have their data', async (t) => {
    const before = await cluster.digest();
    await Promise.all(cluster.nodes.map((node) => node.stop('SIGTERM')));
    await Promise.all(cluster.nodes.map((node) => node.start()));
    await cluster.leader();
    await cluster.converged();
    t.equal(await cluster.digest(), before);
    await Promise.all(cluster.nodes.map((node) => node.stop('SIGKILL')));
    await Promise.all(cluster.nodes.map((node) => node.start()));
    await cluster.leader();
    await cluster.converged();
    t.equal(await cluster.digest(), before);
  });
});

t.test('a rolling restart goes unnoticed by ioredis Cluster', async (t) => {
  await cluster.followers();
  const client = new Cluster(cluster.ports.map((port) => ({ host: '127.0.0.1', port })));
  client.on('error', () => {});
  t.teardown(() => client.disconnect());
  const load = new Load();
  const counts: number[] = [];
  for (let i = 0; i < 5; i++) {
    counts.push(0);
    load.add(async () => {
      await client.incr(`rolling:${i}`);
      counts[i] = (counts[i] ?? 0) + 1;
    });
    load.add(() => client.get(`rolling:${i}`));
  }
  await load.progress(200);
  for (const node of cluster.nodes) {
    t.equal(await node.stop('SIGTERM'), 0);
    await node.start();
    await cluster.followers();
    await load.progress(200);
  }
  await load.stop();
  t.same(load.errors, []);
  for (const [i, count] of counts.entries()) {
    t.equal(Number(await client.get(`rolling:${i}`)), count, 'no increment ran twice');
  }
});

t.test('a shutdown that cuts commands short says so', async (t) => {
  const lone = await RealCluster.start(1, ['--shutdown-timeout', '1']);
  t.teardown(() => lone.stop());
  const [node] = lone.nodes;
  await node.call('SET', 'k', '1');
  await node.call('RAFT.CONFIG', 'SET', 'log-disable-apply', 'yes');
  const client = await node.client();
  t.teardown(() => client.close());
  client.call('INCR', 'k').catch(() => {});
  await eventually(
    'the write to arrive',
    async () => /cmd=incr/.test(String(await node.call('CLIENT', 'LIST'))) || undefined,
  );
  t.equal(await node.stop(), 0);
  t.match(node.log, /with unanswered commands.*raise shutdown-timeout/);
});
