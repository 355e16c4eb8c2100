import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Budget } from '../../../src/budget/budget.ts';
import { JsonError } from '../../../src/keyspace/json/error.ts';
import { UNMETERED } from '../../../src/keyspace/json/meter.ts';
import { Regex } from '../../../src/keyspace/json/regex.ts';
import { SEED } from '../../support/seed.ts';
import { FUZZ_ROUNDS, mutated } from './mutate.ts';

const utf8 = (text: string): string => Buffer.from(text).toString('latin1');
const finds = (pattern: string, text: string, meter = UNMETERED): boolean | undefined =>
  Regex.compile(utf8(pattern), meter)?.isFoundIn(utf8(text), meter);

t.test('characters are code points, with cases beyond ASCII', async (t) => {
  t.equal(finds('^.$', '😀'), true);
  t.equal(finds('(?i)^ÉTÉ \\w+$', 'été Москва'), true);
  t.equal(finds('(?i:a)b', 'AB'), false);
});

t.test('an invalid pattern does not compile, and an unsupported one is an error', async (t) => {
  for (const pattern of ['(', 'a)', '[a', '*', '[z-a]', '(a)\\1', '(?=a)', 'a\\'])
    t.equal(finds(pattern, 'a'), undefined, pattern);
  t.throws(() => finds('\\p{L}', 'a'), /not supported/);
  t.throws(() => finds('(a{1000}){1000}', 'a'), /^LIMIT/);
});

t.test(
  'a pattern that makes other engines backtrack is charged by the length of the text',
  async (t) => {
    const budget = new Budget();
    t.equal(finds('^(a+)+$', `${'a'.repeat(1000)}!`, budget), false);
    t.ok(budget.spentSteps > 1000 && budget.spentSteps < 2_000_000);
  },
);

t.test(
  `random patterns agree with RegExp, and damaged ones end cleanly (seed ${SEED})`,
  async (t) => {
    const random = new Prng(SEED, 1);
    const pick = (items: string | string[]): string => items[random.below(items.length)];
    const some = (most: number, draw: () => string): string =>
      Array.from({ length: random.below(most + 1) }, draw).join('');
    const pattern = (depth: number): string =>
      some(4, () => {
        if (random.chance(0.2)) return pick(['^', '$', '\\b', '\\B', '|']);
        const atom =
          depth > 0 && random.chance(0.25)
            ? `(${pattern(depth - 1)})`
            : pick(['a', 'b', '.', '\\d', '\\W', '\\s', '[a-b1]', '[^a]', '\\.', '\\x41']);
        return atom + pick(['', '', '', '*', '+', '?', '{2}', '{0,2}', '{1,}?']);
      });
    const wrong: string[] = [];
    for (let i = 0; i < FUZZ_ROUNDS; i++) {
      const [source, flag, text] = [pattern(2), pick('imsu'), some(6, () => pick('aabA1 .\n'))];
      if (finds(`(?${flag})${source}`, text) !== new RegExp(source, flag).test(text))
        wrong.push(`/${source}/${flag} on ${text}`);
      try {
        finds(mutated(random, source), text);
      } catch (error) {
        if (!(error instanceof JsonError)) throw error;
      }
    }
    t.same(wrong.slice(0, 5), []);
  },
);
