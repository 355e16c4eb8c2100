import type { Prng } from '../../src/base/prng.ts';
import { CommandTable } from '../../src/commands/command-table.ts';
import { dataCommands } from '../../src/commands/data-commands.ts';
import { randomSequence } from '../conformance/sequence.ts';

const table = new CommandTable(dataCommands);

/** `#`: a number below 200; `@`: a member; `%`: a value of any size; after `|`: repeated many times. */
const TEMPLATES: readonly (readonly string[])[] = [
  [
    'HSET k | @ %',
    'HSET k | # #',
    'HSET k @ %',
    'HDEL k | @',
    'HDEL k | #',
    'HINCRBY k # 1',
    'HPEXPIRE k # FIELDS 2 @ #',
    'HEXPIRE k 900 FIELDS 2 @ #',
    'HPERSIST k FIELDS 2 @ #',
  ],
  [
    'SADD k | @',
    'SADD k | #',
    'SADD k %',
    'SREM k | @',
    'SPOP k #',
    'SPOP k',
    'SMOVE k j @',
    'SUNIONSTORE k k j',
  ],
  [
    'ZADD k | # @',
    'ZADD k -0 %',
    'ZREM k | @',
    'ZINCRBY k # @',
    'ZPOPMIN k #',
    'ZREMRANGEBYSCORE k # #',
    'ZUNIONSTORE k 2 k j',
  ],
  [
    'RPUSH k | %',
    'LPUSH k | @',
    'LPOP k #',
    'RPOP k',
    'LSET k # %',
    'LINSERT k AFTER @ %',
    'LINSERT k BEFORE % %',
    'LREM k 0 %',
    'LTRIM k # -#',
    'LMOVE k j LEFT RIGHT',
  ],
  [
    'XADD k * f %',
    'XADD k 1-* f %',
    'XADD k 1-* @ %',
    'XDEL k | 1-#',
    'XTRIM k MAXLEN #',
    'XGROUP CREATE k g 0 MKSTREAM',
    'XGROUP CREATE k h 0',
    'XGROUP DESTROY k h',
    'XGROUP SETID k g 0',
    'XREADGROUP GROUP g c STREAMS k >',
    'XREADGROUP GROUP h @ STREAMS k >',
    'XREADGROUP GROUP g @ STREAMS k 0',
    'XACK k g | 1-#',
    'XCLAIM k g @ 0 1-#',
    'XNACK k g SILENT IDS 2 1-# 1-# FORCE',
    'XAUTOCLAIM k g @ # 0',
    'XGROUP DELCONSUMER k g c',
  ],
  [
    ...new Array<string>(30).fill('XADD k IDMP p # * f v'),
    ...new Array<string>(20).fill('XADD k IDMP @ # MAXLEN 5 * f v'),
    'XADD k IDMPAUTO p * f %',
    'XADD k * f v',
    'XCFGSET k IDMP-DURATION 1 IDMP-MAXSIZE 1#',
  ],
  [
    'APPEND k %',
    'SETRANGE k #000 %',
    'SETBIT k #00 1',
    'BITOP NOT k j',
    'SET k %',
    'PFADD p | ##',
    'PFCOUNT p',
    'BITFIELD k INCRBY u8 # #',
  ],
];
const ON_KEYS: readonly string[] = [
  'RENAME k j',
  'RENAME j k',
  'COPY k j REPLACE',
  'DEL j',
  'MOVE j 1',
  'SWAPDB 0 1',
  'FLUSHDB',
  'PEXPIRE j #',
  'PERSIST j',
];
const VALUE_SIZES: readonly number[] = [0, 1, 10, 10, 60, 60, 200, 300, 2000, 9000];

function expand(template: string, random: Prng): string[] {
  const [head = '', repeated = ''] = template.split(' |');
  return (head + repeated.repeat(1 + random.below(200))).split(' ').map((word) => {
    if (word === '%') return 'v'.repeat(VALUE_SIZES[random.below(VALUE_SIZES.length)] ?? 0);
    return word.replace('@', 'member:#').replaceAll('#', () => String(random.below(200)));
  });
}

/** Number of workloads: one for each type, whose values grow and shrink, and one of all commands. */
export const WORKLOADS: number = TEMPLATES.length + 1;

export function workload(kind: number, random: Prng, steps: number): string[][] {
  const templates = TEMPLATES[kind % WORKLOADS];
  if (templates === undefined) {
    return randomSequence(random, { steps, has: (name) => table.get(name) !== undefined });
  }
  const start = templates.includes('XADD k 1-* f %') ? 150 : 0;
  return Array.from({ length: start + steps }, (_, i) => {
    if (i < start) return expand('XADD k 1-* f %', random);
    const from = random.chance(0.06) ? ON_KEYS : templates;
    return expand(from[random.below(from.length)] ?? '', random);
  });
}
