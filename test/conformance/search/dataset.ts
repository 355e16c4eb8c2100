/** An index with every kind of field, and documents from few words, so that phrases and stems meet often. */
import type { Prng } from '../../../src/base/prng.ts';
import { blob, pick } from '../../search/model.ts';

export const INDEX = 'shop';
export const SCHEMA: readonly string[] = [
  'title TEXT WEIGHT 2 SORTABLE body TEXT code TEXT NOSTEM',
  'color TAG INDEXMISSING SORTABLE tags TAG price NUMERIC SORTABLE stock NUMERIC place GEO',
  'vec VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
]
  .join(' ')
  .split(' ');

export const utf8 = (text: string): string => Buffer.from(text).latin1Slice();

export const WORDS: readonly string[] = [
  'run runs running runner shoe shoes boot boots booting red blue green light lights lighter',
  'happy happiness connect connected connection study studies cat cats dog Hiking hike water',
  'waterproof leather winter x_ray red\\-shoe 5 42 2024 café CAFÉS größe мир',
]
  .flatMap((line) => line.split(' '))
  .map(utf8);
export const STOP_WORDS: readonly string[] = ['the', 'and', 'of', 'is'];
export const COLORS: readonly string[] = ['red', 'Green', 'grey', 'blue', 'light blue'];
export const TAGS: readonly string[] = [
  'sale',
  'new',
  'NEW',
  'newer',
  'a@b.com',
  'x-1',
  'the',
  '42',
  '1.5',
];
/** Far apart, so that no distance is near a radius. */
const PLACES: readonly string[] = ['0,0', '0,1', '0,5', '10,-30'];

/** Early words are more frequent. */
export function randomWord(random: Prng): string {
  return WORDS[Math.floor(random.float() ** 1.5 * WORDS.length)];
}

function text(random: Prng, most: number): string {
  const word = () => (random.chance(0.15) ? pick(random, STOP_WORDS) : randomWord(random));
  const gap = () => (random.chance(0.8) ? ' ' : pick(random, [', ', '. ', '-', '  ', '/', ' (']));
  return Array.from({ length: 1 + random.below(most) }, (_, i) => (i ? gap() : '') + word()).join(
    '',
  );
}

export function randomDocument(random: Prng, key: string): string[] {
  const fields = Object.entries({
    title: text(random, 4),
    body: text(random, 25),
    code: text(random, 2),
    color: pick(random, COLORS),
    tags: Array.from({ length: 1 + random.below(3) }, () => pick(random, TAGS)).join(','),
    price: `${(random.below(41) - 10) / 2}`,
    stock: `${random.below(10)}`,
    place: pick(random, PLACES),
    vec: blob([random.float() * 10, random.float() * 10]),
  }).filter(() => random.chance(0.85));
  return ['HSET', key, 'note', 'n', ...fields.flat()];
}

/** No key is written twice, because the statistics of RediSearch 8.0 keep what was deleted. */
export function dataset(random: Prng, documents: number): string[][] {
  const keys = Array.from({ length: documents }, (_, i) => `d:${(i * 7919) % documents}`);
  return [
    ['FT.CREATE', INDEX, 'PREFIX', '1', 'd:', 'SCHEMA', ...SCHEMA],
    ...keys.map((key) => randomDocument(random, key)),
  ];
}
