/** A real Redis 8 with arrays and vector sets among 100,000 other keys moves in without them. */
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster } from '../../support/real-cluster.ts';
import { replyText } from '../../support/resp-client.ts';
import { SEED } from '../../support/seed.ts';
import { PEERS, RedisProcess } from './redis-process.ts';

const REDIS_8 = PEERS.find(({ name }) => name === 'Redis 8');
const WAIT_MS = 60_000;
const NAMES = 300;

/** Writes on ordinary keys, and on names that are arrays, vector sets, strings or absent in turn. */
function writes(random: Prng): string[][] {
  const odd = () => `odd:${random.below(NAMES)}`;
  const key = () => `key:${random.below(100_000)}`;
  const element = () => `e${random.below(3)}`;
  const kinds = [
    () => ['ARSET', odd(), '0', 'x', 'y'],
    () => ['ARINSERT', odd(), 'z'],
    () => ['VADD', odd(), 'VALUES', '2', '1', `${random.below(9)}`, element()],
    () => ['VSETATTR', odd(), element(), '{"a":1}'],
    () => ['EXPIRE', odd(), '100000'],
    () => ['RENAMENX', odd(), odd()],
    () => ['COPY', odd(), odd()],
    () => ['SET', odd(), 'a string now'],
    () => ['UNLINK', odd(), key()],
    () => ['EVAL', "for i = 1, 2 do redis.call('ARINSERT', KEYS[1], i) end", '1', odd()],
    () => ['APPEND', key(), '!'],
    () => ['HINCRBY', `hash:${random.below(50)}`, element(), '1'],
    () => ['XADD', 'stream', '*', 'f', 'v'],
  ];
  return Array.from({ length: 40 }, () => kinds[random.below(kinds.length)]());
}

const keysIn = (out: string) =>
  [...out.matchAll(/^db 0, key "(.*?)"/gm)].map(([, key]) => key).sort();

t.test('it is followed through a kill to the cut-over', { skip: REDIS_8.skip }, async (t) => {
  const options =
    '--enable-debug-command yes --repl-diskless-sync-delay 0 --repl-backlog-size 64mb';
  const redis = await RedisProcess.start(REDIS_8, options.split(' '));
  t.teardown(() => redis.stop());
  const random = new Prng(SEED, 1);
  const unsupported = async () => {
    const names = Array.from({ length: NAMES }, (_, i) => `odd:${i}`);
    const types = await redis.run(names.map((name) => ['TYPE', name]));
    return names.filter((_, i) => /array|vectorset/.test(types[i])).sort();
  };
  await redis.run([['DEBUG', 'POPULATE', '100000']]);
  await redis.run([['ACL', 'SETUSER', 'replica', 'on', '>word', '+psync', '+replconf', '+info']]);
  const login = ['--user', 'replica', '--password', 'word'];
  t.match(await admin(['check', '--from', redis.address, ...login]), {
    status: 0,
    out: /^100000 keys can move, nothing would be left behind/,
  });
  for (let round = 0; round < 10; round++) await redis.run(writes(random));
  const checked = await admin(['check', '--from', redis.address]);
  t.match(checked, { status: 1, error: /commands of missing types: arinsert, arset, vadd/ });
  t.same(keysIn(checked.out), await unsupported());

  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  const writeFor = async (rounds: number) => {
    for (let round = 0; round < rounds; round++) await sleep(5, await redis.run(writes(random)));
  };
  const writeUntilFollowed = () =>
    eventually(
      'the leader follows',
      async () => {
        await writeFor(5);
        const info = await (await cluster.leader()).info('replication');
        if (info['source_state'] === 'halted') throw new Error(info['source_problem']);
        return info['master_link_status'] === 'up' || undefined;
      },
      WAIT_MS,
    );
  const first = await cluster.leader();
  await first.call('REPLICAOF', '127.0.0.1', `${redis.port}`, 'SKIP-UNSUPPORTED');
  await writeUntilFollowed();
  await Promise.all([writeFor(100), sleep(200).then(() => first.stop('SIGKILL'))]);
  await writeUntilFollowed();
  await writeFor(50);
  t.same(await redis.run([['WAIT', '1', `${WAIT_MS}`]]), ['1']);

  const expected = await unsupported();
  const leader = await cluster.leader();
  const listed = await leader.call('RAFT.LOAD', 'SKIPPED');
  t.same(listed.map(([, name]) => replyText(name)).sort(), expected);
  const reply = replyText(await leader.call('REPLICAOF', 'NO', 'ONE'));
  t.match(reply, `OK incomplete: this cluster lacks ${expected.length} of the source's keys`);
  const compared = await admin(['compare', redis.address, `127.0.0.1:${leader.port}`]);
  t.same(keysIn(compared.out), expected);
  t.match(
    compared.out,
    `${expected.length} missing because balsa lacks their type, no other difference`,
  );
  t.match((await redis.run([['INFO', 'stats']]))[0], 'sync_full:3', 'two checks and one copy');
});
