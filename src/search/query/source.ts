import type { Budget } from '../../budget/budget.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { excerpt, refuse } from '../errors.ts';
import type { Field, FieldType, Schema } from '../schema.ts';
import { folded } from '../terms.ts';
import { Lexer, type Token, withoutEscapes } from './lexer.ts';
import type { QueryOptions } from './options.ts';

/** A list of tags is one condition, however long. */
const MAX_CONDITIONS = 8192;
const STEPS_PER_CHAR = 100;

/** A query while it is read: its tokens, and what their names stand for. */
export class QuerySource {
  readonly lexer: Lexer;
  readonly schema: Schema;
  readonly options: QueryOptions;
  readonly budget: Budget;
  #conditions = 0;

  constructor(schema: Schema, options: QueryOptions, budget: Budget) {
    budget.spendSteps(options.text.length * STEPS_PER_CHAR);
    this.lexer = new Lexer(options.text, options.dialect);
    this.schema = schema;
    this.options = options;
    this.budget = budget;
  }

  countCondition(): void {
    this.budget.put(1);
    if (++this.#conditions > MAX_CONDITIONS)
      refuse(
        `ERR a query is limited to ${MAX_CONDITIONS} conditions. List tags in one pair of braces`,
      );
  }

  /** The text of a token, or the value of the parameter that it names. */
  valueOf({ kind, text }: Token): string {
    if (kind !== 'parameter') return text;
    const name = withoutEscapes(text);
    const value =
      this.options.parameters.get(name) ?? refuse(`No such parameter \`${excerpt(name)}\``);
    // A short query may use a long parameter many times.
    this.budget.answer(value.length);
    return value;
  }

  /** Whether a word, a number or a parameter is next. */
  get seesValue(): boolean {
    const { kind } = this.lexer.next;
    return kind === 'word' || kind === 'number' || kind === 'parameter';
  }

  folded(text: string): string {
    return folded(text, this.schema.level);
  }

  isStopWord({ kind, text }: Token): boolean {
    return (
      kind === 'word' &&
      !this.options.keepsStopWords &&
      this.schema.stopWords.has(this.folded(text))
    );
  }

  value(): string {
    const isNext = this.seesValue || this.lexer.next.kind === 'quoted';
    return isNext ? this.valueOf(this.lexer.take()) : this.lexer.fail();
  }

  /** With its signs. A parameter for a bound may also begin with `(`, which the text then keeps. */
  number(): string {
    let isNegated = false;
    while (this.lexer.skip('-')) isNegated = !isNegated;
    const text = this.value();
    return isNegated ? String(-numberIn(text)) : text;
  }

  /** Undefined: in dialect 1, a field that is unknown or of another type is no error. */
  field(token: Token, type?: FieldType): Field | undefined {
    const field = this.schema.fields.get(withoutEscapes(token.text));
    if (field !== undefined && (type === undefined || field.type === type)) return field;
    if (this.options.dialect === 1) return undefined;
    return this.lexer.fail(field ? `Expected a ${type} field` : 'Unknown field', token);
  }

  /** For conditions that dialect 1 of Redis lacks. */
  knownField(token: Token, type?: FieldType): Field {
    return this.field(token, type) ?? this.lexer.fail(`Expected a ${type ?? 'known'} field`, token);
  }
}

export function numberIn(text: string): number {
  return (
    parseDouble(text) ?? refuse(`Syntax error: expected a number, but found \`${excerpt(text)}\``)
  );
}
