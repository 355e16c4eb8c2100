import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { globMatches } from '../../../src/commands/glob.ts';
import { PatternIndex } from '../../../src/server/pubsub/pattern-index.ts';
import { SEED } from '../../support/seed.ts';

t.test('it finds what trying every pattern finds, in order, as patterns come and go', async (t) => {
  const random = new Prng(SEED, 1);
  const draw = (chars: string, most: number): string =>
    Array.from({ length: random.below(most) }, () => chars[random.below(chars.length)]).join('');
  const index = new PatternIndex();
  const patterns = new Set<string>();
  const wrong: string[] = [];
  let matches = 0;
  let channel = '';
  for (let step = 0; step < 1500; step++) {
    const pattern = draw('aaabbb\xe1\0***?[]\\^-', 9);
    index.add(pattern);
    patterns.add(pattern);
    if (patterns.size > 80) {
      const gone = [...patterns][random.below(patterns.size)] ?? '';
      index.delete(gone);
      patterns.delete(gone);
    }
    if (random.chance(0.7)) channel = draw('aaabbb\xe1\0*]\\', 10);
    const expected = [...patterns].filter((one) => globMatches(one, channel));
    matches += expected.length;
    if (index.matching(channel).join('|') !== expected.join('|')) wrong.push(channel);
  }
  t.same(wrong, []);
  t.ok(matches > 3000, `${matches} matches`);
});

t.test('a long pattern matches wherever its escapes and classes lie', async (t) => {
  for (const tail of ['\\x', '[x-z]', '[^]', '[\\]x]']) {
    const index = new PatternIndex();
    for (let i = 0; i < 300; i++) index.add(`other:${i}`);
    for (let length = 250; length < 260; length++) {
      const pattern = '?'.repeat(length) + tail;
      index.add(pattern);
      t.same(index.matching('x'.repeat(length + 1)), [pattern]);
    }
  }
});
