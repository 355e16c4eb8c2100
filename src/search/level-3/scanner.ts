import { excerpt, refuse } from '../errors.ts';
import { isSpace, unescaped, wordEnd } from '../terms.ts';

/** Reads the tokens of a query. Methods skip the spaces before a token, unless they say otherwise. */
export class Scanner {
  readonly #text: string;
  readonly #parameters: ReadonlyMap<string, string>;
  readonly #onParameter: (bytes: number) => void;
  #at = 0;

  /** A short query may use a long parameter many times, so `onParameter` hears of each use. */
  constructor(
    text: string,
    parameters: ReadonlyMap<string, string>,
    onParameter: (bytes: number) => void,
  ) {
    this.#text = text;
    this.#parameters = parameters;
    this.#onParameter = onParameter;
  }

  /** The next character; empty at the end. */
  peek(): string {
    while (isSpace(this.#text.charCodeAt(this.#at))) this.#at++;
    return this.#text.charAt(this.#at);
  }

  /** `pattern` is sticky, here and in {@link match}. */
  sees(pattern: RegExp): boolean {
    this.peek();
    pattern.lastIndex = this.#at;
    return pattern.test(this.#text);
  }

  match(pattern: RegExp): string | undefined {
    return this.sees(pattern) ? this.#takeUpTo(pattern.lastIndex) : undefined;
  }

  take(token: string): boolean {
    this.peek();
    return this.takeAttached(token);
  }

  /** Skips no space. */
  takeAttached(token: string): boolean {
    const isNext = this.#text.startsWith(token, this.#at);
    if (isNext) this.#at += token.length;
    return isNext;
  }

  expect(token: string): void {
    if (!this.take(token)) this.fail();
  }

  /** Skips no space. */
  word(): string {
    return unescaped(this.#takeUpTo(wordEnd(this.#text, this.#at))) || this.fail();
  }

  /** The value of `$name`, if that is next. */
  parameter(): string | undefined {
    if (!this.take('$')) return undefined;
    const name = this.word();
    const value = this.#parameters.get(name) ?? refuse(`No such parameter \`${excerpt(name)}\``);
    this.#onParameter(value.length);
    return value;
  }

  /** A number or a name, or a parameter for one. */
  value(): string {
    return this.parameter() ?? this.match(/[\w.+\-\x80-\xff]+/y) ?? this.fail();
  }

  /** The text between quotes, with its escapes, if such a text is next. */
  quoted(): string | undefined {
    const quote = this.peek();
    if (quote !== '"' && quote !== "'") return undefined;
    const start = ++this.#at;
    this.until(quote);
    this.expect(quote);
    return this.#text.slice(start, this.#at - 1);
  }

  /** All before the first of these characters that is not escaped, without spaces at the end. */
  until(stops: string): string {
    const text = this.#text;
    let end = this.#at;
    for (let at = end; at < text.length && !stops.includes(text.charAt(at)); at++) {
      if (text[at] === '\\') end = ++at + 1;
      else if (!isSpace(text.charCodeAt(at))) end = at + 1;
    }
    return this.#takeUpTo(end);
  }

  fail(
    what = 'Syntax error',
    near: string = this.#text.slice(Math.max(0, this.#at - 8), this.#at + 16),
  ): never {
    return refuse(`${what} at offset ${this.#at} near ${excerpt(near)}`);
  }

  #takeUpTo(end: number): string {
    const start = this.#at;
    this.#at = end;
    return this.#text.slice(start, end);
  }
}
