import type { Prng } from '../../../src/base/prng.ts';
import { WORKLOADS, workload } from '../workloads.ts';

/**
 * Commands that keep one value alive and busy; the first of each list fills it. `#`: a number below
 * 400; `~`: one below 8; `%`: a text of any size; after `|`: repeated.
 */
const BUSY: readonly (readonly string[])[] = [
  [
    ...['RPUSH k | e#', 'RPUSH k | %', 'LPUSH k | e#', 'LPUSH k %', 'LPOP k', 'RPOP k', 'LPOP k #'],
    ...['RPOP k #', 'LTRIM k ~ -#', 'LTRIM k # -1', 'LSET k # %', 'LSET k -# e#', 'LREM k ~ e#'],
    ...['LREM k -~ e#', 'LREM k -~ %', 'LINSERT k AFTER e# %', 'LINSERT k BEFORE e# e#'],
    ...['LMOVE k k LEFT RIGHT', 'LMOVE k k RIGHT LEFT', 'RPUSH k | e#', 'LPUSH k | e~'],
  ],
  [
    ...['HSET k | f# #', 'HSET k f# %', 'HDEL k | f#', 'HDEL k f#', 'HINCRBY k f# 1'],
    ...[
      'HPEXPIRE k # FIELDS 3 f# f# f#',
      'HPERSIST k FIELDS 3 f# f# f#',
      'HSETEX k PX # FIELDS 1 f# %',
    ],
  ],
  ['HSET k f~ %', 'HDEL k f~', 'HPEXPIRE k # FIELDS 1 f~', 'HPERSIST k FIELDS 1 f~', 'HSET k f# #'],
  ['SADD k | m#', 'SADD k %', 'SREM k | m#', 'SPOP k', 'SPOP k ~', 'SPOP k #', 'SADD k | #'],
  [
    ...[
      'ZADD k | # m#',
      'ZADD k -0 m~',
      'ZADD k 0 m~',
      'ZREM k m~',
      'ZADD k -inf %',
      'ZREM k | m#',
    ],
    ...['ZINCRBY k 0.# m#', 'ZPOPMIN k ~', 'ZPOPMAX k', 'ZREMRANGEBYRANK k # #'],
  ],
  [
    ...['XADD k 1-* f #', 'XADD k 1-* f# %', 'XADD k 1-* f %', 'XADD k MAXLEN ## 1-* f #'],
    ...[
      'XDEL k | 1-#',
      'XDEL k 1-#',
      'XTRIM k MINID 1-#',
      'XGROUP CREATE k g~ 0',
      'XGROUP DESTROY k g~',
    ],
    ...['XGROUP CREATE k g 0', 'XREADGROUP GROUP g c~ COUNT # STREAMS k >', 'XGROUP SETID k g 1-#'],
    ...[
      'XREADGROUP GROUP g~ c~ COUNT 1~ STREAMS k >',
      'XREADGROUP GROUP g c~ COUNT 1~ STREAMS k 0',
    ],
    'XNACK k g FAIL IDS 2 1-# 1-# FORCE',
    ...['XACK k g | 1-#', 'XCLAIM k g c# 0 1-# RETRYCOUNT # TIME #', 'XCLAIM k g~ c~ 0 1-# FORCE'],
    ...[
      'XAUTOCLAIM k g c~ 0 1-# COUNT 1~',
      'XGROUP DELCONSUMER k g c~',
      'XGROUP CREATECONSUMER k g c#',
    ],
  ],
  [
    ...[
      'XADD k 1-* f %',
      'XADD k 1-* f %',
      'XADD k 1-* f #',
      'XDEL k 1-~ 1-1~',
      'XTRIM k MAXLEN ~',
    ],
    ...['XTRIM k MAXLEN 0', 'XSETID k 1-~ MAXDELETEDID 0-1', 'XSETID k 1-1~ ENTRIESADDED #'],
  ],
  [
    ...['APPEND k %', 'SETRANGE k ## %', 'SETRANGE k # x', 'SETBIT k ## 1', 'SETBIT k ## 0'],
    ...['BITFIELD k INCRBY u16 ## #', 'GET k'],
  ],
  ['PFADD k | ##', 'PFADD k #', 'PFCOUNT k', 'PFMERGE k k', 'PFDEBUG TODENSE k'],
];
const SIZES: readonly number[] = [0, 1, 10, 10, 60, 60, 200, 300, 2000, 9000];
const FILLING = 60;

function expand(template: string, random: Prng): string[] {
  const [head = '', repeated = ''] = template.split(' |');
  return (head + repeated.repeat(1 + random.below(120))).split(' ').map((word) => {
    if (word === '%')
      return 'vw'.charAt(random.below(2)).repeat(SIZES[random.below(SIZES.length)] ?? 0);
    return word.replace(/[#~]/g, (sign) => String(random.below(sign === '#' ? 400 : 8)));
  });
}

export const KINDS: number = BUSY.length + WORKLOADS;

/** The later kinds also rename, replace and delete keys. */
export function commandsOf(kind: number, random: Prng, steps: number): string[][] {
  const templates = BUSY[kind];
  if (templates === undefined) return workload(kind - BUSY.length, random, steps);
  return Array.from({ length: FILLING + steps }, (_, i) =>
    expand(templates[i < FILLING ? 0 : random.below(templates.length)] ?? '', random),
  );
}
