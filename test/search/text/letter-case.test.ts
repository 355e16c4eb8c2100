import t from 'tap';
import { folded, foldedForSorting } from '../../../src/search/text/letter-case.ts';
import { utf8 } from '../../conformance/search/dataset.ts';

t.test(
  'every letter that this Node.js knows is lowered as it does, up to Unicode 17',
  async (t) => {
    const isNewer = Number.parseInt(process.versions['unicode'] ?? '', 10) > 17;
    const wrong: string[] = [];
    let capitals = 0;
    for (let point = 0; point < 0x20000; point++) {
      const letter = String.fromCodePoint(point);
      if (/\p{Cn}|\p{Cs}/u.test(letter)) continue;
      const ours = folded(utf8(letter));
      if (ours !== utf8(letter)) capitals++;
      else if (isNewer) continue;
      if (ours !== utf8(letter.toLowerCase())) wrong.push(point.toString(16));
    }
    t.same(wrong, []);
    t.ok(capitals >= 1433, `${capitals} capitals, of which Unicode 15 has 1,433`);
  },
);

t.test('letters of Unicode 16 and 17 are lowered on any Node.js', async (t) => {
  t.equal(folded(utf8('\u{10d50}\ua7cb\u{16ea0}')), utf8('\u{10d70}\u0264\u{16ebb}'));
});

t.test('feature level 4 lowers only four scripts', async (t) => {
  t.equal(folded(utf8('ÄΣЯԱẞＵᲐⰀ𐐀Ⅷ'), 4), utf8('äσяաßＵᲐⰀ𐐀Ⅷ'));
  t.equal(foldedForSorting(utf8('Maße'), 4), utf8('maße'));
});

t.test('values are sorted by their full folding', async (t) => {
  t.equal(foldedForSorting(utf8('Maẞe ﬁn οδός µ ᾼ ꭰ Ｕ'), 5), utf8('masse fin οδόσ μ αι Ꭰ ｕ'));
});

t.test('bytes that are no UTF-8 stay', async (t) => {
  for (const bytes of ['\xef\xbc', '\xf0\x80\x80\x80', '\xe1\x80a', '\xc2', '\xff\xea\xbf\xbf'])
    t.same([folded(bytes), foldedForSorting(bytes, 5)], [bytes, bytes]);
});
