import t, { type Test } from 'tap';
import { asUnixMs } from '../../src/base/ids.ts';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';
import { BalsaSide } from './balsa-side.ts';
import { sameReply } from './comparison.ts';
import { decode, shown } from './decode.ts';
import { KNOWN_DIFFERENCES, type KnownDifference, knownDifference } from './known-differences.ts';
import { REDIS_8_DIFFERENCES } from './redis-8-differences.ts';
import { RedisSide } from './redis-side.ts';

t.test('every known difference is one still', { skip: skipWithoutRedis() }, (t) =>
  check(t, 'redis-server', KNOWN_DIFFERENCES),
);

t.test('every known difference from Redis 8 is one still', { skip: skipWithoutRedis8() }, (t) =>
  check(t, redis8(), REDIS_8_DIFFERENCES),
);

async function check(t: Test, program: string, known: readonly KnownDifference[]): Promise<void> {
  const server = await RedisServer.start(program);
  t.teardown(() => server.stop());
  const redis = await RedisSide.connect(server.port);
  t.teardown(() => redis.close());
  for (const { reason, example } of known) {
    const balsa = new BalsaSide(2, asUnixMs(Date.now()));
    const last = example.at(-1) ?? [];
    const ours = decode(example.map((words) => balsa.send(words)).at(-1) ?? Buffer.alloc(0), 0);
    const replies = await redis.batch([['FLUSHALL'], ...example]);
    let at = 0;
    let theirs = ours.reply;
    while (at < replies.length) ({ reply: theirs, next: at } = decode(replies, at));
    t.notOk(sameReply(last, ours.reply, theirs), `${reason} ${shown(ours.reply)}`);
    t.equal(knownDifference(last, ours.reply, theirs, known)?.reason, reason);
  }
}
