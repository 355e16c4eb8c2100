import type { Budget } from '../../budget/budget.ts';
import { refuse } from '../errors.ts';
import type { Field, Schema } from '../schema.ts';
import { applyAttribute, readAttributes } from './attributes.ts';
import { type Clause, filterOf, joined, leaf } from './clauses.ts';
import {
  circleFilter,
  patternOf,
  rangeFilter,
  readBrackets,
  readComparison,
  readTags,
  tagFilter,
} from './conditions.ts';
import { type Lexer, type Token, withoutEscapes } from './lexer.ts';
import type { QueryOptions } from './options.ts';
import { type Precedence, precedenceOf } from './precedence.ts';
import { QuerySource } from './source.ts';
import { exactly, NOTHING, type Query } from './syntax.ts';
import { VectorClauses } from './vector-clauses.ts';

/** Query builders put each further condition into another pair of parentheses. */
const MAX_DEPTH = 512;
const MAX_EDITS = 3;
/** In a phrase, as in a document, but for `$`. */
const PHRASE_PART = /[\w$\x80-\xff]+|\\./gs;

/** Null: only stop words, which count as not written. */
type Parsed = Clause | null;

/**
 * From dialect 2 on, Redis tells a union of plain text from a mixed one, which names a field. The first ends
 * before a field once it has three parts, so the tag in `a|b|c @f:{x}` filters all of them. In the second,
 * further plain text begins a union of its own.
 */
type UnionKind = 'text' | 'mixed';

export function parseQuery(schema: Schema, options: QueryOptions, budget: Budget): Query {
  return new Parser(new QuerySource(schema, options, budget)).query();
}

/** Parses by precedence. Where Redis allows less, such as no KNN in dialect 1, it accepts the query. */
class Parser {
  readonly #source: QuerySource;
  readonly #lexer: Lexer;
  readonly #precedence: Precedence;
  readonly #vectors: VectorClauses;
  readonly #isDialect1: boolean;
  #depth = 0;
  /** The number of conditions so far that name a field. */
  #fieldConditions = 0;
  /** The last part of a union of plain text has read this operand, which belongs to the whole union. */
  #unionFilter: Parsed | undefined;

  constructor(source: QuerySource) {
    this.#source = source;
    this.#lexer = source.lexer;
    this.#precedence = precedenceOf(source.options.dialect);
    this.#vectors = new VectorClauses(source);
    this.#isDialect1 = source.options.dialect === 1;
  }

  query(): Query {
    const lexer = this.#lexer;
    const clause = lexer.next.kind === 'end' ? null : this.#expression(0);
    const nearest = lexer.skip('=>') ? this.#vectors.nearest() : null;
    lexer.expect('end');
    // As in Redis, stop words before KNN are no filter at all.
    const isUnfiltered = nearest !== null && !this.#isDialect1;
    const whole = clause ?? (isUnfiltered ? leaf({ kind: 'all' }) : null);
    return { filter: filterOf(whole, this.#source), distances: this.#vectors.distances, nearest };
  }

  /**
   * The operand of an operator with this precedence. `union` is given for the third and later parts of a
   * union, and says what the earlier ones are.
   */
  #expression(operator: number, union?: UnionKind): Parsed {
    if (++this.#depth > MAX_DEPTH)
      refuse(`Syntax error: the query is nested more than ${MAX_DEPTH} deep`);
    const lexer = this.#lexer;
    const { tokens, and, or } = this.#precedence;
    const fieldsBefore = this.#fieldConditions;
    const isText = (): boolean => this.#fieldConditions === fieldsBefore;
    let left = this.#operand();
    let ownUnion: UnionKind | undefined;
    const beginsUnion = (): boolean => union === 'mixed' && isText() && lexer.next.kind === '|';
    while ((tokens[lexer.next.kind] ?? 0) > operator || beginsUnion()) {
      if (lexer.next.kind === '=>') {
        if (!this.#seesAttributes) break;
        this.#attributes(left);
      } else if (lexer.skip('|')) {
        left = joined('or', left, this.#expression(or, ownUnion), this.#isDialect1);
        const filter = this.#unionFilter;
        this.#unionFilter = undefined;
        left = joined('and', left, filter ?? null, this.#isDialect1);
        if (this.#isDialect1 || filter !== undefined) ownUnion = undefined;
        else ownUnion = isText() ? 'text' : 'mixed';
      } else {
        const extendsUnion = union === 'text' && isText();
        const right = this.#row(and);
        if (extendsUnion && !isText()) {
          this.#unionFilter = right;
          break;
        }
        left = joined('and', left, right, this.#isDialect1);
        ownUnion = undefined;
      }
    }
    this.#depth--;
    return left;
  }

  /** Numbers and patterns bind to what precedes them. A loop takes them, however many they are. */
  #row(and: number): Parsed {
    const { tokens } = this.#precedence;
    const tight = this.#isDialect1 ? and : (tokens.pattern as number);
    const operands: Parsed[] = [];
    do {
      const operand = this.#expression(tight);
      if (!this.#isDialect1) while (this.#seesAttributes) this.#attributes(operand);
      operands.push(operand);
    } while ((tokens[this.#lexer.next.kind] ?? 0) === tight && tight > and);
    return operands.reduceRight((right, part) => joined('and', part, right, this.#isDialect1));
  }

  get #seesAttributes(): boolean {
    const { kind, end } = this.#lexer.next;
    return kind === '=>' && this.#lexer.matchAt(end, /\s*\[/y) === undefined;
  }

  #attributes(clause: Parsed): void {
    this.#lexer.take();
    for (const attribute of readAttributes(this.#source)) {
      if (applyAttribute(clause ?? {}, attribute)) continue;
      if (clause?.kind === 'leaf' && clause.filter.kind === 'near')
        this.#vectors.applyAttribute(clause.filter, attribute.token, attribute.value);
      else this.#lexer.fail('Invalid attribute', attribute.token);
    }
  }

  #operand(): Parsed {
    const lexer = this.#lexer;
    this.#source.countCondition();
    if (lexer.next.kind === 'field' || this.#seesMissing) this.#fieldConditions++;
    if (this.#seesMissing) return this.#missing();
    if (this.#source.seesValue) return this.#words();
    const token = lexer.take();
    switch (token.kind) {
      case '(': {
        const inner = this.#expression(0);
        lexer.expect(')');
        return inner;
      }
      case '-':
      case '~': {
        const kind = token.kind === '-' ? 'not' : 'optional';
        const part = this.#expression(this.#precedence[kind]);
        return part && { kind, part };
      }
      case '*':
        return leaf({ kind: 'all' });
      case 'field':
        return this.#condition(token);
      case '%':
        return this.#fuzzy();
      case '"':
        return this.#isDialect1 ? this.#phraseOfTokens() : lexer.fail(undefined, token);
      case 'quoted':
        return token.text === '' ? term('') : this.#phrase(wordsOfPhrase(token.text));
      case 'pattern':
      case 'wildcards': {
        const pattern = patternOf(this.#source, token);
        return { kind: 'text', pattern: { ...pattern, text: this.#source.folded(pattern.text) } };
      }
      default:
        return lexer.fail(undefined, token);
    }
  }

  get #seesMissing(): boolean {
    const { kind, text, end } = this.#lexer.next;
    return kind === 'word' && /^ismissing$/i.test(text) && !!this.#lexer.matchAt(end, /\s*\(\s*@/y);
  }

  #missing(): Clause {
    const lexer = this.#lexer;
    lexer.take();
    lexer.expect('(');
    const name = lexer.expect('field');
    const field = this.#source.knownField(name);
    if (!field.flags.has('INDEXMISSING'))
      lexer.fail("'ismissing' requires defining the field with 'INDEXMISSING'", name);
    lexer.expect(')');
    return leaf({ kind: 'missing', field });
  }

  #textOf(token: Token): string {
    return this.#source.folded(withoutEscapes(this.#source.valueOf(token)));
  }

  /** One word. In dialect 1, a row of them is one operand, which a number can only be the second of. */
  #words(): Parsed {
    const lexer = this.#lexer;
    const first = lexer.take();
    if (this.#source.isStopWord(first)) return null;
    const parts = [term(this.#textOf(first))];
    while (this.#isDialect1 && this.#source.seesValue && !this.#seesMissing) {
      if (this.#source.isStopWord(lexer.next) || (lexer.next.kind === 'number' && parts.length > 1))
        break;
      this.#source.countCondition();
      parts.push(term(this.#textOf(lexer.take())));
    }
    return parts.length === 1 ? (parts[0] as Clause) : { kind: 'and', parts };
  }

  /** In dialect 1, after the first quote. As in Redis, neither of the first two words may be a stop word. */
  #phraseOfTokens(): Parsed {
    const lexer = this.#lexer;
    if (lexer.skip('"')) return term('');
    const words: string[] = [];
    while (!lexer.skip('"')) {
      const token = lexer.next.kind === 'end' ? lexer.fail() : lexer.take();
      if (token.kind === 'pattern') lexer.fail('Syntax error: a phrase has a `*`', token);
      if (this.#source.isStopWord(token)) {
        if (words.length < 2) lexer.fail(undefined, token);
      } else if (token.text !== '') words.push(token.text);
    }
    if (words.length > 1) return this.#phrase(words);
    return words[0] === undefined
      ? null
      : { ...term(this.#source.folded(withoutEscapes(words[0]))), isVerbatim: true };
  }

  #phrase(words: readonly string[]): Clause {
    const parts = words.map((word): Clause => {
      this.#source.countCondition();
      return { ...term(this.#source.folded(withoutEscapes(word))), isVerbatim: true };
    });
    return parts.length === 0 ? leaf(NOTHING) : { kind: 'and', parts, isPhrase: true };
  }

  /** After the first `%`. */
  #fuzzy(): Clause {
    const lexer = this.#lexer;
    let edits = 1;
    while (edits < MAX_EDITS && lexer.skip('%')) edits++;
    const text = this.#source.folded(withoutEscapes(this.#source.value()));
    for (let left = edits; left > 0; left--) lexer.expect('%');
    return { kind: 'text', pattern: { ...exactly(text), edits } };
  }

  #condition(name: Token): Parsed {
    const source = this.#source;
    const lexer = this.#lexer;
    const operator = lexer.matchAt(name.end, /\s*([=!]=|[<>]=?)/y);
    if (operator !== undefined) {
      lexer.seek(name.end + operator.length);
      return leaf(readComparison(source, source.knownField(name, 'NUMERIC'), operator.trim()));
    }
    const names = [name];
    while (lexer.skip('|')) names.push(lexer.next.kind === 'field' ? lexer.take() : this.#name());
    lexer.expect(':');
    if (names.length === 1 && lexer.next.kind === '{') {
      const field = source.field(name, 'TAG');
      const tags = readTags(source);
      return field === undefined
        ? this.#withoutField(name)
        : leaf(tagFilter(field, tags, source.schema.level));
    }
    if (names.length === 1 && lexer.skip('[')) return this.#brackets(name);
    const scope = names.flatMap((one): Field | [] => source.field(one, 'TEXT') ?? []);
    const part = this.#expression(this.#precedence.field);
    if (part !== null) part.scope = part.scope?.filter((field) => scope.includes(field)) ?? scope;
    return part;
  }

  #name(): Token {
    this.#source.countCondition();
    return this.#lexer.expect(this.#lexer.next.kind === 'number' ? 'number' : 'word');
  }

  /** After `[`. */
  #brackets(name: Token): Parsed {
    const source = this.#source;
    if (this.#lexer.next.text.toUpperCase() === 'VECTOR_RANGE') {
      this.#lexer.take();
      return leaf(this.#vectors.range(name));
    }
    const words = readBrackets(source);
    const field = source.field(name, words.length === 4 ? 'GEO' : 'NUMERIC');
    if (field === undefined) return this.#withoutField(name);
    return leaf((words.length === 4 ? circleFilter : rangeFilter)(field, words));
  }

  /** In dialect 1, a condition on an unknown field counts as not written. One of another type fails. */
  #withoutField({ text }: Token): Parsed {
    return this.#source.schema.fields.has(withoutEscapes(text)) ? leaf(NOTHING) : null;
  }
}

function term(text: string): Clause & { kind: 'text' } {
  return { kind: 'text', pattern: exactly(text) };
}

function wordsOfPhrase(text: string): string[] {
  const words: string[] = [];
  let end = -1;
  for (const { 0: part, index } of text.matchAll(PHRASE_PART)) {
    words.push(index === end ? words.pop() + part : part);
    end = index + part.length;
  }
  return words;
}
