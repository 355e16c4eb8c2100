/**
 * How far an operator reaches. Its operand goes on over the next token if that token has a higher number
 * than the operator. Both dialects have surprises, which programs depend on: in the first, `|` binds tighter
 * than a space and `-a b` negates both words; in the others, `-a b*` does.
 */
import type { TokenKind } from './lexer.ts';

export interface Precedence {
  readonly tokens: Readonly<Partial<Record<TokenKind, number>>>;
  /** Of the operators: a space, `|`, `-`, `~`, and `@field:`. */
  readonly and: number;
  readonly or: number;
  readonly not: number;
  readonly optional: number;
  readonly field: number;
}

const DIALECT_1: Precedence = {
  tokens: {
    ...{ '~': 1, '"': 2, '-': 2 },
    ...{ word: 3, number: 3, parameter: 3, pattern: 3, '%': 3, '*': 3, '(': 3, field: 3 },
    ...{ '|': 4, '=>': 5 },
  },
  optional: 1,
  not: 2,
  field: 3,
  and: 3,
  or: 4,
};

const LATER_DIALECTS: Precedence = {
  tokens: {
    '|': 1,
    ...{ word: 2, quoted: 2, '*': 2, '(': 2, field: 2, '-': 2, '~': 2 },
    '=>': 3,
    ...{ number: 4, parameter: 4, pattern: 4, wildcards: 4, '%': 4 },
  },
  or: 1,
  not: 2,
  optional: 2,
  and: 2,
  field: 3,
};

export function precedenceOf(dialect: number): Precedence {
  return dialect === 1 ? DIALECT_1 : LATER_DIALECTS;
}
