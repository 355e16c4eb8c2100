import type { Draw } from '../draw.ts';
import type { Generator, Step, Words } from '../generator.ts';
import { scanOptions, TAKES_ALL } from '../shared.ts';
import { id, ids } from '../stream-ids.ts';
import { group } from './stream-group.ts';

/** Commands and options that Redis 7.0 lacks, by family. They are compared with Redis 8. */
function newer(...generators: readonly Generator[]): Generator[] {
  return generators.map((generator) => ({ only: 'newer', ...generator }));
}

/** A value that conditions often ask for, and what DIGEST answers for it. */
const COMMON = 'v';
const COMMON_DIGEST = 'f7042be43fb80714';

function condition(draw: Draw): string[] {
  if (draw.chance(0.5)) return [draw.pick(['IFEQ', 'ifne']), draw.pick([COMMON, draw.value()])];
  // None is malformed: Redis 8.8 can answer such a SET twice.
  const digests = [COMMON_DIGEST, COMMON_DIGEST.toUpperCase(), '0'.repeat(16)];
  return [draw.pick(['IFDEQ', 'IFDNE']), draw.pick(digests)];
}

/** Items of `width` words each behind their number, which is seldom wrong. */
function counted(draw: Draw, words: readonly string[], width = 1): string[] {
  const wrong = draw.pick(['0', '-1', 'x', '1', '9']);
  return [draw.chance(0.03) ? wrong : String(words.length / width), ...words];
}

function fields(draw: Draw): string[] {
  const names = draw.several(3, () => draw.member());
  return ['FIELDS', ...counted(draw, names)];
}

/** What becomes of the groups' references to a deleted entry. */
function references(draw: Draw): readonly string[] {
  return draw.maybe(0.8, draw.pick(['KEEPREF', 'delref', 'ACKED']));
}

function threshold(draw: Draw): string[] {
  return draw.chance(0.5) ? ['MAXLEN', String(draw.below(9))] : ['MINID', id(draw)];
}

export const newerStringCommands: readonly Generator[] = newer(
  { name: 'digest', make: (d) => ['DIGEST', d.key('string')] },
  {
    name: 'delifeq',
    only: 'valkey',
    make: (d) => ['DELIFEQ', d.key('string'), d.pick([COMMON, d.value(), d.integer()])],
  },
  {
    name: 'increx',
    weight: 3,
    spoil: 'shape',
    make: (d) => {
      const isFloat = d.chance(0.4);
      const number = (): string => (isFloat ? d.score() : d.integer());
      return [
        ...['INCREX', d.key('string'), ...d.maybe(0.8, isFloat ? 'BYFLOAT' : 'byint', number())],
        ...d.some(0.35, ['LBOUND', number()], ['UBOUND', number()], ['SATURATE'], d.ttl(0.1)),
        ...d.some(0.1, ['PERSIST'], ['ENX']),
      ];
    },
  },
  {
    name: 'delex',
    spoil: 'shape',
    make: (d) => ['DELEX', d.key('string'), ...d.maybe(0.8, ...condition(d))],
  },
  {
    name: 'set',
    weight: 3,
    spoil: 'nothing',
    make: (d) => [
      ...['SET', d.key('string'), d.pick([COMMON, d.value()]), ...condition(d)],
      ...d.some(0.15, ['GET'], ['KEEPTTL'], d.ttl(0)),
    ],
  },
  {
    name: 'msetex',
    spoil: 'shape',
    make: (d) => {
      const pairs = d.several(3, () => [d.key('string'), d.value()]);
      const options = d.some(0.25, ['NX'], ['xx'], ['KEEPTTL'], d.ttl(0));
      return ['MSETEX', ...counted(d, pairs, 2), ...options];
    },
  },
);

export const newerBitmapCommands: readonly Generator[] = newer({
  name: 'bitop',
  weight: 2,
  make: (d) => {
    const operation = d.pick(['DIFF', 'diff1', 'ANDOR', 'ONE']);
    return ['BITOP', operation, d.key('bitmap'), ...d.keys('bitmap')];
  },
});

const UNITS = { hexpire: 'EX', hpexpire: 'PX', hexpireat: 'EXAT', hpexpireat: 'PXAT' } as const;

export const newerHashCommands: readonly Generator[] = newer(
  ...Object.entries(UNITS).map(
    ([name, unit]): Generator => ({
      name,
      spoil: 'shape',
      make: (d) => {
        const time = !d.comparable && d.chance(0.2) ? '1' : d.expiry(unit);
        const only = d.maybe(0.3, d.pick(['NX', 'XX', 'GT', 'LT']));
        return [name.toUpperCase(), d.key('hash'), time, ...only, ...fields(d)];
      },
    }),
  ),
  ...['httl', 'hpttl', 'hexpiretime', 'hpexpiretime', 'hpersist', 'hgetdel'].map(
    (name): Generator => ({ name, make: (d) => [name.toUpperCase(), d.key('hash'), ...fields(d)] }),
  ),
  {
    name: 'hgetex',
    spoil: 'shape',
    make: (d) => ['HGETEX', d.key('hash'), ...d.some(0.4, d.ttl(0.1), ['PERSIST']), ...fields(d)],
  },
  {
    name: 'hsetex',
    weight: 2,
    spoil: 'shape',
    make: (d) => {
      const options = d.some(0.3, [d.pick(['FNX', 'fxx'])], d.ttl(0.1), ['KEEPTTL']);
      const pairs = d.several(3, () => [d.member(), d.value()]);
      return ['HSETEX', d.key('hash'), ...options, 'FIELDS', ...counted(d, pairs, 2)];
    },
  },
  {
    name: 'hscan',
    spoil: 'shape',
    make: (d) => ['HSCAN', d.key('hash'), '0', ...scanOptions(d), ...TAKES_ALL, 'NOVALUES'],
  },
);

export const newerSortedSetCommands: readonly Generator[] = newer(
  { name: 'zrank', make: (d) => ['ZRANK', d.key('sorted-set'), d.member(), 'WITHSCORE'] },
  { name: 'zrevrank', make: (d) => ['ZREVRANK', d.key('sorted-set'), d.member(), 'WITHSCORE'] },
);

/** Behind an entry from the far future, all servers give the same ids, and no id expires. */
const FUTURE = '99999999999999';

/** Two servers agree only on a stream of the future. Otherwise any stream will do. */
function ofProducers(name: string, weight: number, make: (draw: Draw) => Words): Generator {
  return {
    name,
    weight,
    make(d): Words | Step {
      const words = make(d);
      if (!d.comparable) return [name.toUpperCase(), d.key('stream'), ...words];
      const key = `messages${d.below(2)}`;
      const first = ['XADD', key, `${FUTURE}-0`, 'first', 'entry'];
      return { commands: [first, [name.toUpperCase(), key, ...words], ['XINFO', 'STREAM', key]] };
    },
  };
}

function idempotentId(draw: Draw): string {
  return draw.chance(0.02) ? '' : draw.pick(['a', 'b', '1', '\xff']);
}

function idempotence(draw: Draw): string[] {
  const producer = idempotentId(draw);
  return draw.chance(0.6) ? ['IDMP', producer, idempotentId(draw)] : ['idmpauto', producer];
}

export const newerStreamCommands: readonly Generator[] = newer(
  ofProducers('xadd', 8, (d) => [
    ...d.some(0.15, ['NOMKSTREAM'], ['MAXLEN', String(1 + d.below(9))]),
    ...idempotence(d),
    ...d.some(0.04, idempotence(d), ['KEEPREF'], ['LIMIT', '1']),
    d.chance(0.95) ? '*' : d.pick([`${FUTURE}-*`, 'x']),
    ...d.several(2, () => [d.pick(['f', 'g']), d.pick(['1', '2'])]),
  ]),
  ofProducers('xcfgset', 1, (d) => [
    ...d.some(0.5, ['IDMP-DURATION', d.pick(['1', '100', '86400', '86401', 'x'])]),
    ...d.some(0.5, ['idmp-maxsize', d.pick(['1', '2', '3', '10000', '0'])]),
    ...d.some(0.04, ['IDMP-MAXSIZE', '2'], ['IDMP-DURATION']),
  ]),
  ofProducers('xidmprecord', 2, (d) => [
    ...[idempotentId(d), idempotentId(d)],
    d.comparable ? d.pick([`${FUTURE}-${d.below(9)}`, FUTURE, '-']) : id(d),
  ]),
  { name: 'xread', make: (d) => ['XREAD', 'STREAMS', d.key('stream'), '+'] },
  { name: 'xtrim', make: (d) => ['XTRIM', d.key('stream'), ...threshold(d), ...references(d)] },
  {
    name: 'xadd',
    make: (d) => [
      ...['XADD', d.key('stream'), ...references(d), ...threshold(d)],
      ...[`${d.nextEntry()}-*`, d.member(), d.value()],
    ],
  },
  {
    name: 'xdelex',
    weight: 2,
    make: (d) => ['XDELEX', d.key('stream'), ...references(d), 'IDS', ...counted(d, ids(d))],
  },
  {
    name: 'xnack',
    weight: 4,
    make: (d) => [
      ...['XNACK', d.key('stream'), group(d), d.pick(['SILENT', 'fail', 'FATAL'])],
      ...['IDS', ...counted(d, ids(d)), ...d.some(0.4, ['FORCE'], ['RETRYCOUNT', d.count()])],
    ],
  },
  {
    name: 'xackdel',
    weight: 2,
    make: (d) => [
      ...['XACKDEL', d.key('stream'), group(d), ...references(d)],
      ...['IDS', ...counted(d, ids(d))],
    ],
  },
  {
    name: 'xreadgroup',
    weight: 2,
    spoil: 'shape',
    // Only entries that XCLAIM made idle are claimed: the others' order would depend on the clock.
    make: (d) => [
      ...['XREADGROUP', 'GROUP', group(d), 'alice', 'CLAIM', '90000000000'],
      ...d.some(0.3, ['COUNT', d.count()], ['NOACK']),
      ...['STREAMS', d.key('stream'), d.pick(['>', '>', '0'])],
    ],
  },
);
