/**
 * Random aggregations on the index of `dataset.ts`, whose results are defined. So they avoid what
 * docs/aggregation.md lists as different: an error after the first row, the order of GROUPBY's rows, and
 * estimates.
 */

import type { Prng } from '../../../src/base/prng.ts';

const NUMBERS = ['price', 'stock'];
const TEXTS = ['title', 'body', 'code', 'color', 'tags'];
const SORTABLE = ['title', 'color', 'price'];
const LITERALS = ['0', '1', '2', '-3', '0.5', '7.25', '100', '1e3'];
const STRINGS = ['""', '"a"', '"e"', "'Re'", '"red"', '" "', '"a\\"b"'];
const TIME_FORMATS = [
  '%F %T',
  '%a %b %e %j',
  '%G-W%V-%u',
  '%U %W %y',
  '%I:%M %p',
  '%-d.%_m.%C',
  '%c',
  '%s',
];
const DATE_FUNCTIONS =
  'minute hour day month year monthofyear dayofmonth dayofweek dayofyear'.split(' ');

const pick = <T>(random: Prng, items: readonly T[]): T => items[random.below(items.length)] as T;
const some = <T>(random: Prng, items: readonly T[]): T[] => items.filter(() => random.chance(0.4));
const counted = (words: readonly string[]): string[] => [`${words.length}`, ...words];
const properties = (names: readonly string[]): string[] => names.map((name) => `@${name}`);

/** Makes expressions from the properties that every row has. */
class Expressions {
  readonly numbers: string[] = [];
  readonly texts: string[] = [];
  hasPlace = false;
  readonly #random: Prng;

  constructor(random: Prng) {
    this.#random = random;
  }

  /** It is finite, because Redis has no order for NaN. */
  number(depth: number): string {
    const random = this.#random;
    const inner = (): string => this.number(depth - 1);
    if (depth === 0) return pick(random, [pick(random, LITERALS), ...properties(this.numbers)]);
    return pick(random, [
      () => `(${inner()} ${pick(random, ['+', '-', '*'])} ${inner()})`,
      () => `${inner()} + ${inner()} * ${inner()}`,
      () => `${inner()} ${pick(random, ['/', '%'])} ${pick(random, LITERALS.slice(1))}`,
      () => `abs(${inner()}) ^ ${pick(random, ['2', '3', '0.5', '1.5'])}`,
      () => `${pick(random, ['abs', 'floor', 'ceil'])}(${inner()})`,
      () => `floor(100 * ${pick(random, ['log', 'log2', 'sqrt'])}(1 + abs(${inner()})))`,
      () => `${pick(random, DATE_FUNCTIONS)}(${this.#time()})`,
      () => `parsetime(timefmt(${this.#time()}, "%d %B %Y %r"), "%e %b %Y %I:%M:%S %p")`,
      () => `strlen(${this.text(depth - 1)})`,
      () => `contains(${this.text(depth - 1)}, ${pick(random, STRINGS)})`,
      () => `(${this.condition(depth - 1)})`,
      () =>
        this.hasPlace ? `geodistance(@place, ${pick(random, ['13.4, 52.5', '"2,48"'])})` : inner(),
    ])();
  }

  text(depth: number): string {
    const random = this.#random;
    const inner = (): string => this.text(depth - 1);
    if (depth === 0) return pick(random, [pick(random, STRINGS), ...properties(this.texts)]);
    return pick(random, [
      () => `${pick(random, ['upper', 'lower'])}(${inner()})`,
      () => `substr(${inner()}, ${random.below(8) - 3}, ${random.below(9) - 3})`,
      () => `format("%s-%%-%s", ${inner()}, ${this.number(0)})`,
      () => `to_str(${this.number(0)})`,
      () =>
        `timefmt(${this.#time()}${random.chance(0.8) ? `, "${pick(random, TIME_FORMATS)}"` : ''})`,
    ])();
  }

  condition(depth: number): string {
    const random = this.#random;
    const comparison = pick(random, ['<', '<=', '>', '>=', '==', '!=']);
    const simple = [
      () => `${this.number(depth)} ${comparison} ${this.number(0)}`,
      () => `${this.text(depth)} ${comparison} ${this.text(0)}`,
      () => `startswith(${this.text(depth)}, ${pick(random, STRINGS)})`,
    ];
    const inner = (): string => this.condition(depth - 1);
    const joined = [
      () => `${inner()} ${pick(random, ['&&', '||'])} ${inner()}`,
      () => `!(${inner()})`,
    ];
    return pick(random, depth === 0 ? simple : [...simple, ...joined])();
  }

  /** Redis miscounts leap years from 2100 on. */
  #time(): string {
    return `abs(${this.number(0)}) * 7654321 % 4000000000`;
  }
}

function reducers(random: Prng, { numbers, texts }: Expressions): string[] {
  const number = (): string => `@${pick(random, [...NUMBERS, ...numbers])}`;
  const any = (): string => `@${pick(random, [...NUMBERS, ...TEXTS, ...numbers, ...texts])}`;
  const choices = [
    () => [pick(random, ['SUM', 'AVG', 'MIN', 'MAX', 'STDDEV']), '1', number()],
    () => [pick(random, ['COUNT_DISTINCT', 'TOLIST']), '1', any()],
    () => ['QUANTILE', '2', number(), '0'],
    () => ['FIRST_VALUE', '4', any(), 'BY', '@__key', pick(random, ['ASC', 'DESC'])],
  ];
  return Array.from({ length: random.below(4) }, (_, i) => [
    ...['REDUCE', ...pick(random, choices)()],
    ...['AS', `r${i}`],
  ]).flat();
}

/** The last keys tell all rows apart. */
function arrangement(random: Prng, names: readonly string[], unique: readonly string[]): string[] {
  const keys = properties([...some(random, names), ...unique]);
  const sorted = keys.flatMap((key) => [key, ...pick(random, [[], ['ASC'], ['DESC']])]);
  const size = `${1 + random.below(30)}`;
  const page = pick(random, [[], ['MAX', size], ['LIMIT', `${random.below(5)}`, size]]);
  return ['SORTBY', ...counted(sorted), ...page];
}

function grouping(random: Prng, expressions: Expressions): string[] {
  const words: string[] = [];
  const computed = expressions.texts.filter((name) => name[0] === 'x').slice(0, 1);
  // Redis groups by a hash, which confuses a leading null with 0, and 'a', 'b' with 'ab', ''.
  const names = some(random, ['color', ...computed, 'stock']);
  if (expressions.texts.includes('tags')) {
    words.push('APPLY', 'split(@tags)', 'AS', 'tag');
    names.unshift('tag');
  }
  words.push('GROUPBY', ...counted(properties(names)), 'REDUCE', 'COUNT', '0', 'AS', 'n');
  words.push(...reducers(random, expressions));
  if (random.chance(0.3)) words.push('FILTER', `@n > ${random.below(4)}`);
  if (random.chance(0.2)) words.push('GROUPBY', '1', '@n', 'REDUCE', 'COUNT', '0');
  else if (names.length > 0 && random.chance(0.5)) words.push(...arrangement(random, ['n'], names));
  return words;
}

/** Returns the arguments of FT.AGGREGATE after the index and the query. */
export function randomAggregation(random: Prng, query: string): string[] {
  const words: string[] = [];
  // Redis scores `*` by the length of a document.
  if (query !== '*' && !query.includes('=>') && random.chance(0.1)) words.push('ADDSCORES');
  const loaded = some(random, [...NUMBERS, ...TEXTS, 'place']);
  words.push('LOAD', ...counted(properties(['__key', ...loaded])));
  const expressions = new Expressions(random);
  const present = some(random, [...new Set([...SORTABLE, ...loaded])]);
  if (present.length > 0)
    words.push('FILTER', present.map((name) => `exists(@${name})`).join(' && '));
  expressions.numbers.push(...present.filter((name) => NUMBERS.includes(name)));
  expressions.texts.push(...present.filter((name) => TEXTS.includes(name)));
  expressions.hasPlace = present.includes('place');
  for (let count = random.below(3); count > 0; count--) {
    const kind = pick(random, ['number', 'text'] as const);
    words.push('APPLY', expressions[kind](1 + random.below(2)), 'AS', `x${count}`);
    expressions[`${kind}s`].push(`x${count}`);
  }
  if (random.chance(0.3)) words.push('FILTER', expressions.condition(random.below(3)));
  const names = [
    ...SORTABLE,
    'stock',
    'code',
    ...expressions.texts.filter((name) => name[0] === 'x'),
  ];
  const endings = [
    () => grouping(random, expressions),
    () => grouping(random, expressions),
    () => arrangement(random, names, ['__key']),
    () => pick(random, [[], [], ['LIMIT', '0', '0']]),
  ];
  return [...words, ...pick(random, endings)()];
}

/** Redis rounds a sum after each term, and its NaN has the sign that the processor gives it. */
function normalizedValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalizedValue).sort(byText);
  if (value === '-nan') return 'nan';
  if (typeof value !== 'string' || !/^-?\d+(\.\d+)?(e[-+]\d+)?$/.test(value)) return value;
  return Math.abs(Number(value)) < 1e-9 ? '0' : String(Number(Number(value).toPrecision(9)));
}

function byText(a: unknown, b: unknown): number {
  const [x, y] = [JSON.stringify(a), JSON.stringify(b)];
  return x < y ? -1 : Number(x > y);
}

/**
 * Returns what is defined of a reply in RESP2, given as arrays, strings and numbers. `words` are the
 * command's arguments. Anything but an array, such as an error, is returned as it is.
 */
export function normalizedRows(words: readonly string[], reply: unknown): unknown {
  if (!Array.isArray(reply)) return reply;
  const [total, ...flatRows] = reply;
  const rows = flatRows.map((row: unknown[]) =>
    row.flatMap((name, i) => (i % 2 === 0 ? [[name, normalizedValue(row[i + 1])]] : [])),
  );
  const isSorted = words.lastIndexOf('SORTBY') > words.lastIndexOf('GROUPBY');
  // Otherwise Redis tells how many documents it had read when the first row was ready.
  const isCounted = isSorted || words.includes('GROUPBY') || words.join(' ').includes('LIMIT 0 0');
  return { total: isCounted ? total : null, rows: isSorted ? rows : rows.sort(byText) };
}
