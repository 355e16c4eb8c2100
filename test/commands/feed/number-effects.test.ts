import t from 'tap';
import { replayed } from './fed-dataset.ts';

t.test('numbers are sent in forms that every server reads, and members as they are', async (t) => {
  const script = `
    ZADD z CH 0x10 0x10 1.50 b => ZADD z CH 16 0x10 1.50 b
    ZINCRBY z +Infinity 1e3 => ZINCRBY z inf 1e3
    GEOADD g NX 0x10 1e1 0x1 => GEOADD g NX 16 10 0x1
    ZUNIONSTORE 0x1 2 z 0x2 WEIGHTS 0x2 1 => ZUNIONSTORE 0x1 2 z 0x2 WEIGHTS 2 1
    ZREMRANGEBYSCORE z ( 1e999 => ZREMRANGEBYSCORE z (0 inf
    RPUSH l a a => RPUSH l a a
    LREM l -9223372036854775808 a => LREM l 0 a`;
  t.equal(replayed(script), script);
});
