/** What feature level 5 changes in the terms and paths of an index. */
import t from 'tap';
import { Harness } from '../commands/harness.ts';
import { utf8 } from '../conformance/search/dataset.ts';

const ERROR = 'an error';

/** Asks at level 4, and again after the level has risen under the same index. */
function atBothLevels(setup: readonly string[], ask: readonly string[]): unknown[] {
  const h = new Harness();
  h.keyspace.level = 4;
  for (const line of setup) h.call(...utf8(line).split(' '));
  return [4, 5].map((level) => {
    h.keyspace.raiseLevel(level);
    const reply = h.call(...ask.map(utf8));
    return reply.error === undefined ? reply : ERROR;
  });
}

function counts(definition: string, write: string, query: string): unknown[] {
  const ask = ['FT.SEARCH', 'i', query, 'LIMIT', '0', '0', 'DIALECT', '2'];
  const replies = atBothLevels([`FT.CREATE i ${definition}`, write], ask);
  return replies.map((reply) => (Array.isArray(reply) ? reply[0] : reply));
}

const PLACE = 'JSON.SET k $ {"city":"Oslo","a":{"b":"Oslo"},"list":["x","Oslo"],"$own":"Oslo"}';

t.test('a path needs no dot after its $', async (t) => {
  for (const path of ['$city', '$a.b', '$a["b"]', '$list[*]', '$list[?(@!="x")]', '$*.b', '$$own'])
    t.same(counts(`ON JSON SCHEMA ${path} AS f TAG`, PLACE, '@f:{oslo}'), [0, 1], path);
  for (const path of ['$.city', 'city', '.a.b', '$["$own"]', '$..b'])
    t.same(counts(`ON JSON SCHEMA ${path} AS f TAG`, PLACE, '@f:{oslo}'), [1, 1], path);
  t.same(counts('ON JSON SCHEMA $own AS f TAG', PLACE, '@f:{oslo}'), [1, 0]);
  t.same(counts('ON JSON SCHEMA $*x AS f TAG', PLACE, '*'), [1, 1], 'a stored index opens');
});

t.test('nor does it in RETURN, LOAD and the field of a language', async (t) => {
  const setup = ['FT.CREATE i ON JSON SCHEMA $.city AS f TAG', PLACE];
  t.same(atBothLevels(setup, 'FT.SEARCH i * RETURN 1 $a.b'.split(' ')), [
    [1, 'k', []],
    [1, 'k', ['$a.b', 'Oslo']],
  ]);
  t.same(atBothLevels(setup, 'FT.AGGREGATE i * LOAD 3 $list[1] AS x'.split(' ')), [
    [1, []],
    [1, ['x', 'Oslo']],
  ]);
  const german = 'JSON.SET k $ {"in":"german","t":"Häuser"}';
  t.same(counts('ON JSON LANGUAGE_FIELD $in SCHEMA $.t AS t TEXT', german, 'haus'), [0, 1]);
});

t.test('case is ignored in every script', async (t) => {
  for (const upper of ['ＵＳＢＣ', 'ᲗᲑᲘᲚ', 'ⰀⰁⰂⰃ', '𐐀𐐁𐐂𐐃', 'ᏣᎳᎩᎠ', 'ⅧⒶꙀ𞤀']) {
    const lower = upper.toLowerCase();
    for (const [stored, asked] of [
      [upper, lower],
      [lower, upper],
    ]) {
      const [a, b, c, d] = asked;
      const parts = [asked, `${a}${b}*`, `*${c}${d}`, `*${b}${c}*`, `w'${a}?${c}*'`];
      const queries = [...parts, `"${asked}"`, `%${a}${b}${c}%`, ...parts.map((q) => `@g:{${q}}`)];
      for (const query of queries)
        t.same(counts('SCHEMA t TEXT t AS g TAG', `HSET k t ${stored}`, query), [0, 1], query);
    }
  }
  t.same(counts('STOPWORDS 1 ＴＨＥ SCHEMA t TEXT', 'HSET k t cat', 'ｔｈｅ cat'), [0, 1]);
  t.same(counts('SCHEMA t TAG CASESENSITIVE', 'HSET k t Ｕ', '@t:{ｕ}'), [0, 0]);
});

t.test('a word is highlighted in another case', async (t) => {
  const setup = ['FT.CREATE i SCHEMA t TEXT', 'HSET k t x,ＵＳＢ'];
  t.same(atBothLevels(setup, ['FT.SEARCH', 'i', 'ｕｓｂ', 'HIGHLIGHT']), [
    [0],
    [1, 'k', ['t', utf8('x,<b>ＵＳＢ</b>')]],
  ]);
});

t.test('a sortable text is fully folded', async (t) => {
  const setup = ['FT.CREATE i SCHEMA t TEXT SORTABLE', 'HSET a t Maße', 'HSET b t mast'];
  t.same(atBothLevels(setup, 'FT.SEARCH i * NOCONTENT SORTBY t'.split(' ')), [
    [2, 'b', 'a'],
    [2, 'a', 'b'],
  ]);
});

t.test('stems are those of Snowball 2.1.0', async (t) => {
  t.same(counts('LANGUAGE russian SCHEMA t TEXT', 'HSET k t самолёт', 'самолет'), [0, 1]);
  t.same(counts('LANGUAGE french SCHEMA t TEXT', 'HSET k t égoïsme', 'égoïste'), [0, 1]);
  t.same(counts('LANGUAGE finnish SCHEMA t TEXT', 'HSET k t 2000', '20000'), [1, 0]);
});

t.test('a quoted tag may have any character, also between stars', async (t) => {
  const find = (tag: string, query: string) => counts('SCHEMA g TAG', `HSET k g ${tag}`, query);
  t.same(find('5*hotel', '@g:{*"*hotel"}'), [ERROR, 1]);
  t.same(find('5*hotel', "@g:{x | *'*hot'* }"), [ERROR, 1]);
  t.same(find('a|b}c', '@g:{*"|b}"*}'), [ERROR, 1]);
  t.same(find('5*hotel', '@g:{"5*h"*}'), [1, 1]);
  t.same(find("it's", "@g:{*'s}"), [1, 1]);
});
