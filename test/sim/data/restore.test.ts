/** RESTORE and FUNCTION RESTORE of what Redis 8.8 and Valkey 9.1 dump. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { contentOf, MAKERS } from '../../commands/keys/dump-values.ts';
import { RedisServer } from '../../commands/redis-server.ts';
import { payload } from '../../keyspace/rdb/old-forms.ts';
import { redis8, skipWithoutRedis8 } from '../../support/redis-8.ts';
import { SEED } from '../../support/seed.ts';
import { scene } from '../scene.ts';
import { LEVEL_1, nodesAgree, restartFromSnapshot, say } from './talk.ts';

const VALKEY_DEADLINES =
  '16030161c00100409452a30300000162c002ffffffffffffffff0163c003000084e2506ce67c50008699435e6c52cbb9';
const VALKEY_LIBRARY =
  'f5404123216c7561206e616d653d6c0a72656469732e72656769737465725f66756e6374696f6e282766272c66756e6374696f6e28292072657475726e203720656e64295000b883efc32784a4e6';

/** A payload recorded from Valkey 9.1, a read of its value, and the reply. */
const VALKEY: readonly (readonly [string, string, unknown])[] = [
  ['0001785000edaa4fce23ba2f24', 'GET k', 'x'],
  ['1201020c0c00000002008161020101ff50005bbce2b23245cd71', 'LRANGE k 0 -1', ['a', '1']],
  ['0b0c0200000002000000010002005000a053f120aab947da', 'SMEMBERS k', ['1', '2']],
  ['140d0d0000000200816102816202ff5000ac197e562a6e5829', 'SMEMBERS k', ['a', 'b']],
  ['110f0f000000020081610283312e3504ff5000c726a7881edc1a6c', 'ZSCORE k a', '1.5'],
  ['100c0c00000002008161020101ff50004b8c5a793445832f', 'HGETALL k', ['a', '1']],
  [
    '150110000000000000000100000000000000011d1d0000000a0001010001010181660200010201000100018176020401ff010101010100000100500043afd830cbc9020e',
    'XRANGE k - +',
    [['1-1', ['f', 'v']]],
  ],
  [VALKEY_DEADLINES, 'HGETALL k', ['a', '1', 'b', '2', 'c', '3']],
  // The deadline of c was 9e18.
  [VALKEY_DEADLINES, 'HPEXPIRETIME k FIELDS 3 a b c', [4e12, -1, 2 ** 48 - 2]],
];

const NEWER_FIELDS: RegExp = /"((idmp|pids|iids)-\w+|nacked-count)",\d+,/g;

function bytes(hex: string): string {
  return Buffer.from(hex, 'hex').toString('latin1');
}

t.test('payloads of Valkey are restored', async (t) => {
  const s = scene(1);
  for (const [hex, read, reply] of VALKEY) {
    t.equal(say(s, 'RESTORE k 0', bytes(hex), 'REPLACE'), 'OK');
    t.strictSame(say(s, read), reply, read);
  }
  t.equal(say(s, 'FUNCTION RESTORE', bytes(VALKEY_LIBRARY)), 'OK');
  t.equal(say(s, 'FCALL f 0'), 7);
  t.ok(nodesAgree(s));
});

t.test('level 1 refuses newer versions, also in a script', async (t) => {
  const s = scene(2, LEVEL_1);
  const refusal = { error: 'ERR DUMP payload version or checksum are wrong' };
  const script = "EVAL return(redis.pcall('RESTORE','k',0,ARGV[1])) 0";
  for (const line of ['RESTORE k 0', 'RESTORE-ASKING k 0', script])
    t.strictSame(say(s, line, bytes(VALKEY_DEADLINES)), refusal, line);
  t.strictSame(say(s, 'FUNCTION RESTORE', bytes(VALKEY_LIBRARY)), refusal);
  t.strictSame(say(s, 'RESTORE k 0', payload(7, Buffer.alloc(9)).toString('latin1')), {
    error: 'ERR Bad data format',
  });
});

t.test('payloads of Redis 8 are restored', { skip: skipWithoutRedis8() }, async (t) => {
  const redis = await RedisServer.start(redis8());
  t.teardown(() => redis.stop());
  const s = scene(3);
  const move = async (...lines: readonly string[]): Promise<unknown> => {
    await redis.batch(lines.map((line) => line.split(' ')));
    return say(s, 'RESTORE k 0', String(await redis.call('DUMP', 'k')), 'REPLACE');
  };
  for (const [name, make] of Object.entries(MAKERS)) {
    for (let round = 0; round < 5; round++) {
      await redis.batch([['DEL', 'k'], ...make(new Prng(SEED, round), 'k')]);
      t.equal(await move('PING'), 'OK');
      const theirs = await contentOf('k', (...words) => redis.call(...words));
      const ours = await contentOf('k', async (first = '', ...rest) => say(s, first, ...rest));
      t.equal(ours, theirs.replace(NEWER_FIELDS, ''), name);
    }
  }
  for (const value of ['1', 'x'.repeat(100)]) {
    t.equal(
      await move('DEL k', `HSET k a ${value} b 2`, 'HPEXPIREAT k 4000000000000 FIELDS 1 a'),
      'OK',
    );
    t.strictSame(say(s, 'HPEXPIRETIME k FIELDS 2 a b'), [4e12, -1]);
  }

  const delivered = [
    'DEL k',
    'XADD k 1 f v',
    'XADD k 2 f v',
    'XGROUP CREATE k g 0',
    'XREADGROUP GROUP g c STREAMS k >',
  ];
  t.equal(await move(...delivered, 'XNACK k g FATAL IDS 1 1', 'XADD k IDMP p i * f v'), 'OK');
  t.equal(say(s, 'XLEN k'), 3);
  restartFromSnapshot(s);
  t.strictSame(
    say(s, 'XAUTOCLAIM k g d 1000000000000 0 JUSTID'),
    ['0-0', ['1-0'], []],
    'a released entry is claimed',
  );

  t.match(await move('DEL k', 'ARSET k 0 x'), {
    error: /holds an array, which balsa does not support/,
  });
  t.match(await move('DEL k', 'VADD k VALUES 2 1 2 e'), { error: /holds a module value/ });
  await redis.call(
    'FUNCTION',
    'LOAD',
    "#!lua name=l\nredis.register_function('f', function() return 8 end)",
  );
  t.equal(say(s, 'FUNCTION RESTORE', String(await redis.call('FUNCTION', 'DUMP'))), 'OK');
  t.equal(say(s, 'FCALL f 0'), 8);
  t.ok(nodesAgree(s));
});
