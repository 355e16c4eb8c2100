import { deepStrictEqual, ok } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { Harness } from '../../commands/harness.ts';
import { INDEX, randomDocument, SCHEMA, utf8, WORDS } from '../../conformance/search/dataset.ts';
import { randomOptions, randomQuery } from '../../conformance/search/queries.ts';
import { SEED } from '../../support/seed.ts';
import { pick } from '../model.ts';
import { scored, shoeShop } from './shoe-shop.ts';

const CASES = Number(process.env['CASES'] ?? 400);

t.test('matches, scores and their order are those of RediSearch 8.0', async (t) => {
  const h = shoeShop();
  for (const [query, options, expected] of [
    ['run', '', 'a 1.137496 b 0.795415 c 0.685139'],
    ['running', '', 'b 1.840906 c 1.767742 a 1.137496'],
    ['running', 'VERBATIM', 'c 1.082603 b 1.045491'],
    ['-shoe', '', 'a 0.000000 b 0.000000'],
    ['@code:run', '', ''],
    ['@code:running', '', 'b 1.045491'],
    ['@title:boot', '', 'a 0.916263'],
    ['"light shoes"', '', 'c 2.712606'],
    ['"shoes road"', '', 'c 3.217529'],
    ['leath*', '', 'a 0.654875 d 0.654875'],
    ['*ather', '', 'a 0.654875 d 0.654875'],
    ['%lether%', '', 'a 0.654875 d 0.654875'],
    ['%%lethr%%', '', 'a 0.654875 d 0.654875'],
    ['boots ~light', '', 'a 2.060978 d 1.964626'],
    ['*', '', 'b 1.147541 c 0.988447 a 0.944785 d 0.944785'],
    ['@g:{red|blue}', '', 'a 1.309750 b 0.795415 c 0.685139'],
    ['CAFÉ', '', 'd 1.835760'],
    ['(boots leather)=>{$slop:1}', 'VERBATIM', 'd 1.309750'],
    ['boots leather', 'SLOP 2 INORDER VERBATIM', 'a 1.799590'],
    ['(@body:light)=>{$weight:2}|socks', '', 'b 3.410184 c 1.370278 d 1.309750'],
    ["w'l?g*'", 'DIALECT 2', 'c 0.685139 d 0.654875'],
    ['light', 'INFIELDS 1 title', ''],
    ['light shoes', 'SCORER TFIDF VERBATIM', 'c 2.250000'],
    ['light leather', 'SCORER TFIDF.DOCNORM', 'd 0.100000'],
    ['boots', 'SCORER BM25', 'a 0.660868 d 0.291971'],
    ['boots|light', 'SCORER DISMAX', 'a 4.000000 c 1.000000 d 1.000000'],
    ['boots', 'SCORER BM25STD.TANH', 'a 0.474021 d 0.316216'],
    ['boots', 'SCORER DOCSCORE', 'a 1.000000 d 1.000000'],
  ])
    t.equal(scored(h, query, options), expected, `${query} ${options}`);
});

t.test('a document has the score and the language of its own fields', async (t) => {
  const h = new Harness();
  const run = (line) => h.call(...utf8(line).split(' '));
  run('FT.CREATE i SCORE 0.5 SCORE_FIELD s LANGUAGE german LANGUAGE_FIELD l SCHEMA t TEXT');
  for (const line of ['a t häuser', 'b t häuser s 0.75', 'c t häuser l english s high'])
    run(`HSET ${line}`);
  t.equal(scored(h, 'haus', 'SCORER DOCSCORE'), 'b 0.750000 a 0.500000');
  t.same(
    run('FT.SEARCH i haus LIMIT 0 1'),
    [2, 'b', ['t', utf8('häuser')]],
    'they are not returned',
  );
  t.same(run('FT.AGGREGATE i haus LOAD *').slice(1), Array(2).fill(['t', utf8('häuser')]));
  run('HSET c l GERMAN');
  run('HSET a l french');
  t.equal(scored(h, 'haus', 'SCORER DOCSCORE'), 'b 0.750000 c 0.500000');
  t.equal(scored(h, 'häusern', 'SCORER DOCSCORE LANGUAGE english'), '');
  t.match(run('FT.SEARCH i x LANGUAGE Chinese').error, /language Chinese is not supported/);
  t.match(run('FT.CREATE j LANGUAGE elvish SCHEMA t TEXT').error, /^Invalid language `elvish`/);
});

t.test(
  'equal scores come in the order of writing, and SORTBY __key in that of the keys',
  async (t) => {
    const h = new Harness();
    h.call('FT.CREATE', 'i', 'SCHEMA', 'g', 'TAG', 'n', 'NUMERIC');
    for (const key of ['o:9', 'o:10', 'o:1']) h.call('HSET', key, 'g', 'a', 'n', '1');
    const keys = (options) =>
      h
        .call(...`FT.SEARCH i * NOCONTENT ${options}`.split(' '))
        .slice(1)
        .join(' ');
    t.same(
      [
        'LIMIT 0 9',
        'LIMIT 1 1',
        'SORTBY n DESC',
        'SORTBY __key',
        'SORTBY __key DESC LIMIT 0 2',
      ].map(keys),
      ['o:9 o:10 o:1', 'o:10', 'o:1 o:10 o:9', 'o:1 o:10 o:9', 'o:9 o:10'],
    );
    t.same(h.call(...'FT.SEARCH i * RETURN 1 __key LIMIT 0 1'.split(' ')), [
      3,
      'o:9',
      ['__key', 'o:9'],
    ]);
  },
);

t.test('a word is found in its own field among more than have a bit each', async (t) => {
  const h = new Harness();
  const names = Array.from({ length: 40 }, (_, i) => `f${i}`);
  h.call('FT.CREATE', 'i', 'SCHEMA', ...names.flatMap((name) => [name, 'TEXT']));
  for (const name of names) h.call('HSET', name, name, 'word');
  for (const name of ['f0', 'f26', 'f27', 'f39'])
    t.same(h.call('FT.SEARCH', 'i', `@${name}:word`, 'NOCONTENT'), [1, name]);
});

t.test('no phrase spans two elements of an array', async (t) => {
  const h = new Harness();
  h.call(...'FT.CREATE i ON JSON SCHEMA $.t[*] AS t TEXT'.split(' '));
  h.call('JSON.SET', 'a', '$', '{"t":["red","shoes"]}');
  h.call('JSON.SET', 'b', '$', '{"t":["red shoes"]}');
  const keys = (...words) => h.call('FT.SEARCH', 'i', ...words, 'NOCONTENT', 'SORTBY', '__key');
  t.same(
    [keys('"red shoes"'), keys('red shoes', 'SLOP', '99')],
    [
      [1, 'b'],
      [2, 'a', 'b'],
    ],
  );
});

/** BM25 of one word as it is written, from the texts alone. */
function plainScores(h: Harness, word: string): Map<string, number> {
  const stopWords = indexesOf(h.keyspace).find(INDEX).schema.stopWords;
  const documents = h.call('KEYS', 'd:*').map((key) => {
    const [title, ...others] = h.call('HMGET', key, 'title', 'body', 'code');
    const words = [title, title, ...others].flatMap(
      (text) => text?.match(/(\w|[\x80-\xff]|\\.)+/g) ?? [],
    );
    return { key, words: words.filter((one) => !stopWords.has(one)) };
  });
  const average = documents.reduce((sum, { words }) => sum + words.length, 0) / documents.length;
  const having = documents.filter(({ words }) => words.includes(word));
  const rarity = Math.log(1 + (documents.length - having.length + 0.5) / (having.length + 0.5));
  return new Map(
    having.map(({ key, words }) => {
      const count = words.filter((one) => one === word).length;
      return [
        key,
        (rarity * count * 2.2) / (count + 1.2 * (0.25 + (0.75 * words.length) / average)),
      ];
    }),
  );
}

t.test(
  'after any writes, replies and charges are those of an index that is built anew',
  async (t) => {
    const random = new Prng(2, SEED);
    const nodes = [new Harness(), new Harness()];
    const both = (words: string[]) => nodes.map((node) => node.call(...words));
    both(['FT.CREATE', INDEX, 'LANGUAGE_FIELD', 'language', 'SCHEMA', ...SCHEMA]);
    let found = 0;
    for (let done = 0; done < CASES; done += 20) {
      const keys = pick(random, [5, 300]);
      for (let i = 0; i < 150; i++) {
        const key = `d:${random.below(keys)}`;
        const small = [
          ['DEL', key],
          ['HDEL', key, 'body'],
          ['HINCRBY', key, 'stock', '1'],
        ];
        small.push(['HSET', key, 'language', pick(random, ['german', 'english'])]);
        both(random.chance(0.6) ? randomDocument(random, key) : pick(random, small));
        if (random.chance(0.7)) indexesOf(nodes[0].keyspace).find(INDEX).step();
      }
      indexesOf(nodes[1].keyspace).clear();
      for (let i = 0; i < 20; i++) {
        const { text, options } = randomQuery(random);
        const words = ['FT.SEARCH', INDEX, text, ...options, ...randomOptions(random)];
        const [reply, other] = both(i % 2 === 0 ? words : words.with(-1, '3'));
        deepStrictEqual([words, reply], [words, other]);
        deepStrictEqual([words, nodes[0].budget.spentSteps], [words, nodes[1].budget.spentSteps]);
        found += Math.sign(reply[0] ?? 0);
      }
      deepStrictEqual(...(both(['FT.INFO', INDEX]) as [unknown, unknown]));
      const word = pick(random, WORDS.slice(0, 24));
      const expected = plainScores(nodes[0], word);
      const [total, ...rows] = nodes[0].call(
        'FT.SEARCH',
        INDEX,
        `"${word}"`,
        'WITHSCORES',
        'NOCONTENT',
      );
      deepStrictEqual(total, expected.size);
      for (let i = 0; i < rows.length; i += 2)
        ok(Math.abs(rows[i + 1] - expected.get(rows[i])) < 1e-5, word);
    }
    t.ok(found > CASES / 2, `${found} queries had matches`);
  },
);

t.test('with WITHSUFFIXTRIE, the end of a stem is not the end of a word', async (t) => {
  const h = new Harness();
  h.call('FT.CREATE', 'plain', 'SCHEMA', 't', 'TEXT');
  h.call('FT.CREATE', 'trie', 'SCHEMA', 't', 'TEXT', 'WITHSUFFIXTRIE');
  h.call('HSET', 'a', 't', 'running ponies');
  const counts = (query) => ['plain', 'trie'].map((index) => h.call('FT.SEARCH', index, query)[0]);
  t.same(
    [counts('*oni'), counts('*ies')],
    [
      [1, 0],
      [1, 1],
    ],
  );
});

t.test('a missing field adds to the score only as an optional part', async (t) => {
  const h = new Harness();
  h.call('FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT', 'g', 'TAG', 'INDEXMISSING');
  h.call('HSET', 'a', 't', 'aa bb');
  h.call('HSET', 'b', 't', 'aa cc dd', 'g', 'x');
  t.equal(scored(h, 'ismissing(@g)', 'DIALECT 2'), 'a 0.000000');
  t.equal(scored(h, '~ismissing(@g)', 'DIALECT 2'), 'a 1.089109 b 0.000000');
});
