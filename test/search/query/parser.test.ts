import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Harness } from '../../commands/harness.ts';
import { dataset, INDEX } from '../../conformance/search/dataset.ts';
import { randomOptions, randomQuery } from '../../conformance/search/queries.ts';
import { SEED } from '../../support/seed.ts';
import { pick } from '../model.ts';
import { shoeShop } from './shoe-shop.ts';

const CASES = Number(process.env['CASES'] ?? 400);

function keys(h: Harness, query: string, ...options: string[]): string {
  const reply = h.call('FT.SEARCH', 'i', query, 'NOCONTENT', 'SORTBY', '__key', ...options);
  return reply.error === undefined ? reply.slice(1).join('') : 'error';
}

t.test('operators reach as far as in the dialects 1 and 2 of Redis', async (t) => {
  const h = shoeShop();
  for (const [query, ...expected] of [
    ['@g:{blue} @n:[1 1] | @n:[3 3]', 'b', 'b'],
    ['@g:{red} @n:[1 1] | @n:[3 3]', 'c', 'bc'],
    ['-@g:{red} @n:[1 3]', 'bd', 'b'],
    ['-boots light', 'abc', 'c'],
    ['-boots lig*', 'abc', 'abc'],
    ['@title:shoes|boots', 'ac', 'acd'],
    ['@title:boots leather', '', 'a'],
    ['@title:boots leath*', 'a', ''],
    ['socks boots|hiking', 'ab', 'ab'],
    ['@g:{red} | socks', 'ac', 'abc'],
    ['-5', '', ''],
    ['#socks', 'b', 'b'],
    ['?socks', 'b', 'b'],
    ['@none:{x}', '', 'error'],
    ['@none:{x} socks', 'b', 'error'],
    ['@none:socks', '', 'error'],
    ['the', '', ''],
  ])
    t.same([keys(h, query), keys(h, query, 'DIALECT', '2')], expected, query);
});

t.test('in dialect 1, stop words divide the tags behind a brace as in Redis', async (t) => {
  const h = shoeShop();
  h.call('HSET', 'e', 'title', 'socks', 'g', 'light blue');
  h.call('HSET', 'f', 'title', 'socks', 'g', 'of');
  for (const [query, expected] of [
    ['@g:{blue}|of socks', 'bf'],
    ['@g:{red}|blue of socks', 'b'],
    ['@g:{red}|light of blue', ''],
    ['@g:{red}|light blue of', 'ace'],
  ])
    t.equal(keys(h, query), expected, query);
});

t.test('from dialect 2 on, a field after three alternative words filters them all', async (t) => {
  const h = shoeShop();
  for (const [query, expected] of [
    ['socks|road @n:[1 2]', 'bc'],
    ['socks|road|leather @n:[1 2]', 'ac'],
    ['socks|road|leather boots @g:{red}', 'ac'],
    // Redis refuses these three, which must not let excluded documents through.
    ['socks|road|leather (@n:[1 2])', 'ac'],
    ['socks|road|leather -@n:[3 4]', 'ac'],
    ['socks|road|leather (boots @n:[1 2])', 'a'],
    ['(socks|road)|leather @n:[1 2]', 'abc'],
    ['@n:[4 4]|socks|road|large @n:[2 2]', 'abcd'],
    ['@n:[4 4]|none|socks|road|large @n:[2 2]', 'ad'],
    [Array(1000).fill('@n:[4 4]|socks|road').join('|'), 'bcd'],
  ])
    t.equal(keys(h, query, 'DIALECT', '2'), expected, query.slice(0, 50));
});

t.test('an intersection in no field matches nothing', async (t) => {
  t.equal(keys(shoeShop(), '@code:(-socks ~road)', 'INFIELDS', '1', 'body', 'DIALECT', '2'), '');
});

t.test(
  'a tag is found with escapes, in quotes, in a parameter, and as it is written',
  async (t) => {
    const h = new Harness();
    h.call('FT.CREATE', 'i', 'SCHEMA', 'g', 'TAG');
    const tags = { a: 'a@b.com', b: 'order-1', c: 'x y', d: 'c:\\dir\\-', e: '#red', f: 'us$' };
    for (const [key, tag] of Object.entries(tags)) h.call('HSET', key, 'g', tag);
    for (const dialect of ['1', '2'])
      for (const [key, tag] of Object.entries(tags)) {
        const escaped = tag.replace(/\W/g, '\\$&');
        const find = (text, value = '') =>
          keys(h, `@g:{${text}}`, 'DIALECT', dialect, 'PARAMS', '2', 'p', value);
        const found = [
          find(escaped),
          find(` "${escaped}" | none`),
          find('$p', escaped),
          find('$p', tag),
        ];
        t.same(
          [...found, key === 'd' ? key : find(tag)],
          Array(5).fill(key),
          `${tag} in dialect ${dialect}`,
        );
      }
  },
);

t.test('dialect 1 also takes what Redis calls a syntax error there', async (t) => {
  const h = shoeShop();
  const queries = ['@n>=3', '@g:{blue} | @n:[4 4]', '@n:[3 1]', '$w'];
  t.same(
    queries.map((query) => keys(h, query, 'PARAMS', '2', 'w', 'socks')),
    ['bd', 'abd', '', 'b'],
  );
});

t.test('a query past a limit is refused after little work', async (t) => {
  const h = shoeShop();
  for (const [query, error] of [
    ['aa '.repeat(100_000), /limited to 8192 conditions/],
    ['1 '.repeat(100_000), /limited to 8192 conditions/],
    [`"${'aa '.repeat(100_000)}"`, /limited to 8192 conditions/],
    [`@title${'|body'.repeat(100_000)}:x`, /limited to 8192 conditions/],
    [`%${'x'.repeat(2000)}%`, /limited to 1024 bytes/],
    ['('.repeat(100_000), /nested more than/],
    ['-'.repeat(100_000), /nested more than/],
    ['x'.repeat(2 ** 20 + 1), /limited to 1048576 bytes/],
  ])
    for (const dialect of ['1', '2']) {
      t.match(h.call('FT.SEARCH', 'i', query, 'DIALECT', dialect).error, error);
      t.ok(h.budget.spentSteps < 1e8);
    }
  t.equal(
    keys(h, `socks ${'1 '.repeat(5000)}| socks`, 'DIALECT', '2'),
    'b',
    'a long row is no nesting',
  );
});

const PIECES = [
  ...'()[]{}|-*@:$"\'\\%~;,=.! \0\xff\xc3',
  '=>',
  '=>{',
  '$slop:',
  "w'",
  '$p0',
  '1e999',
  'inf',
  '@tags:{',
];

t.test('a damaged query gets a reply, and never throws', async (t) => {
  const random = new Prng(3, SEED);
  const h = new Harness();
  for (const words of dataset(random, 30)) h.call(...words);
  let refused = 0;
  for (let i = 0; i < 10 * CASES; i++) {
    let { text, options } = randomQuery(random);
    for (let left = random.below(3); left >= 0; left--) {
      const at = random.below(text.length + 1);
      text = text.slice(0, at) + pick(random, PIECES) + text.slice(at + random.below(4));
    }
    if (h.call('FT.SEARCH', INDEX, text, ...options, ...randomOptions(random)).error) refused++;
  }
  t.ok(refused > 2 * CASES && refused < 9.5 * CASES, `${refused} were refused`);
});
