/** Lays out JSON by changing only its white space, so numbers keep their digits and members their order. */
import { escapedText, plainText } from './escapes.ts';

/** A string, perhaps cut short; an empty object or array; punctuation; or white space. */
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
/** Deeper levels get no further indentation, whose size would grow with the square of the depth. */
const MAX_DEPTH = 32;
/** A longer text might not fit into the request that saves it. */
const MAX_INDENTED = 128 * 1024;
const CHARACTERS: Readonly<Record<string, string>> = { '\\': '\\', n: '\n', r: '\r', t: '\t' };

function layOut(json: string): string {
  let depth = 0;
  const newLine = (change: number): string => {
    depth += change;
    return `\n${'  '.repeat(Math.min(depth, MAX_DEPTH))}`;
  };
  return json.replace(JSON_TOKEN, (token) => {
    if (token.startsWith('"')) return token;
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token.replace(/\s/g, '');
  });
}

/** Resolves the API's escapes, and lets `byte` decide about each `\xNN`. */
function decoded(escaped: string, byte: (sequence: string) => string): string {
  return escaped.replace(
    /\\(?:x..|(.))/gs,
    (sequence, letter = '') => CHARACTERS[letter] ?? byte(sequence),
  );
}

/** Returns a document for the editor: on several lines if it is plain text, and still with the API's escapes. */
export function indented(escaped: string): string {
  const plain = plainText(escaped);
  const text = plain === null ? null : layOut(plain);
  return text === null || text.length > MAX_INDENTED ? escaped : escapedText(text);
}

/**
 * Returns a document, or its beginning, for display. Invisible characters stay `\xNN`, which is
 * unambiguous because JSON has no such escape.
 */
export function formattedDocument(escaped: string): string {
  return layOut(decoded(escaped, (sequence) => sequence));
}

/** Returns a value for display if it is a whole JSON object or array, and otherwise null. */
export function formattedJson(escaped: string): string | null {
  if (!/^(?: |\\[nrt])*[{[]/.test(escaped)) return null;
  try {
    // The result is discarded, because it has rounded numbers and reordered members.
    JSON.parse(decoded(escaped, () => '?'));
  } catch {
    return null;
  }
  return formattedDocument(escaped);
}
