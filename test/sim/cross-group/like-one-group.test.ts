import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { group } from '../standalone/plain-client.ts';
import { pipeline, threeGroups } from './three-groups.ts';

/** `$x` is a key that mostly has the type x; `$k` is any key, and `$v` a value. */
const COMMANDS =
  `SET $s $v|SET $s $v PXAT 9000000000000|GET $s|INCR $s|MSET $s $v $s $v $s $v|MSETNX $s $v $s $v
MSETEX 2 $s $v $s $v NX|MGET $s $k $s|EXISTS $k $k $k|DEL $k $k|UNLINK $k $k|TOUCH $k $k|PEXPIRETIME $k|MSET $s $v $s
RENAME $k $k|RENAME $l $l|RENAMENX $z $z|COPY $x $x REPLACE|COPY $k $k DB 1|COPY $k $k DB 99|MOVE $k 1|LCS $s $s
BITOP XOR $s $s $s|PFADD $p $v|PFMERGE $p $p $p|PFCOUNT $p $p|HSET $h $v $v|HPEXPIREAT $h 9000000000000 FIELDS 1 $v
RENAME $h $h|HPEXPIRETIME $h FIELDS 1 $v|RPUSH $l $v $v $v|LPUSH $l $v|LRANGE $l 0 -1|LMOVE $l $l LEFT RIGHT
RPOPLPUSH $l $l|BLMOVE $l $l RIGHT RIGHT 0.01|BRPOP $l $l $l 0.01|LMPOP 2 $l $l LEFT COUNT 2|BLMPOP 0.01 2 $l $l RIGHT
SORT $l BY s* GET s* GET # STORE $l|SORT_RO $l GET h*->1|SADD $t $v $v $v|SMOVE $t $t $v|SINTER $t $t|SUNION $t $t
SDIFFSTORE $t $t $t|SUNIONSTORE $t $t $t|SINTERCARD 2 $t $t|ZADD $z $v $v 1.5 $v|ZUNION 2 $z $t WITHSCORES
ZINTERSTORE $z 2 $z $z|ZRANGESTORE $z $z 0 -1|ZMPOP 2 $z $z MIN|BZPOPMAX $z $z 0.01|ZRANGE $z 0 -1 WITHSCORES
XADD $x 1-* f $v|XADD $x 1-* g $v|XGROUP CREATE $x g 0 MKSTREAM|XREAD COUNT 2 STREAMS $x $x 0 1-1|XREAD STREAMS $x $x 0 x
XREADGROUP GROUP g c COUNT 1 STREAMS $x $x > >|XREADGROUP GROUP g c BLOCK 5 STREAMS $x $x > 0|XPENDING $x g
XREADGROUP GROUP g c STREAMS $x $x > x|XREAD BLOCK 5 STREAMS $x $x $ $|DBSIZE|KEYS $k|WATCH $k $k|PUBLISH c m`
    .split(/[|\n]/)
    .map((line) => line.split(' '));
const SCRIPTS = [
  ["return {redis.call('incr', KEYS[1]), redis.call('rpush', KEYS[2], 1)}", 2, '$s', '$l'],
  ["return redis.call('incr', 's' .. redis.call('incr', KEYS[1]) % 4)", 1, '$s'],
  [
    "redis.call('set', ARGV[1], 2) return redis.pcall('smove', ARGV[2], ARGV[3], 1)",
    0,
    '$s',
    '$t',
    '$t',
  ],
  ["local k = redis.call('keys', 'z*') return #k > 2 and redis.call('del', unpack(k)) or #k", 0],
  ["redis.call('select', 1) redis.call('del', ARGV[1]) return redis.call('dbsize')", 0, '$k'],
].map((words) => ['EVAL', ...words]);
const READER = ['EVAL_RO', "return redis.call('mget', KEYS[1], 's1', 's2')", 1, '$s'];
const TYPES = 'slhtzxp';

function batchOf(random: Prng) {
  const pick = (items) => items[random.below(items.length)];
  const fill = (word) => {
    if (!/^\$\w$/.test(word)) return word;
    if (word === '$v') return random.below(4);
    return (word === '$k' || random.below(30) === 0 ? pick(TYPES) : word[1]) + random.below(4);
  };
  const one = () => {
    if (random.below(200) === 0) return pick([['FLUSHDB'], ['EVAL', "redis.call('flushall')", 0]]);
    return pick(random.below(6) === 0 ? [...SCRIPTS, READER] : COMMANDS).map(fill);
  };
  const commands = Array.from({ length: 1 + random.below(6) }, one);
  if (random.below(50) === 0) return [['SWAPDB', 0, 1]];
  return random.below(3) === 0 ? [['MULTI'], ...commands, ['EXEC']] : commands;
}

for (const seed of process.env.SEEDS?.split(' ').map(Number) ?? [1, 2]) {
  t.test(`three groups answer random pipelines as one does, seed ${seed}`, async (t) => {
    const one = group(seed);
    const { s, connect, records } = threeGroups(seed);
    const clients = [one.connect(one.leader), seed % 2 ? connect() : connect(s.leader(0))];
    for (const client of clients) client.call('HELLO', 2 + (seed % 2));
    const random = new Prng(0, seed);
    for (let round = 0; round < 300; round++) {
      const batch = batchOf(random);
      const [wanted, got] = clients.map((client) => JSON.stringify(pipeline(client, batch)));
      if (got !== wanted) return t.equal(got, wanted, `round ${round}: ${batch.join(' | ')}`);
    }
    s.pass(2000);
    t.same(records(), [0, 0, 0]);
    const sizes = s.groups.map((_, i) => s.leader(i).server.node.replica.keyspace.size);
    t.equal(
      sizes[0] + sizes[1] + sizes[2],
      one.leader.server.node.replica.keyspace.size,
      'no lent key stays',
    );
  });
}
