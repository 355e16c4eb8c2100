import { excerpt, refuse } from '../errors.ts';
import { isSpace } from '../terms.ts';

const SIGNS = ['(', ')', '{', '}', '[', ']', ':', ';', '|', '-', '~', '*', '%', '"'] as const;

/** A `pattern` has stars around it, and `wildcards` are those of `w'…'`. */
export type TokenKind =
  | (typeof SIGNS)[number]
  | 'word'
  | 'number'
  | 'field'
  | 'parameter'
  | 'quoted'
  | 'pattern'
  | 'wildcards'
  | '=>'
  | 'end';

export interface Token {
  readonly kind: TokenKind;
  /** With its escapes, but without the signs that tell its kind. */
  readonly text: string;
  readonly start: number;
  readonly end: number;
  /** Of a pattern: what stands between its stars. */
  readonly stem?: Token;
}

const WORD_PART = /[\w\x80-\xff]+|\\[\t-\r -/:-@[-`{-~]/y;
const NUMBER_IN_DIALECT_1 = /-?\d+(\.\d+)?([Ee]-?\d+)?|[+-]?inf/y;
const NUMBER = /[+-]?((\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?|inf)/iy;

/** Divides a query into tokens, each as long as it can be. Punctuation without a meaning is skipped. */
export class Lexer {
  readonly #text: string;
  readonly #isDialect1: boolean;
  /** Quotes of which no closing one is left. Without this, each opening one would read the rest again. */
  #unclosed = '';
  #previous = '';
  next: Token;

  constructor(text: string, dialect: number) {
    this.#text = text;
    this.#isDialect1 = dialect === 1;
    this.next = this.#tokenFrom(0);
  }

  take(): Token {
    const token = this.next;
    this.#previous = token.text;
    this.next = this.#tokenFrom(token.end);
    return token;
  }

  skip(kind: TokenKind): boolean {
    if (this.next.kind !== kind) return false;
    this.take();
    return true;
  }

  expect(kind: TokenKind): Token {
    return this.next.kind === kind ? this.take() : this.fail();
  }

  /** Goes on at this offset. */
  seek(offset: number): void {
    this.next = this.#tokenFrom(offset);
  }

  /** What a sticky pattern finds at this offset. */
  matchAt(offset: number, pattern: RegExp): string | undefined {
    pattern.lastIndex = offset;
    return pattern.exec(this.#text)?.[0];
  }

  /** The text from this offset up to the first of `stops` that is not escaped, without outer spaces. */
  textFrom(offset: number, stops: string): { text: string; end: number } {
    const text = this.#text;
    let start = offset;
    while (isSpace(text.charCodeAt(start))) start++;
    let end = start;
    for (let at = start; at < text.length && !stops.includes(text.charAt(at)); at++) {
      if (text[at] === '\\') end = ++at + 1;
      else if (!isSpace(text.charCodeAt(at))) end = at + 1;
    }
    return { text: text.slice(start, end), end };
  }

  /** The text between quotes at this offset, also in dialect 1, whose other tokens have none. */
  quotedAt(start: number): Token | null {
    const text = this.#text;
    const quote = text.charAt(start);
    if ((quote !== '"' && quote !== "'") || this.#unclosed.includes(quote)) return null;
    for (let at = start + 1; at < text.length; at += text[at] === '\\' ? 2 : 1)
      if (text[at] === quote)
        return { kind: 'quoted', text: text.slice(start + 1, at), start, end: at + 1 };
    this.#unclosed += quote;
    return null;
  }

  fail(what = 'Syntax error', token: Token = this.next): never {
    const offset = Math.max(0, Math.min(token.start, this.#text.length - 1));
    return refuse(`${what} at offset ${offset} near ${excerpt(token.text || this.#previous)}`);
  }

  #tokenFrom(offset: number): Token {
    const { length } = this.#text;
    for (let start = offset; start < length; start++) {
      const token = isSpace(this.#text.charCodeAt(start)) ? null : this.#tokenAt(start);
      if (token !== null) return token;
    }
    return { kind: 'end', text: '', start: length, end: length };
  }

  #tokenAt(start: number): Token | null {
    const text = this.#text;
    const char = text.charAt(start);
    if (char === '@') return this.#wordAt(start, 'field');
    if (text.startsWith('=>', start)) return { kind: '=>', text: '', start, end: start + 2 };
    const wildcards = char === 'w' && !this.#isDialect1 ? this.quotedAt(start + 1) : null;
    if (wildcards !== null) return { ...wildcards, kind: 'wildcards', start };
    const stem = this.#stemAt(char === '*' ? start + 1 : start);
    if (stem === null) {
      const kind = SIGNS.find((sign) => sign === char);
      return kind === undefined ? null : { kind, text: '', start, end: start + 1 };
    }
    const end = text[stem.end] === '*' ? stem.end + 1 : stem.end;
    if (start === stem.start && end === stem.end) return stem;
    return { kind: 'pattern', text: stem.text, start, end, stem };
  }

  /** A token that stars may stand around. */
  #stemAt(start: number): Token | null {
    if (this.#text[start] === '$') return this.#wordAt(start, 'parameter');
    const quoted = this.#isDialect1 ? null : this.quotedAt(start);
    if (quoted !== null) return quoted;
    const word = this.#wordAt(start, 'word');
    const number = this.matchAt(start, this.#isDialect1 ? NUMBER_IN_DIALECT_1 : NUMBER);
    if (number === undefined || number.length < (word?.text.length ?? 0)) return word;
    return { kind: 'number', text: number, start, end: start + number.length };
  }

  #wordAt(start: number, kind: 'word' | 'field' | 'parameter'): Token | null {
    const first = kind === 'word' ? start : start + 1;
    let end = first;
    for (WORD_PART.lastIndex = first; WORD_PART.test(this.#text); ) end = WORD_PART.lastIndex;
    return end === first ? null : { kind, text: this.#text.slice(first, end), start, end };
  }
}

/** In a query, a backslash escapes only punctuation and spaces. */
export function withoutEscapes(text: string): string {
  return text.includes('\\') ? text.replace(/\\([\t-\r -/:-@[-`{-~])/g, '$1') : text;
}
