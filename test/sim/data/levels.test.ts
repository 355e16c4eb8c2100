/** Replies of data commands that differ between feature levels. */
import t from 'tap';
import { scene } from '../scene.ts';
import { LEVEL_1, nodesAgree, restartFromSnapshot, say } from './talk.ts';

const MISMATCH: unknown = {
  error: 'ERR The `numfields` parameter must match the number of arguments',
};

const SETUP: readonly string[] = [
  'SET k hello',
  'HSET h a 1',
  'SADD set b c a',
  'XADD s 1 f v',
  'XGROUP CREATE s g 0',
  'XREADGROUP GROUP g c STREAMS s >',
  'XDEL s 1',
];

/** A command, the reply of balsa 0.1, and that of Redis 8.8 (for BITCOUNT, of Valkey). */
const CASES: readonly (readonly [string, unknown, unknown])[] = [
  ['GETRANGE k 0 -100', '', 'h'],
  ['SUBSTR k 0 -6', '', 'h'],
  ['BITCOUNT k 1', { error: 'ERR syntax error' }, 18],
  ['SET far v PX 9007199254740991', { error: "ERR invalid expire time in 'set' command" }, 'OK'],
  [
    'RESTORE k 0 x',
    { error: 'ERR DUMP payload version or checksum are wrong' },
    { error: 'BUSYKEY Target key name already exists.' },
  ],
  ['HEXPIRE h 100 FIELDS 1 a XX', MISMATCH, [0]],
  ['HGETEX h FIELDS 1 a PXAT 4000000000000', MISMATCH, ['1']],
  [
    'HSETEX h FIELDS 1 b 2 FNX PXAT 5000000000000',
    { error: "ERR wrong number of arguments for 'hsetex' command" },
    1,
  ],
  ['HPEXPIRETIME h FIELDS 2 a b', [-1, -2], [4e12, 5e12]],
  [
    'DELEX h IFEQ 1',
    { error: 'WRONGTYPE Operation against a key holding the wrong kind of value' },
    { error: 'ERR Key should be of string type if conditions are specified' },
  ],
  ['XDELEX s ACKED IDS 1 1', [-1], [2]],
  ['XACKDEL s g IDS 2 1 1', [-1, -1], [1, -1]],
  ["EVAL return(redis.call('SORT','set','BY','nosort')) 0", ['b', 'c', 'a'], ['a', 'b', 'c']],
];

for (const level of [1, 2] as const) {
  t.test(`level ${level} has its own replies`, async (t) => {
    const s = scene(level, level === 1 ? LEVEL_1 : []);
    for (const line of SETUP) say(s, line);
    for (const one of CASES) t.strictSame(say(s, one[0]), one[level], one[0]);
    restartFromSnapshot(s);
    t.ok(nodesAgree(s));
  });
}
