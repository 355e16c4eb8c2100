/** Converts between byte strings and text that people can read and type, without loss. */
import { Args } from '../../../resp/args.ts';
import { splitInline } from '../../../resp/inline.ts';

const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
};
const CLI_ESCAPES: Readonly<Record<string, string>> = {
  ...ESCAPES,
  '"': '\\"',
  '\x07': '\\a',
  '\b': '\\b',
};
const BYTES: ReadonlyMap<string, string> = new Map(
  Object.entries(ESCAPES).map(([byte, text]) => [text, byte]),
);

/** What has the form of a UTF-8 sequence, or else one byte that cannot stand for itself. */
const SPECIAL =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -[\]-~]/g;
/** Malformed, invisible, or able to reorder the text around it. */
const UNREADABLE = /[\ufffd\p{C}\p{Z}]/u;
const ESCAPE = /\\(?:x[0-9a-fA-F]{2}|.|$)/gs;
const LONE_SURROGATE = /\p{Cs}/u;

const hex = (byte: string): string => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`;
export const utf8 = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');

export function escaped(bytes: string): string {
  return bytes.replace(SPECIAL, (found) => {
    if (found.length === 1) return ESCAPES[found] ?? hex(found);
    const text = Buffer.from(found, 'latin1').toString('utf8');
    return UNREADABLE.test(text) ? [...found].map(hex).join('') : text;
  });
}

function byteOf(sequence: string): string | undefined {
  if (sequence.length < 4) return BYTES.get(sequence);
  return String.fromCharCode(Number.parseInt(sequence.slice(2), 16));
}

/** The reverse of {@link escaped}; null: the text has an unknown escape, or half a character. */
export function unescaped(text: string): string | null {
  let isValid = !LONE_SURROGATE.test(text);
  const bytes = utf8(text).replace(ESCAPE, (sequence) => {
    const byte = byteOf(sequence);
    isValid &&= byte !== undefined;
    return byte ?? '';
  });
  return isValid ? bytes : null;
}

/** A glob pattern, in which an escape matches its byte. Others, such as `\*`, are the glob's own. */
export function patternOf(text: string): string {
  return utf8(text).replace(ESCAPE, (sequence) => `\\${byteOf(sequence) ?? sequence.slice(1)}`);
}

/** As redis-cli prints a string. */
export function quoted(bytes: string): string {
  return `"${bytes.replace(/[^ !#-[\]-~]/g, (byte) => CLI_ESCAPES[byte] ?? hex(byte))}"`;
}

/** As redis-cli splits a line; null: its quotes are unbalanced. */
export function wordsOf(line: string): string[] | null {
  const bytes = Buffer.from(line, 'utf8');
  const args = new Args();
  return splitInline(bytes, bytes.length, args) < 0 ? null : [...args.strings()];
}
