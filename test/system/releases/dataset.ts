import type { Words } from '../../conformance/generator.ts';

/** 2200-01-01, so that the stored data does not age. */
const FAR_MS = 7_258_118_400_000;
/** Above every threshold of the compact encodings. */
const MANY = 600;

/** Commands, one a line, whose arguments have no spaces. */
export function lines(text: string): Words[] {
  return text
    .trim()
    .split('\n')
    .map((line) => line.trim().split(' '));
}

export function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i));
}

function collections(size: string, count: number): Words[] {
  const names = times(count, (i) => `m${i}`);
  const pairs = names.flatMap((name, i) => [name, `v${i}`]);
  return [
    ['HSET', `hash:${size}`, ...pairs],
    ['HSET', `field-ttl:${size}`, ...pairs],
    ['RPUSH', `list:${size}`, ...names.map((name) => name.padEnd(40, '.'))],
    ['SADD', `set:${size}`, ...names],
    ['SADD', `integers:${size}`, ...times(count, (i) => String(i * i - 9))],
    [
      'ZADD',
      `zset:${size}`,
      '-inf',
      'least',
      ...names.flatMap((name, i) => [String(i / 10), name]),
    ],
    ['PFADD', `hll:${size}`, ...times(count * 4, String)],
    ...times(Math.min(count, 250), (i) => [
      'XADD',
      `stream:${size}`,
      `${i + 1}-0`,
      `f${i % 3}`,
      `${i}`,
    ]),
    ...lines(`
      HPEXPIREAT field-ttl:${size} ${FAR_MS + count} FIELDS 3 m0 m1 m2
      PEXPIREAT set:${size} ${FAR_MS + count}
      XGROUP CREATE stream:${size} busy 0
      XGROUP CREATE stream:${size} idle $
      XGROUP CREATECONSUMER stream:${size} idle carol
      XREADGROUP GROUP busy alice COUNT 4 STREAMS stream:${size} >
      XREADGROUP GROUP busy bob COUNT 150 STREAMS stream:${size} >
      XDEL stream:${size} 2-0`),
  ];
}

/** What the snapshot and the backup hold: every type, in its small and its large encoding. */
export const DATA: readonly Words[] = [
  ...collections('small', 8),
  ...collections('large', MANY),
  ['SET', 'binary\x00\xff\r\n', String.fromCharCode(...times(256, (i) => i))],
  ['SET', 'empty', ''],
  ['SET', 'medium', 'medium '.repeat(300)],
  ['SET', 'large', 'large '.repeat(30_000)],
  ['HSET', 'hash:long-value', 'f', 'long '.repeat(4000)],
  ['MSET', ...times(60, (i) => [`key:${i}`, String(i)]).flat()],
  ...lines(`
    SET integer -9223372036854775808
    SET ttl v PXAT ${FAR_MS}
    SETBIT bitmap 100000 1
    GEOADD geo 13.361389 38.115556 Palermo 15.087269 37.502669 Catania
    XGROUP CREATE wait:stream g $ MKSTREAM
    SELECT 3
    SET ttl other PXAT ${FAR_MS + 3}
    SELECT 15
    RPUSH last a b
    SELECT 0`),
];

/** A list that a client still waits for at the end of the log. */
export const NEVER_PUSHED = 'wait:never';

/** Clients that are blocked in the snapshot. {@link CHANGES} wakes all but the last. */
export const BLOCKED: readonly Words[] = lines(`
  BLMOVE wait:list woken LEFT RIGHT 0
  BLMPOP 0 1 wait:list RIGHT COUNT 2
  BZPOPMIN wait:zset 0
  XREADGROUP GROUP g dave COUNT 1 BLOCK 0 STREAMS wait:stream >
  BLPOP ${NEVER_PUSHED} 0`);

/** The log after the snapshot. Much of it depends on the time and the random numbers of its entry. */
export const CHANGES: readonly Words[] = [
  ...['small', 'large'].flatMap((size) =>
    lines(`
      HDEL hash:${size} m3
      HINCRBYFLOAT hash:${size} sum 0.1
      HPERSIST field-ttl:${size} FIELDS 1 m1
      HPEXPIRE field-ttl:${size} 1 FIELDS 1 m4
      HEXPIRE field-ttl:${size} 5000000000 FIELDS 1 m5
      LMOVE list:${size} moved RIGHT LEFT
      LSET list:${size} 2 changed
      SPOP set:${size} 3
      SPOP integers:${size}
      SORT integers:${size} DESC LIMIT 0 5 STORE sorted:${size}
      ZINCRBY zset:${size} 0.2 m1
      ZPOPMAX zset:${size}
      PFADD hll:${size} x y z
      XADD stream:${size} * f now
      XACK stream:${size} busy 1-0
      XAUTOCLAIM stream:${size} busy erin 0 0 COUNT 2
      XTRIM stream:${size} MAXLEN ~ 120`),
  ),
  ...lines(`
    RPUSH wait:list a b c d
    ZADD wait:zset 1 a 2 b
    XADD wait:stream * f v
    PFMERGE hll:merged hll:small hll:large
    GEOSEARCHSTORE distances geo FROMLONLAT 15 37 BYRADIUS 200 km STOREDIST
    SETRANGE large 70000 changed
    SET expired v PX 1
    SET relative v EX 5000000000
    MULTI
    INCR key:1
    RENAME key:2 renamed
    MOVE key:3 3
    COPY hash:small copy DB 15
    DEL key:4
    EXEC
    SWAPDB 3 4`),
];

function programs(name: string): Words[] {
  const body = `function(keys) return { '${name}', redis.call('GET', keys[1]) } end`;
  return [
    ['SCRIPT', 'LOAD', `return 'loaded in the ${name}'`],
    ['EVAL', `return 'run in the ${name}'`, '0'],
    ['FUNCTION', 'LOAD', `#!lua name=${name}\nredis.register_function('${name}', ${body})`],
    ...lines(`ACL SETUSER ${name} on >secret ~key:* %R~ttl &news +@read +set -keys`),
  ];
}

/** Scripts, functions and users, for releases that have them. */
export const PROGRAMS: readonly Words[] = programs('snapshot');
export const PROGRAM_CHANGES: readonly Words[] = programs('log');
