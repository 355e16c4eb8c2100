/** What stands after a backslash, and what it means. */
const LETTERS = '"\\/bfnrt';
const MEANINGS = '"\\/\b\f\n\r\t';
/** By byte: what a text has in its place, or nothing if it stays as it is. */
export const ESCAPES: readonly string[] = Array.from({ length: 256 }, (_, byte) => {
  const letter = LETTERS.charAt(MEANINGS.indexOf(String.fromCharCode(byte)));
  if (letter !== '') return `\\${letter}`;
  return byte < 32 || byte === 127 ? `\\u${byte.toString(16).padStart(4, '0')}` : '';
});
export const STAYS: Uint8Array = Uint8Array.from(ESCAPES, (text) => (text === '' ? 1 : 0));

/** By the code of a letter: the byte that it means after a backslash, or 0. */
const MEANT: Uint8Array = Uint8Array.from({ length: 256 }, (_, code) =>
  MEANINGS.charCodeAt(LETTERS.indexOf(String.fromCharCode(code))),
);
const [BACKSLASH, LETTER_U] = Buffer.from('\\u');
const INVALID = -1;
const UNIT_LENGTH = 6;

/** The UTF-16 code unit of `\u20ac`. */
function unitAt(text: string, at: number): number {
  if (text.charCodeAt(at) !== BACKSLASH || text.charCodeAt(at + 1) !== LETTER_U) return INVALID;
  let unit = 0;
  for (let i = at + 2; i < at + UNIT_LENGTH; i++) {
    const code = text.charCodeAt(i);
    const lower = code | 0x20;
    if (code >= 0x30 && code <= 0x39) unit = 16 * unit + code - 0x30;
    else if (lower >= 0x61 && lower <= 0x66) unit = 16 * unit + lower - 0x57;
    else return INVALID;
  }
  return unit;
}

/** The code point of one unit, or of a pair of surrogates. */
function pointAt(text: string, at: number): number {
  const high = unitAt(text, at);
  if (high < 0xd800 || high > 0xdfff) return high;
  const low = unitAt(text, at + UNIT_LENGTH);
  if (high >= 0xdc00 || low < 0xdc00 || low > 0xdfff) return INVALID;
  return 0x10000 + ((high - 0xd800) << 10) + low - 0xdc00;
}

/** The length of the escape whose backslash is at `at`; 0 if it is invalid. */
export function escapeLength(text: string, at: number): number {
  const letter = text.charCodeAt(at + 1);
  if (letter !== LETTER_U) return (MEANT[letter] ?? 0) === 0 ? 0 : 2;
  const point = pointAt(text, at);
  if (point === INVALID) return 0;
  return point > 0xffff ? 2 * UNIT_LENGTH : UNIT_LENGTH;
}

/** The bytes that a part of a JSON string means. All its escapes are valid. */
export function unescaped(text: string, from: number, to: number): string {
  const bytes = Buffer.allocUnsafe(to - from);
  let size = 0;
  for (let at = from; at < to; at++) {
    const code = text.charCodeAt(at);
    if (code !== BACKSLASH) bytes[size++] = code;
    else if (text.charCodeAt(at + 1) !== LETTER_U)
      bytes[size++] = MEANT[text.charCodeAt(++at)] as number;
    else {
      const point = pointAt(text, at);
      size = putUtf8(bytes, size, point);
      at += (point > 0xffff ? 2 * UNIT_LENGTH : UNIT_LENGTH) - 1;
    }
  }
  return bytes.latin1Slice(0, size);
}

function putUtf8(bytes: Buffer, start: number, point: number): number {
  const following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  bytes[start] = following === 0 ? point : (0xff80 >> following) | (point >> (6 * following));
  for (let i = 1; i <= following; i++)
    bytes[start + i] = 0x80 | ((point >> (6 * (following - i))) & 0x3f);
  return start + following + 1;
}
