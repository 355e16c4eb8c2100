/** Lua scripts on a node of balsa and in a real Redis: the same replies, and the same data after them. */
import t from 'tap';
import { RedisServer } from '../commands/redis-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';
import { COMMANDS, PROGRAMS } from './script-programs.ts';

const PREPARATION: readonly (readonly string[])[] = [
  ['FLUSHALL'],
  ['SET', 's', 'v'],
  ['HSET', 'h', 'a', '1', 'b', '2'],
  ['SADD', 'set', 'x', 'y'],
  ['ZADD', 'z', '1', 'a', '2.5', 'b'],
  ['RPUSH', 'l', '1', '2', '3'],
];
const KEYS = ['s', 'a', 'k', 'x', 'l2', 'f', 'n'];

t.test('scripts answer as in Redis', { skip: skipWithoutRedis8() }, async (t) => {
  const redis = await RedisServer.start(redis8());
  t.teardown(() => redis.stop());
  const cluster = await RealCluster.start(1);
  t.teardown(() => cluster.stop());
  const balsa = await RedisServer.to(cluster.ports[0] ?? 0);
  t.teardown(() => balsa.stop());
  for (const words of PREPARATION) {
    await redis.call(...words);
    await balsa.call(...words);
  }
  const programs = PROGRAMS.map((program) => ['EVAL', program, '0']);
  for (const words of [...programs, ...COMMANDS, ...KEYS.map((key) => ['DUMP', key])]) {
    const [expected, found] = [await redis.call(...words), await balsa.call(...words)];
    if (words[0] !== 'DUMP') t.strictSame(found, expected, words.join(' ').slice(0, 200));
    else t.strictSame(found === null, expected === null, `${words[1]} exists`);
  }
});
