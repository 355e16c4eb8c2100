import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Budget } from '../../../src/budget/budget.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { PositionStack } from '../../../src/search/query/position-stack.ts';
import { exactly } from '../../../src/search/query/syntax.ts';
import { TermPositions } from '../../../src/search/query/term-positions.ts';
import { TextTerms } from '../../../src/search/query/text-terms.ts';
import { DocumentWords } from '../../../src/search/text/document-words.ts';
import { Harness } from '../../commands/harness.ts';
import { SEED } from '../../support/seed.ts';
import { pick } from '../model.ts';

const WORDS = ['run', 'running', 'runs', '\\+run', 'red', 'the', 'chevaux', 'boot'];

function indexOf(h: Harness) {
  h.call('FT.SEARCH', 'i', '*');
  return indexesOf(h.keyspace).find('i');
}

function termsOf(index, pattern, scope = null): TextTerms {
  return new TextTerms(index.text, { kind: 'text', pattern, scope }, new Budget(), { postings: 0 });
}

/** Returns the positions in each document, and the number of records that were read for them. */
function positionsIn(t, index, terms: TextTerms, documents: Int32Array) {
  const positions = new TermPositions(index.text, documents, index.keys.lastId);
  const reads = t.capture(positions, 'wordsAt', positions.wordsAt);
  const found = Array.from(documents, (_, place) => {
    const lists = new PositionStack();
    return positions.push(terms, place, lists)
      ? [...lists.numbers.subarray(0, lists.ends[0])]
      : null;
  });
  return { found, records: reads().length };
}

t.test('postings have the positions of the records, through rewrites and deletions', async (t) => {
  const random = new Prng(SEED, 1);
  const text = (most) =>
    Array.from({ length: random.below(most) }, () => pick(random, WORDS)).join(' ');
  const h = new Harness();
  const schema = '$.a[*] AS a TEXT WEIGHT 3 $.b AS b TEXT NOSTEM $.c AS c TEXT';
  h.call(...`FT.CREATE i ON JSON LANGUAGE_FIELD $.in SCHEMA ${schema}`.split(' '));
  for (let round = 0; round < 6; round++) {
    for (let i = 0; i < 40; i++) {
      const value = { a: [text(4), text(2), text(4)], b: text(5), c: text(i % 8 ? 5 : 1500) };
      const language = pick(random, ['english', 'french']);
      h.call('JSON.SET', `d${random.below(40)}`, '$', JSON.stringify({ ...value, in: language }));
      h.call('DEL', `d${random.below(120)}`);
    }
    const index = indexOf(h);
    const documents = index.allDocuments();
    const patterns = [
      ...['run', '+run', '+cheval'].map(exactly),
      { ...exactly('un'), anyStart: true },
    ];
    for (const pattern of patterns)
      for (const scope of [null, [index.schema.fields.get('a')]]) {
        const terms = termsOf(index, pattern, scope);
        const found = Array.from(documents, (document) => {
          const words = new DocumentWords(index.text, document);
          return terms.firstIn(words)?.places.map((place) => words.positions[place]) ?? null;
        });
        t.same(positionsIn(t, index, terms, documents), { found, records: 0 }, pattern.text);
      }
  }
});

t.test('among few documents, their records take the place of a long list', async (t) => {
  const h = new Harness();
  h.call(...'FT.CREATE i SCHEMA t TEXT'.split(' '));
  for (let i = 0; i < 500; i++) h.call('HSET', `d${i}`, 't', 'red boot red');
  const index = indexOf(h);
  t.same(positionsIn(t, index, termsOf(index, exactly('red')), index.allDocuments().slice(0, 1)), {
    found: [[1, 3]],
    records: 1,
  });
});
