import { Args } from '../resp/args.ts';
import { splitInline } from '../resp/inline.ts';

/** Splits a byte string into words as redis.conf does, including quotes; null if these are unbalanced. */
export function splitLine(line: string): string[] | null {
  const bytes = Buffer.from(line, 'latin1');
  const args = new Args();
  return splitInline(bytes, bytes.length, args) < 0 ? null : args.strings();
}

/** The UTF-8 bytes of `text`, one per char. */
export function toByteString(text: string): string {
  return Buffer.from(text, 'utf8').latin1Slice();
}

/** The text that a byte string spells in UTF-8. */
export function fromByteString(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8');
}

/** `trim` would also remove the byte A0, with which letters such as à end in UTF-8. */
export function trimSpace(bytes: string): string {
  return bytes.replace(/^[ \t-\r]+|(?<![ \t-\r])[ \t-\r]+$/g, '');
}

/** A byte string in the form that redis.conf needs to read it back; without quotes where possible. */
export function quoteWord(word: string): string {
  if (/^[\w.:/@*+,=-]+$/.test(word)) return word;
  return `"${word.replace(/[^ -~]|[\\"]/g, escapeChar)}"`;
}

function escapeChar(char: string): string {
  if (char === '"' || char === '\\') return `\\${char}`;
  return `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
}
