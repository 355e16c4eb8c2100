/** Random documents and queries, and what a plain scan answers. It shares no code with the index. */
import type { Prng } from '../../src/base/prng.ts';

const TAGS = ['red', 'Red', 'green', 'grey', 'a-b', 'x y', 'blue'];
const WORDS = ['ant', 'Anthill', 'bee', 'beetle', 'cat'];
/** Far apart, so that no distance is near a radius. */
const PLACES = ['0,0', '0,1', '0,5', '0,-30'];
const FIELDS = {
  t: 'TAG INDEXMISSING',
  s: 'TAG SORTABLE',
  n: 'NUMERIC',
  w: 'TEXT',
  g: 'GEO',
  v: 'VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
};

export const pick = <T>(random: Prng, list: readonly T[]): T => list[random.below(list.length)];
export const blob = (numbers): string =>
  Buffer.from(Float32Array.from(numbers).buffer).latin1Slice();
const some = (random, list) =>
  Array.from({ length: 1 + random.below(3) }, () => pick(random, list));
const point = (random) => [random.below(7) - 3, random.below(7) - 3];
const distance = (a, b) => (a[0] - b[0]) ** 2 + (a[1] - b[1]) ** 2;

/** The index is named like the type. */
export function creation(on: string): string[] {
  const fields = Object.entries(FIELDS).map(
    ([name, type]) => `${on === 'JSON' ? `$.${name} AS ` : ''}${name} ${type}`,
  );
  return `FT.CREATE ${on} ON ${on} PREFIX 1 d: SCHEMA ${fields.join(' ')}`.split(' ');
}

export function randomWrite(random: Prng, key: string): string[] {
  const fields = Object.entries({
    t: some(random, TAGS),
    s: `s${random.below(400)}`,
    n: random.chance(0.03) ? 'many' : (random.below(41) - 20) / 2,
    w: some(random, WORDS).join('. '),
    g: pick(random, PLACES),
    v: point(random),
  }).filter(() => random.chance(0.8));
  if (random.chance(0.5)) return ['JSON.SET', key, '$', JSON.stringify(Object.fromEntries(fields))];
  return [
    'HSET',
    key,
    'x',
    '1',
    ...fields.flatMap(([name, value]) => [name, name === 'v' ? blob(value) : `${value}`]),
  ];
}

function fromHash(pairs) {
  const { t, n, v, ...rest } = Object.fromEntries(
    pairs.flatMap((name, i) => (i % 2 ? [] : [[name, pairs[i + 1]]])),
  );
  const numbers = v && [0, 4].map((at) => Buffer.from(v, 'latin1').readFloatLE(at));
  return { ...rest, t: t?.split(','), n: n === 'many' ? n : n && Number(n), v: numbers };
}

/** Reads the documents by other commands, in the order of their keys. */
export function scan(call, on: string, versionOf = (_key: string) => 0) {
  return call('KEYS', 'd:*')
    .sort()
    .filter((key) => call('TYPE', key) === (on === 'HASH' ? 'hash' : 'ReJSON-RL'))
    .map((key) => ({
      key,
      version: versionOf(key),
      ...(on === 'HASH' ? fromHash(call('HGETALL', key)) : JSON.parse(call('JSON.GET', key))),
    }))
    .filter(({ n }) => n !== 'many');
}

function condition(random: Prng, origin) {
  const tags = some(random, TAGS);
  const word = pick(random, WORDS).toLowerCase();
  const [low, high, id] = [random.below(24) - 12, random.below(24) - 10, random.below(400)];
  const degrees = pick(random, [0.5, 2, 10]);
  const hasTag = (test) => (d) => d.t?.some((tag) => test(tag.toLowerCase()));
  const words = (d) => d.w?.toLowerCase().split('. ') ?? [];
  return pick(random, [
    ['*', () => true],
    [
      `@t:{${tags.map((tag) => tag.replace(/\W/g, '\\$&')).join(' | ')}}`,
      hasTag((tag) => tags.some((one) => one.toLowerCase() === tag)),
    ],
    ['@t:{gre*}', hasTag((tag) => tag.startsWith('gre'))],
    ['@t:{*y}', hasTag((tag) => tag.endsWith('y'))],
    ['ismissing(@t)', (d) => d.t === undefined],
    [`@s:{s${id}}`, (d) => d.s === `s${id}`],
    [`@s:{s${id % 40}*}`, (d) => d.s?.startsWith(`s${id % 40}`)],
    [`@n:[${low} (${high}]`, (d) => d.n >= low && d.n < high],
    [`@n:[(${low} +inf]`, (d) => d.n > low],
    [`@n<=${high}`, (d) => d.n <= high],
    [`@n!=${low}`, (d) => d.n !== low],
    [word, (d) => words(d).includes(word)],
    [`@w:${word}*`, (d) => words(d).some((one) => one.startsWith(word))],
    [`@g:[0 0 ${degrees * 111} km]`, (d) => Math.abs(d.g?.slice(2)) < degrees],
    ['@v:[VECTOR_RANGE 5 $v]', (d) => d.v && distance(d.v, origin) <= 5],
  ]);
}

function filter(random: Prng, origin, depth: number) {
  if (depth === 0 || random.chance(0.3)) return condition(random, origin);
  const [[a, isA], [b, isB], [c, isC]] = [0, 1, 2].map(() => filter(random, origin, depth - 1));
  return pick(random, [
    [`-${a}`, (d) => !isA(d)],
    [`(${a} ${b})`, (d) => isA(d) && isB(d)],
    [`(${a} | ${b})`, (d) => isA(d) || isB(d)],
    [`(${a} ${b} | ${c})`, (d) => (isA(d) && isB(d)) || isC(d)],
  ]);
}

function sorted(documents, by, direction = 1) {
  const having = documents.filter((d) => d[by] !== undefined);
  having.sort((a, b) => direction * (Number(a[by] > b[by]) - Number(a[by] < b[by])));
  return [...having, ...documents.filter((d) => d[by] === undefined)];
}

/** At feature level 3, keys break ties. Later the order of writing does, and all scores are made equal. */
export function randomSearch(random: Prng, on: string, level = 5) {
  const origin = point(random);
  const [text, matches] = filter(random, origin, 3);
  const k = random.chance(0.3) ? random.below(12) : null;
  const by = pick(random, [null, null, 'n', 's', 'w']);
  const direction = pick(random, [1, -1]);
  const [offset, limit] = [pick(random, [0, 0, 3]), pick(random, [0, 1, 5, 10_000])];
  const words = ['FT.SEARCH', on, k === null ? text : `(${text})=>[KNN ${k} @v $v]`, 'NOCONTENT'];
  words.push('LIMIT', `${offset}`, `${limit}`, 'PARAMS', '2', 'v', blob(origin), 'DIALECT', '2');
  if (by !== null) words.push('SORTBY', by, direction > 0 ? 'ASC' : 'DESC');
  if (level > 3) words.push('SCORER', 'DOCSCORE');
  const inWrittenOrder = (documents, sign) =>
    level > 3 ? sorted(sorted(documents, 'key'), 'version', sign) : sorted(documents, 'key');
  const expected = (documents) => {
    let found = documents.filter(matches);
    if (k !== null) {
      const measured = found
        .filter(({ v }) => v)
        .map((d) => ({ ...d, far: distance(d.v, origin) }));
      found = sorted(level > 4 ? inWrittenOrder(measured, 1) : measured, 'far').slice(0, k);
    }
    if (by !== null) found = sorted(inWrittenOrder(found, direction), by, direction);
    else if (k === null) found = inWrittenOrder(found, 1);
    return [found.length, ...found.slice(offset, offset + limit).map(({ key }) => key)];
  };
  return { words, expected };
}
