/** Splits an expression into tokens. Like Redis, it skips punctuation that has no meaning. */

export interface Token {
  readonly kind: 'number' | 'property' | 'name' | 'string' | 'operator' | 'end';
  /** As it is written, but a property has no `@`. */
  readonly text: string;
  readonly offset: number;
}

/** A sign belongs to the number that follows it, so `@a -1` is not a subtraction. */
const NUMBER = /[+-]?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|[+-]inf/y;
const NAME = /[A-Za-z]\w*/y;
const OPERATOR = /[=!<>]=|&&|\|\||[-+*/%^(),!<>]/y;
const PROPERTY_PART = /[\w\x80-\xff]+|\\[\t-\r -/:-@[-`{-~]/y;
const ESCAPE = /\\(?=[\t-\r -/:-@[-`{-~])/g;

export class Scanner {
  readonly #text: string;
  #at = 0;
  #lastOffset = 0;

  constructor(text: string) {
    this.#text = text;
  }

  next(): Token {
    for (; this.#at < this.#text.length; this.#at++) {
      const token = this.#token();
      if (token === undefined) continue;
      this.#lastOffset = token.offset;
      return token;
    }
    return { kind: 'end', text: '', offset: this.#lastOffset };
  }

  #token(): Token | undefined {
    const first = this.#text[this.#at];
    if (first === '"' || first === "'") return this.#take('string', this.#stringEnd(first));
    if (first !== '@')
      return (
        this.#match('number', NUMBER) ??
        this.#match('name', NAME) ??
        this.#match('operator', OPERATOR)
      );
    let end = this.#at;
    for (PROPERTY_PART.lastIndex = end + 1; PROPERTY_PART.test(this.#text); )
      end = PROPERTY_PART.lastIndex;
    return this.#take('property', end, 1);
  }

  #match(kind: Token['kind'], pattern: RegExp): Token | undefined {
    pattern.lastIndex = this.#at;
    return pattern.test(this.#text) ? this.#take(kind, pattern.lastIndex) : undefined;
  }

  #take(kind: Token['kind'], end: number, skipped = 0): Token | undefined {
    const offset = this.#at;
    if (end === offset) return undefined;
    this.#at = end;
    return { kind, text: this.#text.slice(offset + skipped, end), offset };
  }

  /** An escaped quote ends the string only if no later quote on its line does. */
  #stringEnd(quote: string): number {
    const text = this.#text;
    let end = this.#at;
    for (let at = end + 1; at < text.length; at++) {
      if (text[at] === quote) end = at + 1;
      if ((text[at] === quote || text[at] === '\n') && text[at - 1] !== '\\') break;
    }
    return end;
  }
}

/** The value of a token that is a number or a string. */
export function literalOf({ kind, text }: Token): string | number {
  if (kind === 'string') return text.slice(1, -1).replace(ESCAPE, '');
  return Number(text.replace('inf', 'Infinity'));
}
