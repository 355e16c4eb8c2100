import type { TypeName } from '../../../src/keyspace/collection.ts';

type Words = string[];

/** How `registry.test.ts` gets values of one type, all at the key `k`. */
export interface Sample {
  /** Commands that create a value of so many elements, each about as large as {@link text}. */
  create(size: number): Words[];
  /** Small edits, to choose from. `i` is random, and below the size. */
  edits(i: number): string[];
}

function text(i: number): string {
  return `${i}`.padStart(48, 'abcdefg'.charAt(i % 7));
}

function each(size: number, words: (i: number) => Words): Words {
  return Array.from({ length: size }, (_, i) => words(i)).flat();
}

const texts = (size: number): Words => each(size, (i) => [text(i)]);

export const SAMPLES: Readonly<Record<TypeName, Sample>> = {
  string: {
    create: (size) => [['SET', 'k', texts(size).join('')]],
    edits: (i) => [`APPEND k ${i}`, `SETRANGE k ${40 * i} ${i}`, `SETBIT k ${300 * i} ${i % 2}`],
  },
  hash: {
    create: (size) => [['HSET', 'k', ...each(size, (i) => [`f${i}`, text(i)])]],
    edits: (i) => [
      `HSET k f${i} x`,
      `HINCRBY k n${i} 1`,
      `HDEL k f${i + 1}`,
      `HPEXPIREAT k ${4e12 + i} FIELDS 1 f${i}`,
    ],
  },
  list: {
    create: (size) => [['RPUSH', 'k', ...texts(size)]],
    edits: (i) => [
      `LPUSH k ${i}`,
      `LSET k ${i >> 1} ${i}`,
      'LMOVE k k RIGHT LEFT',
      `LINSERT k AFTER ${text(i)} x`,
      'LREM k 1 x',
    ],
  },
  set: {
    create: (size) => [['SADD', 'k', ...texts(size)]],
    edits: (i) => [`SADD k ${i}`, `SREM k ${i}`, `SREM k ${text(i + 1)}`],
  },
  zset: {
    create: (size) => [['ZADD', 'k', ...each(size, (i) => [`${i / 8}`, text(i)])]],
    edits: (i) => [`ZADD k ${i} n${i}`, `ZINCRBY k 70 ${text(i)}`, `ZREM k ${text(i + 1)}`],
  },
  stream: {
    create: (size) => [
      ...texts(size).map((value, i) => ['XADD', 'k', `${i + 1}`, 'f', value]),
      ['XGROUP', 'CREATE', 'k', 'g', '0'],
    ],
    edits: (i) => [`XADD k 1000000-* f ${i}`, `XDEL k ${i}`, `XGROUP SETID k g ${i}`],
  },
  'ReJSON-RL': {
    create: (size) => [['JSON.SET', 'k', '$', JSON.stringify({ n: 0, a: texts(size), o: {} })]],
    edits: (i) => [
      `JSON.SET k $.o.m${i} [${i}]`,
      `JSON.STRAPPEND k $.a[${i}] "x"`,
      `JSON.DEL k $.a[${i}]`,
      `JSON.ARRAPPEND k $.a "${text(i)}"`,
      `JSON.NUMINCRBY k $.n ${i}`,
      `JSON.MERGE k $.o {"m${i}":null}`,
    ],
  },
  'MBbloom--': {
    // It soon gets a second sub-filter. A large one gets it at once.
    create: (size) => [
      [
        'BF.INSERT',
        'k',
        'CAPACITY',
        '6',
        'EXPANSION',
        `${4 * size}`,
        'ITEMS',
        ...texts(size > 1000 ? size : 1),
      ],
    ],
    edits: (i) => [
      `BF.ADD k ${i}`,
      `BF.MADD k a${i} b${i}`,
      `BF.LOADCHUNK k ${2 + (i % 8)} ${i % 10}`,
    ],
  },
};
