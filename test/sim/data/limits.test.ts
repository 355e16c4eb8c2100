/** The leader's encoding thresholds and string limit apply on all nodes. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { encodingOf } from '../../../src/keyspace/value.ts';
import { RedisServer } from '../../commands/redis-server.ts';
import { redis8, skipWithoutRedis8 } from '../../support/redis-8.ts';
import { SEED } from '../../support/seed.ts';
import { handOver, type Scene, scene } from '../scene.ts';
import { LEVEL_1, nodesAgree, restartFromSnapshot, say } from './talk.ts';

const ENTRIES: readonly string[] = [
  'hash-max-listpack-entries',
  'set-max-listpack-entries',
  'set-max-intset-entries',
  'zset-max-ziplist-entries',
];
const VALUES: readonly string[] = [
  'hash-max-ziplist-value',
  'set-max-listpack-value',
  'zset-max-listpack-value',
];

function setAll(names: readonly string[], value: number): string {
  return `CONFIG SET ${names.map((name) => `${name} ${value}`).join(' ')}`;
}

function many(count: number, words: (i: number) => string): string {
  return Array.from({ length: count }, (_, i) => words(i)).join(' ');
}

function encodings({ cluster }: Scene, key: string): unknown[] {
  cluster.converge();
  return cluster.nodes.map(({ server }) =>
    encodingOf(server?.node.replica?.keyspace.database(0).peek(key) ?? ''),
  );
}

t.test(
  'values change their encoding where they do in Redis',
  { skip: skipWithoutRedis8() },
  async (t) => {
    const redis = await RedisServer.start(redis8());
    t.teardown(() => redis.stop());
    const s = scene(1);
    const random = new Prng(SEED, 1);
    const below = (end: number): number => Math.floor(random.float() * end);
    const wrong: string[] = [];
    const both = async (line: string): Promise<void> => {
      const [ours, theirs] = [say(s, line), await redis.call(...line.split(' '))];
      if (ours !== theirs) wrong.push(`${line}: ${ours}, not ${theirs}`);
    };
    for (let round = 0; round < 6; round++) {
      const longest = 8 + below(240);
      for (const line of ['FLUSHALL', setAll(ENTRIES, round), setAll(VALUES, longest)])
        await both(line);
      for (let i = 0; i < 5; i++) {
        const m = `m${i}`.padEnd(longest + 1 - below(6), 'x');
        for (const line of [
          ...[
            `HSET h f${i} ${m}`,
            `HSETNX h2 ${m} 1`,
            `HINCRBY h3 f${i} 1`,
            `HSETEX h4 EX 900 FIELDS 1 ${m} 1`,
          ],
          ...[
            `SADD s ${m}`,
            `SADD i ${i}`,
            'SUNIONSTORE u s',
            'SINTERSTORE u i i',
            'SDIFFSTORE u i s',
          ],
          ...[`ZADD z ${i} ${m}`, 'ZUNIONSTORE u 1 z'],
        ]) {
          await both(line);
          await both(`OBJECT ENCODING ${line.split(' ')[1]}`);
        }
      }
    }
    t.strictSame(wrong, []);
    t.ok(nodesAgree(s));
  },
);

t.test('raised thresholds, and the values made under them, outlive snapshots', async (t) => {
  const s = scene(2);
  const long = 'x'.repeat(200);
  say(s, setAll(ENTRIES, 1000));
  say(s, setAll(VALUES, 200));
  say(s, `HSET h ${many(600, (i) => `f${i} 1`)}`);
  say(s, `HSET packed ${long} ${long}`);
  say(s, `SADD s ${long} ${many(600, String)}`);
  say(s, `SADD i ${many(600, String)}`);
  say(s, `ZADD z 1 ${long} ${many(600, (i) => `${i} m${i}`)}`);
  restartFromSnapshot(s);
  for (const line of ['HSET h new 1', 'SADD s new', 'SADD i -1', 'ZADD z 0 new'])
    t.equal(say(s, line), 1);
  for (const key of ['h', 'packed', 's', 'z'])
    t.strictSame(encodings(s, key), Array(3).fill('listpack'), key);
  t.strictSame(encodings(s, 'i'), Array(3).fill('intset'));
  say(s, setAll(VALUES, 10));
  t.equal(say(s, 'SADD s', long), 0, 'a member that is too long now is still found');
  t.equal(say(s, 'HGET packed', long), long);
  t.ok(nodesAgree(s));
});

t.test('small encodings stay small whatever is set', async (t) => {
  const s = scene(3);
  say(s, setAll([...ENTRIES, ...VALUES], 1_000_000));
  say(s, 'HSET h f', 'x'.repeat(256));
  say(s, `SADD i ${many(2049, String)}`);
  say(s, `SADD s ${many(100, (i) => `${i}`.padEnd(200, 'x'))}`);
  say(s, `ZADD z ${many(100, (i) => `1 ${i}`.padEnd(200, 'x'))}`);
  t.strictSame(
    ['h', 'i', 's', 'z'].map((key) => say(s, 'OBJECT ENCODING', key)),
    ['hashtable', 'hashtable', 'hashtable', 'skiplist'],
  );
});

t.test('a threshold has one value under both of its names', async (t) => {
  const s = scene(4, ['--hash-max-ziplist-entries', '7']);
  t.strictSame(say(s, 'CONFIG GET hash-max-*-entries'), [
    'hash-max-listpack-entries',
    '7',
    'hash-max-ziplist-entries',
    '7',
  ]);
});

t.test('hll-sparse-max-bytes of the present leader decides when a value turns dense', async (t) => {
  const s = scene(5);
  const isDense = (key: string): boolean => say(s, 'STRLEN', key) === 12304;
  say(s, 'PFADD before a b c d e f g');
  say(s, 'CONFIG SET hll-sparse-max-bytes 30');
  say(s, 'PFADD few a b c');
  say(s, 'PFADD more a b c d e f g');
  say(s, 'PFMERGE merged before');
  for (const follower of s.followers) handOver(s.cluster, follower);
  say(s, 'PFADD after a b c d e f g');
  t.strictSame(['before', 'few', 'more', 'merged', 'after'].filter(isDense), ['more', 'merged']);
  t.ok(nodesAgree(s));
});

t.test('proto-max-bulk-len limits how far a string grows', async (t) => {
  const s = scene(6, ['--proto-max-bulk-len', '1mb']);
  t.equal(say(s, 'SETRANGE k 1048575 x'), 1048576);
  for (const line of ['APPEND k x', 'SETRANGE k 1048576 x']) {
    t.strictSame(say(s, line), {
      error: 'ERR string exceeds maximum allowed size (proto-max-bulk-len)',
    });
  }
  t.equal(say(s, 'SETBIT k 8388607 1'), 0);
  for (const line of ['SETBIT k 8388608 1', 'GETBIT k 8388608', 'BITFIELD k SET u8 8388608 1']) {
    t.strictSame(say(s, line), { error: 'ERR bit offset is not an integer or out of range' });
  }
});

t.test('level 1 keeps the defaults', async (t) => {
  const s = scene(7, [...LEVEL_1, '--hll-sparse-max-bytes', '0', '--set-max-intset-entries', '0']);
  say(s, 'PFADD p a');
  say(s, 'SADD i 1');
  t.strictSame([say(s, 'STRLEN p'), say(s, 'OBJECT ENCODING i')], [21, 'intset']);
});

t.test('OBJECT ENCODING heeds list-max-listpack-size as Redis 8.8 does', async (t) => {
  const s = scene(1);
  for (const [setting, count, length, encoding] of [
    [3, 3, 1, 'listpack'],
    [3, 4, 1, 'quicklist'],
    [0, 1, 1, 'listpack'],
    [0, 2, 1, 'quicklist'],
    [500, 100, 100, 'quicklist'],
    [-1, 39, 100, 'listpack'],
    [-1, 41, 100, 'quicklist'],
    [-5, 600, 100, 'listpack'],
    [-9, 700, 100, 'quicklist'],
  ]) {
    const push = `RPUSH l ${many(count, () => 'x'.repeat(length))}`;
    for (const line of [`CONFIG SET list-max-listpack-size ${setting}`, 'DEL l', push])
      say(s, line);
    t.equal(say(s, 'OBJECT ENCODING l'), encoding, `${count} elements under ${setting}`);
  }
});
