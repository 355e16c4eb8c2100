/**
 * Reduces words to their stems with the Snowball algorithms. Scripts can search, so stems are part of
 * a feature level: the libraries are pinned, and a version with other stems needs a new level. Level 5 has
 * those of Snowball 2.1.0, like Redis.
 */
import { createRequire } from 'node:module';
import { type FeatureLevel, FIFTH_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';

/** Documents refer to a language by its place in this list. */
export const LANGUAGES = [
  'english',
  'arabic',
  'armenian',
  'basque',
  'catalan',
  'danish',
  'dutch',
  'finnish',
  'french',
  'german',
  'hungarian',
  'irish',
  'italian',
  'norwegian',
  'portuguese',
  'romanian',
  'russian',
  'spanish',
  'swedish',
  'tamil',
  'turkish',
] as const;
/** Redis has these too. */
export const MISSING_LANGUAGES: readonly string[] =
  'chinese greek hindi indonesian lithuanian nepali serbian yiddish'.split(' ');

export type Language = (typeof LANGUAGES)[number];

interface Stemmer {
  stem(word: string): string;
}

/** No language has longer words, and a stemmer may go through a word many times. */
const MAX_WORD_BYTES = 256;

/** Their algorithms have changed between the Snowball of `snowball-stemmers` and version 2.1.0. */
const REVISED: readonly Language[] = ['danish', 'finnish', 'french', 'russian'];
/** The first of the code points for private use, which no algorithm knows. */
const PRIVATE_USE = 0xe000;

const stemmers: Map<string, Stemmer> = new Map();

/** A server that stems nothing loads no library. */
function stemmerFor(language: Language, level: FeatureLevel): Stemmer {
  const isRevised = level >= FIFTH_LEVEL && REVISED.includes(language);
  const name = isRevised ? `@orama/stemmers/${language}` : language;
  let stemmer = stemmers.get(name);
  if (stemmer !== undefined) return stemmer;
  const load = createRequire(import.meta.url);
  if (isRevised) stemmer = { stem: load(name).stemmer };
  else if (language === 'english') stemmer = load('porter2') as Stemmer;
  else stemmer = load('snowball-stemmers').newStemmer(language) as Stemmer;
  stemmers.set(name, stemmer);
  return stemmer;
}

export function languageNamed(name: string): Language | undefined {
  const lower = name.toLowerCase();
  return LANGUAGES.find((language) => language === lower);
}

/** Words and stems are UTF-8 bytes in lower case. A word that is no valid UTF-8 is its own stem. */
export function stemOf(
  word: string,
  language: Language,
  level: FeatureLevel = NEWEST_LEVEL,
): string {
  if (word.length > MAX_WORD_BYTES) return word;
  const stemmer = stemmerFor(language, level);
  if (!/[\x80-\xff]/.test(word) && language === 'english') return stemmer.stem(word);
  const decoded = Buffer.from(word, 'latin1').toString();
  if (decoded.includes('\ufffd')) return word;
  const hasPairs = level >= FIFTH_LEVEL && /[\xf0-\xf4]/.test(word);
  return Buffer.from(
    hasPairs ? stemWithPairs(decoded, stemmer) : stemmer.stem(decoded),
  ).latin1Slice();
}

/** The libraries take a surrogate pair, such as an emoji, for two letters. So each gets a stand-in. */
function stemWithPairs(word: string, stemmer: Stemmer): string {
  const replaced: string[] = [];
  const narrow = word.replace(/[\ue000-\uf8ff\u{10000}-\u{10ffff}]/gu, (char) => {
    if (!replaced.includes(char)) replaced.push(char);
    return String.fromCharCode(PRIVATE_USE + replaced.indexOf(char));
  });
  return stemmer
    .stem(narrow)
    .replace(/[\ue000-\uf8ff]/g, (char) => replaced[char.charCodeAt(0) - PRIVATE_USE] as string);
}
