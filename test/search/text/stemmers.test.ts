import t from 'tap';
import { LANGUAGES, stemOf } from '../../../src/search/text/stemmers.ts';
import { utf8 } from '../../conformance/search/dataset.ts';

/** Words with their stems in RediSearch 8.0. Stems are stored data: other ones need a new feature level. */
const STEMS = {
  english: 'generously:generous skies:sky running:run communism:communism',
  arabic: 'المكتبات:مكتب يكتبون:يكتب',
  armenian: 'գրքերը:գրքերը աշխատանքային:աշխատանքայ',
  basque: 'liburuak:liburu etxeetan:etxe',
  catalan: 'biblioteques:bibliot cantàvem:cant',
  danish: 'bøgerne:bøg undersøgelse:undersøg',
  dutch: 'boeken:boek lichamelijke:licham',
  finnish: 'kirjoissa:kirj taloihin:talo',
  french: 'continuellement:continuel chevaux:cheval',
  german: 'häuser:haus aufeinanderfolgenden:aufeinanderfolg',
  hungarian: 'könyvekben:könyv házakat:ház',
  irish: 'leabhair:leabhair bhfuil:fuil',
  italian: 'abbandonata:abbandon libri:libr',
  norwegian: 'bøkene:bøk havnevirksomhet:havnevirksom',
  portuguese: 'livros:livr químicas:químic',
  romanian: 'absolutamente:absolutament frumoasele:frumoas',
  russian: 'книгами:книг бегущий:бегущ',
  spanish: 'corriendo:corr bibliotecas:bibliotec',
  swedish: 'böckerna:böck klokheten:klok',
  tamil: 'புத்தகங்கள்:புத்தகம் மரங்களில்:மரங்',
  turkish: 'kitaplarımız:kitap evlerinden:ev',
};

t.test('every language has the stems of Redis', async (t) => {
  for (const language of LANGUAGES)
    for (const pair of STEMS[language].split(' ')) {
      const [word, stem] = utf8(pair).split(':');
      t.equal(stemOf(word, language), stem, pair);
    }
});

t.test('what is no word is its own stem', async (t) => {
  for (const word of ['runn\xffings', 'ings'.repeat(100)]) t.equal(stemOf(word, 'english'), word);
});

/** A word, its stem in release 0.4, and that in Snowball 2.1.0. */
const REVISED = [
  ['danish', '0x0e00', '0x0e0', '0x0e00'],
  ['finnish', '1899', '189', '1899'],
  ['finnish', 'garcía', 'garcí', 'garcía'],
  ['french', 'archaïque', 'archaïqu', 'archa'],
  ['french', 'canoë', 'canoë', 'cano'],
  ['russian', 'таёжный', 'таёжн', 'таежн'],
  ['turkish', 'tırma😀dı', 'tırma😀dı', 'tırma😀'],
] as const;

t.test('feature level 4 keeps its older stems', async (t) => {
  for (const [language, word, ...stems] of REVISED)
    t.same(
      [4, 5].map((level) => stemOf(utf8(word), language, level)),
      stems.map(utf8),
    );
});
