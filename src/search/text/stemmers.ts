/**
 * Reduces words to their stems with the Snowball algorithms. Scripts can search, so stems are part of
 * feature level 4: the libraries are pinned, and a version with other stems needs a new level.
 */
import { createRequire } from 'node:module';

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

const stemmers: Map<Language, Stemmer> = new Map();

/** A server that stems nothing loads no library. */
function stemmerFor(language: Language): Stemmer {
  const known = stemmers.get(language);
  if (known !== undefined) return known;
  const load = createRequire(import.meta.url);
  const stemmer: Stemmer =
    language === 'english' ? load('porter2') : load('snowball-stemmers').newStemmer(language);
  stemmers.set(language, stemmer);
  return stemmer;
}

export function languageNamed(name: string): Language | undefined {
  const lower = name.toLowerCase();
  return LANGUAGES.find((language) => language === lower);
}

/** Words and stems are UTF-8 bytes in lower case. A word that is no valid UTF-8 is its own stem. */
export function stemOf(word: string, language: Language): string {
  if (word.length > MAX_WORD_BYTES) return word;
  if (!/[\x80-\xff]/.test(word) && language === 'english') return stemmerFor(language).stem(word);
  const decoded = Buffer.from(word, 'latin1').toString();
  if (decoded.includes('\ufffd')) return word;
  return Buffer.from(stemmerFor(language).stem(decoded)).latin1Slice();
}
