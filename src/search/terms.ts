/** How texts become the terms of TAG and TEXT fields. All are latin1 strings of UTF-8 bytes. */

import { type FeatureLevel, NEWEST_LEVEL } from '../base/feature-level.ts';
import { folded } from './text/letter-case.ts';

export { folded };

export const DEFAULT_STOP_WORDS =
  'a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with';

export function isSpace(code: number): boolean {
  return code === 32 || (code >= 9 && code <= 13);
}

/** JavaScript's `trim` would also take the byte 0xa0, which is part of many letters. */
export function trimmed(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && isSpace(text.charCodeAt(start))) start++;
  while (start < end && isSpace(text.charCodeAt(end - 1))) end--;
  return text.slice(start, end);
}

export function unescaped(text: string): string {
  return text.includes('\\') ? text.replace(/\\(.)/gs, '$1') : text;
}

const WORD_PART = /[\w\x80-\xff]+|\\./sy;

/** The end of the word at `start`: letters, digits, `_`, and whatever follows a backslash. */
export function wordEnd(text: string, start: number): number {
  let end = start;
  for (WORD_PART.lastIndex = start; WORD_PART.test(text); ) end = WORD_PART.lastIndex;
  return end;
}

/** Passes each word as it is written. */
export function forEachWord(text: string, visit: (word: string) => void): void {
  for (let start = 0; start < text.length; start++) {
    const end = wordEnd(text, start);
    if (end > start) visit(text.slice(start, end));
    start = end;
  }
}

export function wordsIn(text: string, level: FeatureLevel = NEWEST_LEVEL): string[] {
  const words: string[] = [];
  forEachWord(text, (word) => words.push(folded(unescaped(word), level)));
  return words;
}
