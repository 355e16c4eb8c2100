/**
 * A cluster follows real servers whose few keys and fields expire all the time, in a chain:
 * master, its replica, balsa, and a replica of balsa. ROUNDS=100 is the long form.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster, type RealNode } from '../../support/real-cluster.ts';
import { replyText } from '../../support/resp-client.ts';
import { SEED } from '../../support/seed.ts';
import { DATABASES, LONGEST_TTL_MS, liveWrites } from './live-writer.ts';
import { PEERS, type Peer, RedisProcess } from './redis-process.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 3);
const BURSTS = 60;
const WAIT_MS = 60_000;

t.setTimeout(60_000 * ROUNDS);

async function started(t: Test, peer: Peer, master?: { port: number }): Promise<RedisProcess> {
  const follows = master === undefined ? [] : ['--replicaof', '127.0.0.1', `${master.port}`];
  const redis = await RedisProcess.start(peer, ['--repl-diskless-sync-delay', '0', ...follows]);
  t.teardown(() => redis.stop());
  if (master !== undefined)
    await until('its link is up', async () => (await field(redis, 'master_link_status')) === 'up');
  return redis;
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => (await holds()) || undefined, WAIT_MS);
}

async function field(redis: RedisProcess, name: string): Promise<string | undefined> {
  const text = replyText(await redis.client.call('INFO', 'replication', 'stats'));
  return new RegExp(`^${name}:(\\w+)`, 'm').exec(text)?.[1];
}

/** Writes with pauses in which TTLs pass. Reads at balsa move its clock, and must change nothing. */
async function write(
  master: RedisProcess,
  reader: RealNode,
  { random, peer }: { random: Prng; peer: Peer },
): Promise<void> {
  const client = await reader.client();
  for (let burst = 0; burst < BURSTS; burst++) {
    const commands = liveWrites(random, 10, peer);
    await master.run(commands);
    const key = commands.at(-1)?.[1] ?? 'k1';
    await client.pipeline([commands[0] as string[], ['HGETALL', key], ['PTTL', key]]);
    await sleep(random.chance(0.05) ? 150 : random.below(10));
  }
  client.close();
}

/** The master deletes a key or field that has expired when it is read, at the latest. */
async function expire(master: RedisProcess): Promise<void> {
  await sleep(LONGEST_TTL_MS + 10);
  await until('the master has deleted what has expired', async () => {
    const before = await field(master, 'master_repl_offset');
    const keys = ['k1', 'k2', 'k3', 'k4', 'k5'];
    await master.run(
      DATABASES.flatMap((db) => [
        ['SELECT', db],
        ...keys.map((key) => ['HMGET', key, 'a', 'b', 'c']),
      ]),
    );
    await sleep(150);
    return before === (await field(master, 'master_repl_offset'));
  });
}

async function sizes(client: RedisProcess['client']): Promise<string[]> {
  const replies = await client.pipeline(DATABASES.flatMap((db) => [['SELECT', db], ['DBSIZE']]));
  return replies.map(replyText);
}

async function check(
  t: Test,
  master: RedisProcess,
  node: RealNode,
  last: RedisProcess,
): Promise<void> {
  await expire(master);
  const offset = Number(await field(master, 'master_repl_offset'));
  await until('balsa has caught up', async () => {
    const info = await node.info('replication');
    if (info['source_state'] === 'halted') throw new Error(info['source_problem']);
    if (info['source_state'] !== 'following' || Number(info['source_offset']) < offset)
      return false;
    const isSame = (await field(last, 'master_replid')) === info['master_replid'];
    return (
      isSame && Number(await field(last, 'slave_repl_offset')) >= Number(info['master_repl_offset'])
    );
  });
  for (const address of [`127.0.0.1:${node.port}`, last.address])
    t.match(await admin(['compare', master.address, address]), { status: 0, out: /no difference/ });
  const client = await node.client();
  t.same(await sizes(client), await sizes(master.client), 'no hidden key is left');
  client.close();
}

for (const peer of PEERS.filter(({ fieldTtls }) => fieldTtls !== null)) {
  t.test(
    `${peer.name} is followed while keys and fields expire`,
    { skip: peer.skip },
    async (t) => {
      const random = new Prng(SEED, peer.name.length);
      const cluster = await RealCluster.start(3, ['--raft.follower-proxy', 'yes']);
      t.teardown(() => cluster.stop());
      const node = await cluster.leader();
      const master = await started(t, peer);
      const middle = await started(t, peer, master);
      const follow = ({ port }: RedisProcess) => node.call('REPLICAOF', '127.0.0.1', `${port}`);
      // The file of a replica is made in the middle of the stream, in whichever database that has selected.
      await Promise.all([
        write(master, node, { random, peer }),
        sleep(100).then(() => follow(middle)),
      ]);
      await until(
        'it follows',
        async () => (await node.info('replication'))['source_state'] === 'following',
      );
      const last = await started(t, peer, node);
      const events = [
        async () => (await cluster.leader()).call('RAFT.TRANSFER_LEADER'),
        () => follow(master),
        async () => (await cluster.follower()).call('SAVE'),
        () => follow(middle),
      ];
      for (let round = 0; round < ROUNDS && t.passing(); round++) {
        await Promise.all([
          write(master, node, { random, peer }),
          sleep(200).then(events[round % events.length]),
        ]);
        await check(t, master, node, last);
      }
      t.same([await field(master, 'sync_full'), await field(middle, 'sync_full')], ['1', '1']);
      t.equal(await field(last, 'unexpected_error_replies'), '0');

      // From here on balsa expires what the source has left.
      await follow(master);
      await master.run(liveWrites(random, 100, peer));
      await until(
        'the link is up',
        async () =>
          (await (await cluster.leader()).info('replication'))['master_link_status'] === 'up',
      );
      t.equal(replyText(await (await cluster.leader()).call('REPLICAOF', 'NO', 'ONE')), 'OK');
      await expire(master);
      t.match(await admin(['compare', master.address, `127.0.0.1:${node.port}`]), { status: 0 });
      await cluster.digest();
      for (const one of cluster.nodes) t.equal((await one.info('raft'))['raft_divergences'], '0');
    },
  );
}
