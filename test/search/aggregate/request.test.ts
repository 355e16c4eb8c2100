import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { randomAggregation } from '../../conformance/search/aggregations.ts';
import { SEED } from '../../support/seed.ts';
import { blob, pick } from '../model.ts';
import { harnessWith, SHOP, wordsOf } from './shop.ts';

const CASES = Number(process.env['CASES'] ?? 1500);
const OPERANDS = wordsOf(
  '0 1 -1 2.5 1e308 -inf 1e-320 NULL @price @title @place @none "" "a,b" "%s%s" "%999Y%c%" "\\"" "\xff"',
);
const FUNCTIONS = wordsOf(
  'log2 exp upper substr format split contains to_number timefmt parsetime month geodistance case exists matched_terms constructor',
);
const OPERATORS = wordsOf('+ - * / % ^ < == && ||');
const NOISE = [...'()!,@"\'\\ \n.e-\0'];
const WORDS = wordsOf(
  'LOAD * AS APPLY FILTER GROUPBY REDUCE SORTBY MAX LIMIT DESC BY WITHCURSOR COUNT WITHCOUNT PARAMS DIALECT QUANTILE ' +
    'RANDOM_SAMPLE COUNT_DISTINCTISH KNN RANGE RADIUS K COMBINE LINEAR NOSORT 0 1 2 -1 99999999999999999999 inf @ @price $v ``',
);
const HYBRID = wordsOf(
  'SEARCH red YIELD_SCORE_AS t VSIM @v $v KNN 2 K 2 FILTER * COMBINE RRF 2 WINDOW 3 LOAD 1 @title SORTBY 1 @t LIMIT 0 2',
);

function expression(random: Prng, depth: number): string {
  const inner = (): string => expression(random, depth - 1);
  if (depth === 0 || random.chance(0.2)) return pick(random, OPERANDS);
  if (random.chance(0.4)) return `(${inner()} ${pick(random, OPERATORS)} ${inner()})`;
  return `${pick(random, FUNCTIONS)}(${Array.from({ length: 1 + random.below(3) }, inner)})`;
}

function mutated(random: Prng, items: readonly string[], spare: readonly string[]): string[] {
  const result = [...items];
  for (let edits = random.below(3); edits > 0; edits--) {
    const inserted = random.chance(0.7) ? [pick(random, spare)] : [];
    result.splice(random.below(result.length + 1), random.below(2), ...inserted);
  }
  return result;
}

/** A bug throws. Enough of the commands must be valid, or the test would reach only the parsers. */
function survives(title: string, command: (random: Prng) => string[]): void {
  t.test(`${title} get rows or an error (SEED=${SEED})`, async (t) => {
    const random = new Prng(SEED, title.length);
    const [schema, ...writes] = SHOP;
    const { h } = harnessWith([
      `${schema} code TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2`,
      ...writes,
    ]);
    h.call('HSET', 'a', 'v', blob([1, 2]));
    let answered = 0;
    for (let i = 0; i < CASES; i++) {
      const words = command(random);
      try {
        if (Array.isArray(h.call(...words))) answered++;
      } catch (error) {
        t.fail(`${JSON.stringify(words)}: ${error.stack}`);
      }
    }
    t.ok(answered > CASES / 20 && answered < CASES, `${answered} of ${CASES} are answered`);
  });
}

survives('damaged expressions', (random) => [
  ...wordsOf('FT.AGGREGATE i shoes LOAD 2 place none APPLY'),
  mutated(random, [...expression(random, 1 + random.below(3))], NOISE).join(''),
  ...wordsOf('AS x GROUPBY 1 @x REDUCE STDDEV 1 x REDUCE TOLIST 1 x AS all SORTBY 1 @all'),
]);

survives('damaged steps', (random) => [
  ...['FT.AGGREGATE', 'i', '*'],
  ...mutated(random, randomAggregation(random, '*'), WORDS),
]);

survives('damaged hybrid searches', (random) => [
  ...['FT.HYBRID', 'i', ...mutated(random, HYBRID, WORDS)],
  ...['PARAMS', '2', 'v', blob([0, 0])],
]);
