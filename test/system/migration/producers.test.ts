/** What a stream remembers for XADD IDMP survives each way into and out of balsa. */
import path from 'node:path';
import t, { type Test } from 'tap';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster, temporaryFolder } from '../../support/real-cluster.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';
import { PEERS, type Peer, REDIS_7, RedisProcess } from './redis-process.ts';

const REDIS_8 = PEERS[1] as Peer;
const skip = REDIS_8.skip || REDIS_7.skip;

interface Server {
  readonly port: number;
  readonly address: string;
  run(commands: readonly (readonly string[])[]): Promise<string[]>;
}

/** Enough for a stream that is imported in parts. */
function messages(key: string): string[][] {
  return Array.from({ length: 600 }, (_, i) => {
    const option = i % 2 === 0 ? ['IDMP', `p${i % 7}`, `${i}`] : ['IDMPAUTO', `p${i % 7}`];
    const trim = ['MAXLEN', '~', '9000', 'LIMIT', '100'];
    return ['XADD', key, ...option, ...trim, '*', 'n', `${i}`, 'text', 'x'.repeat(1000)];
  });
}

/** Returns the ids of the messages. */
async function produce(server: Server, key: string): Promise<string[]> {
  await server.run([
    ['XADD', key, '1', 'first', 'entry'],
    ['XCFGSET', key, 'IDMP-DURATION', '3600'],
  ]);
  await server.run(messages(key));
  return server.run(messages(key));
}

async function peer(t: Test, ...setup: Parameters<typeof RedisProcess.start>) {
  const redis = await RedisProcess.start(...setup);
  t.teardown(() => redis.stop());
  await redis.run([['CONFIG', 'SET', 'repl-diskless-sync-delay', '0']]);
  return redis;
}

async function balsa(t: Test): Promise<Server> {
  const cluster = await RealCluster.start(1);
  const { port } = await cluster.leader();
  const client = await RespClient.connect(port);
  t.teardown(() => {
    client.close();
    return cluster.stop();
  });
  const run: Server['run'] = async (commands) =>
    (await Promise.all(commands.map((words) => client.call(...words)))).map(replyText);
  return { port, address: `127.0.0.1:${port}`, run };
}

async function catchUp(source: Server, copy: Server, mark: string): Promise<void> {
  const [wanted] = (
    await source.run([
      ['SET', 'mark', mark],
      ['GET', 'mark'],
    ])
  ).slice(1);
  await eventually(
    mark,
    async () => (await copy.run([['GET', 'mark']]))[0] === wanted || undefined,
  );
}

t.test(
  'Redis 8.8 is followed by balsa, and that by a standby and by Redis 7',
  { skip },
  async (t) => {
    const redis = await peer(t, REDIS_8);
    const [main, standby, old] = await Promise.all([balsa(t), balsa(t), peer(t, REDIS_7)]);
    const before = await produce(redis, 'before');
    const links = [
      [redis, main],
      [main, standby],
      [main, old],
    ] as const;
    for (const [source, copy] of links) {
      await copy.run([['REPLICAOF', '127.0.0.1', `${source.port}`]]);
      await catchUp(redis, copy, `for ${copy.port}`);
    }
    const during = await produce(redis, 'during');
    for (const copy of [standby, old]) await catchUp(redis, copy, `end for ${copy.port}`);
    t.match(await admin(['compare', redis.address, old.address]), { status: 0 });
    for (const copy of [standby, main]) {
      await copy.run([['REPLICAOF', 'NO', 'ONE', 'FORCE']]);
      t.same(await copy.run(messages('before')), before);
      t.same(await copy.run(messages('during')), during);
    }
  },
);

t.test('an append-only file comes in, and an export goes out', { skip }, async (t) => {
  const options = ['--appendonly', 'yes', '--aof-use-rdb-preamble', 'no'];
  const [redis, main] = await Promise.all([peer(t, REDIS_8, options), balsa(t)]);
  const rewritten = await produce(redis, 'rewritten');
  await redis.run([['BGREWRITEAOF']]);
  await eventually(
    'the rewrite ends',
    async () => /aof_rewrite_in_progress:0/.test((await redis.run([['INFO']])).join()) || undefined,
  );
  const appended = await produce(redis, 'appended');
  const folder = path.join(redis.dir, 'appendonlydir');
  t.match(await admin(['import', '--to', main.address, folder]), { status: 0 });
  const exported = async (reader: Peer, ...flags: string[]): Promise<Server> => {
    const dir = temporaryFolder('redis');
    const words = ['export', '--from', main.address, ...flags, path.join(dir, 'dump.rdb')];
    t.match(await admin(words), { status: 0 });
    return peer(t, reader, ['--sanitize-dump-payload', 'yes'], dir);
  };
  const old = await exported(REDIS_7);
  t.match(await admin(['compare', redis.address, old.address]), { status: 0 });
  for (const copy of [main, await exported(REDIS_8, '--keep-producers')]) {
    t.same(await copy.run(messages('rewritten')), rewritten);
    t.same(await copy.run(messages('appended')), appended);
  }
});
