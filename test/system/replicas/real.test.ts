/**
 * Real replicas stay equal through random commands and leader kills, with one full synchronization.
 * COMMANDS=500000 ELECTIONS=10 is the long form.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { randomSequence } from '../../conformance/sequence.ts';
import { everyType } from '../../redis-files/fixture.ts';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster, type RealNode } from '../../support/real-cluster.ts';
import { replyText } from '../../support/resp-client.ts';
import { SEED } from '../../support/seed.ts';
import { PEERS, type Peer, REDIS_7, RedisProcess } from '../migration/redis-process.ts';

const COMMANDS = Number(process.env['COMMANDS'] ?? 600);
const ELECTIONS = Number(process.env['ELECTIONS'] ?? 1);
const EQUAL = /^\d+ keys? compared, no difference/;
const FIELD_TTLS = /^(hp?expire(at)?|hsetex|hgetex)$/;
/** XNACK is not drawn, because Redis drops a released entry that was deleted from its stream. */
const RELEASE = [
  'XADD jobs 1 f v',
  'XGROUP CREATE jobs g 0',
  'XNACK jobs g FATAL IDS 1 1 FORCE',
].map((line) => line.split(' '));
const WAIT_MS = 60_000;

async function field(redis: RedisProcess, name: string): Promise<string | undefined> {
  const text = replyText(await redis.client.call('INFO', 'replication', 'stats'));
  return new RegExp(`^${name}:(\\w+)`, 'm').exec(text)?.[1];
}

function logOf({ dir }: RedisProcess): string {
  return readFileSync(path.join(dir, 'log'), 'latin1');
}

function fullSyncs(redis: RedisProcess): number {
  return logOf(redis).split('Full resync from').length - 1;
}

/** Resolves to what differs once the replica has all that the node has now; null: nothing. */
async function difference(node: RealNode, redis: RedisProcess): Promise<string | null> {
  await eventually(
    'the replica has caught up',
    async () => {
      const { master_replid: id, master_repl_offset: offset } = await node.info('replication');
      const has = Number(await field(redis, 'slave_repl_offset')) >= Number(offset);
      const isUp = (await field(redis, 'master_link_status')) === 'up';
      return (has && isUp && (await field(redis, 'master_replid')) === id) || undefined;
    },
    WAIT_MS,
  );
  const { out, error } = await admin(['compare', `127.0.0.1:${node.port}`, redis.address]);
  return EQUAL.test(out) ? null : out + error;
}

async function write(node: RealNode, commands: readonly (readonly string[])[]): Promise<void> {
  const client = await node.client();
  await Promise.allSettled(commands.map((words) => client.call(...words)));
  client.close();
}

/** The leader dies under writes. Its replicas stay with its address, or are sent to the next leader. */
async function elect(
  cluster: RealCluster,
  replicas: RedisProcess[],
  moves: boolean,
): Promise<void> {
  const old = await cluster.leader();
  const writing = write(old, Array(500).fill(['INCR', 'during elections']));
  await old.call('GET', 'during elections');
  await old.stop('SIGKILL');
  await writing;
  const { port } = await cluster.leader(WAIT_MS);
  await old.start();
  for (const redis of moves ? replicas : [])
    await redis.run([['REPLICAOF', '127.0.0.1', `${port}`]]);
}

const present = PEERS.filter(({ skip }) => skip === false);
const skip = present.length === 0 && 'neither Redis nor Valkey is installed';
let cluster: RealCluster;
t.before(async () => {
  cluster = await RealCluster.start(3);
});
t.teardown(() => cluster.stop());

async function attach(t: Test, peers: readonly Peer[]): Promise<Map<Peer, RedisProcess>> {
  const options = ['--replicaof', '127.0.0.1', `${(await cluster.leader()).port}`];
  const replicas = new Map<Peer, RedisProcess>();
  for (const peer of peers) {
    const redis = await RedisProcess.start(peer, options);
    t.teardown(() => redis.stop());
    replicas.set(peer, redis);
  }
  return replicas;
}

async function check(t: Test, replicas: Map<Peer, RedisProcess>, what: string): Promise<void> {
  const leader = await cluster.leader(WAIT_MS);
  for (const [{ name }, redis] of replicas) {
    const found = await difference(leader, redis);
    if (found !== null) t.fail(`${name}, ${what}: ${found}`);
  }
}

async function checkLink(t: Test, redis: RedisProcess): Promise<void> {
  t.equal(fullSyncs(redis), 1);
  t.equal(await field(redis, 'unexpected_error_replies'), '0', errorsOf(redis));
}

t.test('random commands and elections', { skip }, async (t) => {
  await write(await cluster.leader(), everyType(100));
  const replicas = await attach(t, present);
  await check(t, replicas, 'after the file');
  let [sent, elections] = [0, 0];
  for (let i = 0; (sent < COMMANDS || elections < ELECTIONS) && t.passing(); i++) {
    // Fields get TTLs in the second half, without Redis 7.0.
    const old = replicas.get(REDIS_7);
    if (old !== undefined && replicas.size > 1 && sent >= COMMANDS / 2) {
      await checkLink(t, old);
      replicas.delete(REDIS_7);
      await old.stop();
    }
    const has = (name: string): boolean =>
      name !== 'xnack' && (!replicas.has(REDIS_7) || !FIELD_TTLS.test(name));
    const commands = randomSequence(new Prng(SEED, i), { has });
    const brief = Array.from({ length: 10 }, (_, n) => ['SET', `brief${n}`, 'v', 'PX', `${n + 1}`]);
    await write(await cluster.leader(), [['FLUSHALL'], ...brief, ...RELEASE, ...commands]);
    sent += commands.length;
    if (elections < ELECTIONS && sent >= (COMMANDS * (elections + 1)) / (ELECTIONS + 1)) {
      await elect(cluster, [...replicas.values()], elections++ % 2 === 1);
      t.comment(`${sent} commands, ${elections} elections`);
    }
    await check(t, replicas, `sequence ${i}`);
  }
  for (const redis of replicas.values()) await checkLink(t, redis);
});

t.test('the file has the TTLs of fields in the form of each server', { skip }, async (t) => {
  const timed = ['HSETEX', 'timed fields', 'EX', '9000', 'FIELDS', '1', 'f', 'v'];
  await write(await cluster.leader(), [['FLUSHALL'], timed]);
  const replicas = await attach(t, present);
  const old = replicas.get(REDIS_7);
  replicas.delete(REDIS_7);
  await check(t, replicas, 'after the file');
  if (old === undefined) return;
  const isTold = async (): Promise<true | undefined> =>
    logOf(old).includes('hash fields have TTLs') || undefined;
  await eventually('Redis 7.0 is told why it is refused', isTold, WAIT_MS);
  t.equal(fullSyncs(old), 0);
});

function errorsOf(redis: RedisProcess): string {
  const lines = logOf(redis).match(/CRITICAL.*/g);
  return lines?.slice(0, 5).join('\n') ?? 'no command has failed';
}

t.test('after FAILOVER TO, Redis follows balsa', { skip: REDIS_7.skip }, async (t) => {
  const redis = await RedisProcess.start(REDIS_7, ['--repl-diskless-sync-delay', '0']);
  t.teardown(() => redis.stop());
  const node = await cluster.leader();
  await node.call('REPLICAOF', '127.0.0.1', `${redis.port}`);
  const isUp = async (): Promise<true | undefined> =>
    (await node.info('replication'))['master_link_status'] === 'up' || undefined;
  await eventually('it follows', isUp, WAIT_MS);
  await redis.run([...everyType(20), ['SELECT', '2'], ['INCR', 'n'], ['WAIT', '1', '0']]);
  t.same(await redis.run([['FAILOVER', 'TO', '127.0.0.1', `${node.port}`]]), ['OK']);
  await eventually(
    'it has handed over',
    async () => (await field(redis, 'master_link_status')) === 'up' || undefined,
    WAIT_MS,
  );
  const client = await node.client();
  t.same(await Promise.all([client.call('INCR', 'n'), client.call('WAIT', '3', '0')]), [1, 3]);
  client.close();
  t.equal(await difference(node, redis), null);
  t.equal(fullSyncs(redis), 0);
});
