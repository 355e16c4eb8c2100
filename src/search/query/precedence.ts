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

/** Numbers the rows from 1 on. */
function ranked(...rows: readonly (readonly TokenKind[])[]): Precedence['tokens'] {
  return Object.fromEntries(rows.flatMap((kinds, i) => kinds.map((kind) => [kind, i + 1])));
}

const DIALECT_1: Precedence = {
  tokens: ranked(
    ['~'],
    ['"', '-'],
    ['word', 'number', 'parameter', 'pattern', '%', '*', '(', 'field'],
    ['|'],
    ['=>'],
  ),
  optional: 1,
  not: 2,
  field: 3,
  and: 3,
  or: 4,
};

const LATER_DIALECTS: Precedence = {
  tokens: ranked(
    ['|'],
    ['word', 'quoted', '*', '(', 'field', '-', '~'],
    ['=>'],
    ['number', 'parameter', 'pattern', 'wildcards', '%'],
  ),
  or: 1,
  not: 2,
  optional: 2,
  and: 2,
  field: 3,
};

export function precedenceOf(dialect: number): Precedence {
  return dialect === 1 ? DIALECT_1 : LATER_DIALECTS;
}
