import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { wordsIn } from '../../../src/search/terms.ts';
import { WordReader } from '../../../src/search/text/word-reader.ts';
import { utf8 } from '../../conformance/search/dataset.ts';
import { SEED } from '../../support/seed.ts';
import { pick } from '../model.ts';

const PIECES = [
  ...[...'aZ_9 \n.-\\ÄяЯİẞ€ȺＵⰀꙀ𐐀ᲐK한'].map(utf8),
  '\xc3',
  '\x80',
  '\xe1',
  '\0',
  'Long'.repeat(30),
];

t.test('it reads the words that the plain reader does, from any bytes', async (t) => {
  const random = new Prng(1, SEED);
  const [reader, loaded] = [new WordReader(), new WordReader()];
  let count = 0;
  for (let i = 0; i < 3000; i++) {
    const text = Array.from({ length: random.below(12) }, () => pick(random, PIECES)).join('');
    const words = [];
    for (let at = 0; reader.read(text, at); at = reader.end) {
      words.push(reader.word);
      loaded.load(reader.word);
      deepStrictEqual([reader.head, reader.length], [loaded.head, loaded.length]);
    }
    deepStrictEqual([text, words], [text, wordsIn(text)]);
    count += words.length;
  }
  t.ok(count > 3000);
});
