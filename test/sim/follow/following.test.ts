/** A cluster follows a Redis through cuts and crashes, applies each write once, and takes over. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { aof, type Command, Dataset, everyType, FAR } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { Pending, pass, pipeline } from '../scene.ts';
import { following } from './followed.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const PAST = '1600000000000';

const TRANSFER: readonly Command[] = [['MULTI'], ['INCR', 'a'], ['DECR', 'b'], ['EXEC']];

t.test('a stream that is cut at every byte leaves the counters of database 3 exact', async (t) => {
  const { source, ask, caughtUp } = following(SEED);
  source.write(['SELECT', '3']);
  caughtUp();
  const round: Command[] = [...TRANSFER, ['PING'], ['INCR', 'n']];
  const { length } = aof(...round);
  for (let cut = 1; cut <= length; cut++) {
    const cuts = [cut];
    source.cut = () => cuts.pop() ?? Number.POSITIVE_INFINITY;
    source.disconnect();
    source.write(...round);
    caughtUp();
  }
  t.same(ask(['SELECT', '3'], ['MGET', 'a', 'b', 'n'])[1], [
    `${length}`,
    `${-length}`,
    `${length}`,
  ]);
  t.ok(source.syncs.full === 1 && source.syncs.partial >= length, JSON.stringify(source.syncs));
});

for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
  t.test(
    `leaders die during the load and the stream; no transaction is seen in part (${seed})`,
    async (t) => {
      const made = new Dataset(everyType(1000, 300));
      const { cluster, source, ask, caughtUp } = following(
        seed,
        (source) => Object.assign(source, { file: made.rdb(), isDiskless: seed % 2 === 0 }),
        ['--raft.log-max-file-size', '20000'],
      );
      const random = new Prng(seed, 3);
      const kill = (): void => {
        const victim = cluster.leader();
        victim?.crash(random.chance(0.5) ? 'kill' : 'power');
        victim?.restart();
      };
      cluster.until('it loads', () => cluster.leader()?.server?.node.replica?.keyspace.size !== 1);
      kill();
      source.write(['SELECT', '3']);
      caughtUp();
      const { full } = source.syncs;
      for (let i = 0; i < 300; i++) {
        source.write(...TRANSFER);
        pass(cluster, random.below(4));
        if (i % 60 !== 59) continue;
        kill();
        const [a, b] = ask(['SELECT', '3'], ['MGET', 'a', 'b'])[1] as string[];
        t.equal(Number(a) + Number(b), 0);
        pass(cluster, random.below(20));
      }
      t.same(ask(['REPLICAOF', 'NO', 'ONE']), ['OK']);
      t.same(
        ask(['SELECT', '3'], ['INCR', 'a'], ['SELECT', '0'], ['LLEN', 'list'], ['GET', 'old']),
        ['OK', 301, 'OK', 1000, null],
      );
      t.equal(source.syncs.full, full);
      t.equal(new Set(cluster.converge()).size, 1);
      t.same(
        cluster.nodes.flatMap(({ machine }) =>
          machine.world.files.list('.').filter((name) => /^temp/.test(name)),
        ),
        [],
      );
    },
  );
}

t.test('what is due is hidden, but only the source deletes it', async (t) => {
  const { cluster, source, ask, caughtUp } = following(SEED, (source) => {
    const made = new Dataset([['SET', 'filed', '1']]);
    made.scratch.keyspace.database(0).expireAt('filed', Number(PAST));
    source.file = made.rdb();
  });
  const fields = (...names: string[]): string[] => ['FIELDS', `${names.length}`, ...names];
  source.write(['SET', 'n', '1', 'PXAT', PAST], ['PFADD', 'log', 'x'], ['PEXPIREAT', 'log', PAST]);
  source.write(['HSET', 'h', 'f', '1', 'g', '1'], ['HPEXPIREAT', 'h', PAST, ...fields('f')]);
  source.write(['SET', 'soon', '1', 'PX', '1500'], ['SET', 'gone', '1', 'PXAT', PAST]);
  caughtUp();
  pass(cluster, 3000);
  // Only the leader reads, and nodes must still agree on what comes next.
  t.same(ask(['MGET', 'filed', 'n', 'soon'], ['HGETALL', 'h'], ['PFCOUNT', 'log']), [
    [null, null, null],
    ['g', '1'],
    0,
  ]);
  source.write(['PEXPIREAT', 'h', FAR], ['HPERSIST', 'h', ...fields('f')]);
  caughtUp();
  ask(['HGETALL', 'h']);
  source.write(
    ['HPEXPIREAT', 'h', PAST, ...fields('f', 'g')],
    ['HINCRBY', 'h', 'f', '1'],
    ['HPERSIST', 'h', ...fields('f')],
  );
  source.write(['INCR', 'n'], ['PERSIST', 'n'], ['PERSIST', 'filed'], ['PERSIST', 'log']);
  caughtUp();
  pass(cluster, 3000);
  t.same(ask(['MGET', 'filed', 'n'], ['HGETALL', 'h'], ['PFCOUNT', 'log'], ['DBSIZE']), [
    ['1', '2'],
    ['f', '2'],
    1,
    6,
  ]);
  ask(['REPLICAOF', 'NO', 'ONE']);
  pass(cluster, 2000);
  t.same([ask(['DBSIZE']), new Set(cluster.converge()).size], [[4], 1]);
});

t.test('clients may read and manage users, but not write; nothing is evicted', async (t) => {
  const options = ['--maxmemory', '200kb', '--maxmemory-policy', 'allkeys-lru'];
  const { cluster, relayed, source, ask, caughtUp, info } = following(SEED, () => {}, options);
  source.write(['SET', 'k', 'v'], ['SETRANGE', 'large', '300000', 'x']);
  caughtUp();
  const set = "return redis.call('SET', 'k', 'w')";
  t.same(
    pipeline(
      cluster,
      relayed,
      ['SET', 'k', 'w'],
      ['FLUSHALL'],
      ['BLPOP', 'l', '0'],
      ['EVAL', set, '0'],
      ['RAFT.LOAD', 'BEGIN', 'x', 'REPLACE'],
    ),
    Array(5).fill('READONLY'),
  );
  t.same(ask(['MULTI'], ['DEL', 'k'], ['EXEC']), ['OK', 'QUEUED', 'READONLY']);
  t.same(ask(['EVAL', "return redis.call('GET', 'k')", '0'], ['ACL', 'SETUSER', 'u'], ['DBSIZE']), [
    'v',
    'OK',
    2,
  ]);
  t.same(ask(['ROLE']), [['slave', source.host, 6379, 'connected', source.offset]]);
  t.match(
    info(),
    /role:slave[\s\S]*master_link_status:up[\s\S]*slave_priority:0[\s\S]*source_state:following/,
  );
});

t.test('an unknown command halts before its transaction, and so does a failing one', async (t) => {
  const { cluster, source, ask, caughtUp, info } = following(SEED);
  source.write(['SET', 'n', '1']);
  caughtUp();
  const { offset } = source;
  source.write(['MULTI'], ['INCR', 'n'], ['TS.ADD', 'doc', '1', '1'], ['EXEC']);
  pass(cluster, 3000);
  t.match(
    info(),
    new RegExp(`halted[\\s\\S]*source_offset:${offset}\\r[\\s\\S]*cannot run "TS.ADD" on "doc"`),
  );
  t.same(ask(['GET', 'n'], ['REPLICAOF', 'NO', 'ONE']), ['1', 'ERR']);
  t.same(ask(['REPLICAOF', 'NO', 'ONE', 'FORCE'], ['PING']), ['OK', 'PONG']);
  source.fileOffset = source.offset;
  ask(['REPLICAOF', source.host, '6379']);
  source.write(['SET', 'n', '1'], ['LPUSH', 'n', 'x']);
  pass(cluster, 3000);
  t.match(info(), /halted[\s\S]*source_offset:\d[\s\S]*lpush failed here \(WRONGTYPE/);
});

t.test('a bad file, or a source that comes back empty, leaves the data alone', async (t) => {
  const good = new Dataset([['SET', 'new', 'data']]).rdb();
  const { cluster, source, ask, caughtUp, info } = following(SEED, (source) => {
    source.file = good.subarray(0, -12);
  });
  pass(cluster, 20_000);
  t.match(info(), /source_problem:.*truncated/);
  t.same(
    [ask(['GET', 'old'], ['REPLICAOF', 'NO', 'ONE']), source.syncs.full <= 4],
    [['data', 'ERR'], true],
  );
  source.file = good;
  caughtUp();
  Object.assign(source, { id: 'b'.repeat(40), file: new Dataset().rdb() });
  source.disconnect();
  pass(cluster, 5000);
  t.match(info(), /source_state:halted[\s\S]*come back empty/);
  t.same(ask(['GET', 'new'], ['REPLICAOF', source.host, '6379']), ['data', 'OK']);
  caughtUp();
  t.same(ask(['DBSIZE']), [0]);
});

t.test('a source that has failed over continues under its new id', async (t) => {
  const { cluster, source, caughtUp, info } = following(SEED);
  caughtUp();
  Object.assign(source, { formerId: source.id, id: 'b'.repeat(40) });
  source.disconnect();
  pass(cluster, 3000);
  t.match(info(), /source_replid:b{40}/);
  t.same(source.syncs, { full: 1, partial: 1 });
});

t.test('only what a majority has is acknowledged', async (t) => {
  const { cluster, followers, source, caughtUp } = following(SEED);
  caughtUp();
  for (const node of followers) node.crash('kill');
  source.write(['SET', 'k', 'v']);
  pass(cluster, 5000);
  t.equal(source.acknowledged, 0);
  for (const node of followers) node.restart();
  caughtUp();
});

t.test('a cut-over waits for a lagging link, and says so if the source is gone', async (t) => {
  const { cluster, direct, source, ask, caughtUp } = following(SEED);
  caughtUp();
  source.cut = () => 1;
  source.disconnect();
  source.write(['SET', 'k', 'v']);
  t.throws(() => cluster.ask(direct, ['REPLICAOF', 'NO', 'ONE']), {
    message: /still behind: at offset 0/,
  });
  const waiting = new Pending(direct, 'REPLICAOF', 'NO', 'ONE');
  source.cut = () => Number.POSITIVE_INFINITY;
  pass(cluster, 3000);
  t.same([waiting.reply, ask(['APPEND', 'k', 'w'])], ['OK', [2]]);
  ask(['REPLICAOF', source.host, '6379']);
  caughtUp();
  source.crash();
  t.match(ask(['REPLICAOF', 'NO', 'ONE']), [/^OK unverified: .* at offset 27/]);
});
