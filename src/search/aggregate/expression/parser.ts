/** Parses the expressions of APPLY and FILTER. */

import { excerpt, refuse } from '../../errors.ts';
import type { Scalar } from '../values.ts';
import { arityOf } from './functions.ts';
import { literalOf, Scanner, type Token } from './scanner.ts';

/** The parser recurses for each parenthesis, and the evaluator for each operator above a value. */
const MAX_NESTING = 128;
const MAX_HEIGHT = 1024;

type Comparison = '==' | '!=' | '<' | '<=' | '>' | '>=';
export type Operator = '||' | '&&' | Comparison | '+' | '-' | '*' | '/' | '%' | '^';

const COMPARISON = 3;
const POWER = 6;
const PRECEDENCE: Readonly<Record<Operator, number>> = {
  '||': 1,
  '&&': 2,
  '==': COMPARISON,
  '!=': COMPARISON,
  '<': COMPARISON,
  '<=': COMPARISON,
  '>': COMPARISON,
  '>=': COMPARISON,
  '+': 4,
  '-': 4,
  '*': 5,
  '/': 5,
  '%': 5,
  '^': POWER,
};

export type Expression = { readonly height: number } & (
  | { readonly kind: 'literal'; readonly value: Scalar }
  | { readonly kind: 'property'; readonly name: string }
  | { readonly kind: 'not'; readonly operand: Expression }
  | { readonly kind: 'call'; readonly name: string; readonly operands: readonly Expression[] }
  | {
      readonly kind: 'binary';
      readonly operator: Operator;
      readonly left: Expression;
      readonly right: Expression;
    }
);

export function parseExpression(text: string): Expression {
  return new Parser(text).whole();
}

function heightOver(operands: readonly Expression[]): number {
  const height = 1 + operands.reduce((most, one) => Math.max(most, one.height), 0);
  return height <= MAX_HEIGHT
    ? height
    : refuse(`ERR an expression is limited to ${MAX_HEIGHT} operators in a chain`);
}

class Parser {
  readonly #scanner: Scanner;
  #token: Token;
  /** An error names the last token that is not an operator. */
  #near = '';
  #nesting = 0;

  constructor(text: string) {
    this.#scanner = new Scanner(text);
    this.#token = this.#scanner.next();
  }

  whole(): Expression {
    const expression = this.#binary(0);
    return this.#token.kind === 'end' ? expression : this.#fail();
  }

  /** Reads operands that are joined by operators of at least this precedence. */
  #binary(least: number): Expression {
    if (++this.#nesting > MAX_NESTING)
      refuse(`ERR an expression is limited to ${MAX_NESTING} levels of nesting`);
    let left = this.#operand();
    let previous = 0;
    while (this.#token.kind === 'operator' && Object.hasOwn(PRECEDENCE, this.#token.text)) {
      const operator = this.#token.text as Operator;
      const precedence = PRECEDENCE[operator];
      if (precedence < least) break;
      if (precedence === COMPARISON && previous === COMPARISON) this.#fail();
      this.#advance();
      const right = this.#binary(precedence === POWER ? POWER : precedence + 1);
      left = { kind: 'binary', operator, left, right, height: heightOver([left, right]) };
      previous = precedence;
    }
    this.#nesting--;
    return left;
  }

  #operand(): Expression {
    if (this.#accept('(')) return this.#closed(this.#binary(0));
    if (this.#accept('!')) {
      const operand = this.#binary(COMPARISON);
      // Two negations cancel, so `!!5` is 5.
      if (operand.kind === 'not') return operand.operand;
      return { kind: 'not', operand, height: heightOver([operand]) };
    }
    const token = this.#token;
    const { kind, text } = token;
    if (kind === 'operator' || kind === 'end') this.#fail();
    this.#advance();
    if (kind === 'property') return { kind, name: text, height: 1 };
    if (kind !== 'name') return { kind: 'literal', value: literalOf(token), height: 1 };
    if (this.#accept('(')) return this.#call(text);
    if (text !== 'NULL') refuse(`Unknown symbol '${excerpt(text)}'`);
    return { kind: 'literal', value: null, height: 1 };
  }

  #call(written: string): Expression {
    const operands: Expression[] = [];
    if (!this.#sees(')') && !this.#sees(',')) operands.push(this.#binary(0));
    while (this.#accept(',')) operands.push(this.#binary(0));
    const { length } = this.#closed(operands);
    const name = written.toLowerCase();
    const [least, most] = arityOf(name) ?? refuse(`Unknown function name '${excerpt(written)}'`);
    if (length < least || length > most) {
      const expected = least === most ? least : `between ${least} and ${most}`;
      refuse(`Function '${written}' expects ${expected} arguments, but got ${length}`);
    }
    return { kind: 'call', name, operands, height: heightOver(operands) };
  }

  #closed<T>(inner: T): T {
    return this.#accept(')') ? inner : this.#fail();
  }

  #sees(operator: string): boolean {
    return this.#token.kind === 'operator' && this.#token.text === operator;
  }

  #accept(operator: string): boolean {
    const isThere = this.#sees(operator);
    if (isThere) this.#advance();
    return isThere;
  }

  #advance(): void {
    if (this.#token.kind !== 'operator') this.#near = this.#token.text;
    this.#token = this.#scanner.next();
  }

  #fail(): never {
    const { kind, text, offset } = this.#token;
    const near = kind === 'operator' || kind === 'end' ? this.#near : text;
    return refuse(`Syntax error at offset ${offset} near '${excerpt(near)}'`);
  }
}
