/** The query language of feature level 3, as release 0.3 has it. Scripts in its logs must find the same. */

import { fail } from '../../base/assert.ts';
import { THIRD_LEVEL } from '../../base/feature-level.ts';
import type { Budget } from '../../budget/budget.ts';
import { excerpt, refuse, unsupported } from '../errors.ts';
import type { QueryOptions } from '../query/options.ts';
import type { Distance, Filter, Origin, Query, TermPattern } from '../query/syntax.ts';
import type { Field, Schema } from '../schema.ts';
import { folded, wordsIn } from '../terms.ts';
import { blobBytes, vectorIn } from '../vectors.ts';
import { Words } from '../words.ts';
import {
  circleFilter,
  numberIn,
  queriedField,
  rangeFilter,
  readBrackets,
  readComparison,
  readTags,
  requireFlag,
} from './conditions.ts';
import { Scanner } from './scanner.ts';

/** Query builders put each further condition into another pair of parentheses. */
const MAX_DEPTH = 512;
/** A list of tags is one condition, however long. */
const MAX_CONDITIONS = 8192;
const STEPS_PER_CHAR = 100;
/** They tune an approximate search. */
const TUNING = /^(EF_RUNTIME|EPSILON|HYBRID_POLICY|BATCH_SIZE|SHARD_K_RATIO)$/;
const WORD_START = /[\w\\$\x80-\xff]/y;
const NOTHING: Filter = { kind: 'or', parts: [] };

/** Null: only stop words, which count as not written. */
type Parsed = Filter | null;
/** The TEXT fields in which a bare word is looked for. */
type Scope = readonly Field[];

export function parseQuery(schema: Schema, request: QueryOptions, budget: Budget): Query {
  budget.spendSteps(request.text.length * STEPS_PER_CHAR);
  return new Parser(schema, request, budget).query();
}

function joined(kind: 'and' | 'or', parsed: readonly Parsed[]): Parsed {
  const parts = parsed.flatMap((part) => (part?.kind === kind ? part.parts : (part ?? [])));
  return parts.length > 1 ? { kind, parts } : (parts[0] ?? null);
}

/** Recursive descent. `|` binds loosest, then the space between two conditions, then `-`. */
class Parser {
  readonly #schema: Schema;
  readonly #request: QueryOptions;
  readonly #budget: Budget;
  readonly #scanner: Scanner;
  #depth = 0;
  #conditions = 0;
  #distance: Distance | null = null;

  constructor(schema: Schema, request: QueryOptions, budget: Budget) {
    this.#schema = schema;
    this.#request = request;
    this.#budget = budget;
    this.#scanner = new Scanner(request.text, request.parameters, (bytes) => budget.answer(bytes));
  }

  query(): Query {
    const schema = this.#schema;
    const { inFields, inKeys, filters } = this.#request;
    const scope =
      inFields?.map((name) => queriedField(schema, name, 'TEXT')) ??
      [...schema.fields.values()].filter(
        ({ type, flags }) => type === 'TEXT' && !flags.has('NOINDEX'),
      );
    const parts = [(this.#scanner.peek() === '' ? null : this.#union(scope)) ?? NOTHING];
    const nearest = this.#scanner.take('=>') ? this.#nearest() : null;
    if (this.#scanner.peek() !== '') this.#scanner.fail();
    if (inKeys !== null) parts.push({ kind: 'keys', keys: inKeys });
    for (const { type, name, words } of filters)
      parts.push(
        (type === 'GEO' ? circleFilter : rangeFilter)(queriedField(schema, name, type), words),
      );
    const distance = this.#distance;
    return {
      filter: joined('and', parts) ?? NOTHING,
      distances: distance === null ? [] : [distance],
      nearest: nearest === null || distance === null ? null : { count: nearest, distance },
    };
  }

  #union(scope: Scope): Parsed {
    const alternatives: Parsed[] = [];
    do {
      const parts: Parsed[] = [];
      do parts.push(this.#operand(scope));
      while (!this.#scanner.sees(/[|)]|=>|$/y));
      alternatives.push(joined('and', parts));
    } while (this.#scanner.take('|'));
    return joined('or', alternatives);
  }

  #operand(scope: Scope): Parsed {
    if (++this.#depth > MAX_DEPTH)
      refuse(`Syntax error: the query is nested more than ${MAX_DEPTH} deep`);
    this.#budget.look(this.#depth);
    this.#count(1);
    const parsed = this.#primary(scope);
    if (this.#scanner.sees(/=>\s*\{/y)) unsupported('a full-text attribute (=>{...})');
    this.#depth--;
    return parsed;
  }

  #count(conditions: number): void {
    this.#conditions += conditions;
    this.#budget.put(conditions);
    if (this.#conditions > MAX_CONDITIONS)
      refuse(
        `ERR a query is limited to ${MAX_CONDITIONS} conditions. List tags in one pair of braces`,
      );
  }

  #primary(scope: Scope): Parsed {
    const scanner = this.#scanner;
    if (scanner.take('-')) {
      const part = this.#operand(scope);
      return part && { kind: 'not', part };
    }
    if (scanner.take('(')) {
      const inner = this.#union(scope);
      scanner.expect(')');
      return inner;
    }
    if (scanner.take('@')) return this.#condition();
    if (scanner.match(/\*(?![\w\\$\x80-\xff])/y)) return { kind: 'all' };
    if (!scanner.match(/ismissing\s*\(\s*@/iy)) return this.#text(scope);
    const field = queriedField(this.#schema, scanner.word());
    requireFlag(field, 'INDEXMISSING');
    scanner.expect(')');
    return { kind: 'missing', field };
  }

  /** After `@`. */
  #condition(): Parsed {
    const scanner = this.#scanner;
    const schema = this.#schema;
    const name = scanner.word();
    const operator = scanner.match(/[=!]=|[<>]=?/y);
    if (operator !== undefined)
      return readComparison(scanner, queriedField(schema, name, 'NUMERIC'), operator);
    if (scanner.match(/:\s*\{/y)) return readTags(scanner, queriedField(schema, name, 'TAG'));
    if (scanner.match(/:\s*\[\s*VECTOR_RANGE\b/iy)) return this.#vectorRange(name);
    if (scanner.match(/:\s*\[/y)) return readBrackets(scanner, schema, name);
    const names = [name];
    while (scanner.take('|')) names.push(scanner.word());
    scanner.expect(':');
    return this.#operand(names.map((one) => queriedField(schema, one, 'TEXT')));
  }

  #text(scope: Scope): Parsed {
    const scanner = this.#scanner;
    if (scanner.take('%')) unsupported('fuzzy full-text search (%word%)');
    if (scanner.take('~')) unsupported('full-text scoring (~word)');
    if (scanner.take("w'")) unsupported("a wildcard pattern (w'...')");
    if (scanner.sees(/["']/y)) return this.#quoted(scope);
    if (this.#request.dialect > 1) return this.#word(scope);
    // In dialect 1, a field or a minus applies to all words that follow.
    const alternatives: Parsed[] = [];
    do {
      const words = [this.#word(scope)];
      while (scanner.sees(WORD_START)) words.push(this.#word(scope));
      alternatives.push(joined('and', words));
    } while (scanner.match(/\|\s*(?=[\w\x80-\xff])/y));
    return joined('or', alternatives);
  }

  #quoted(scope: Scope): Parsed {
    const scanner = this.#scanner;
    // In dialect 1 single quotes mean nothing, but redis-om sends them.
    if (this.#request.dialect === 1 && scanner.take("'")) {
      const words = this.#operand(scope);
      scanner.expect("'");
      return words;
    }
    const quoted = scanner.quoted() ?? '';
    const [text = '', second] = wordsIn(quoted, THIRD_LEVEL);
    if (second !== undefined || /(?<!\\)\*/.test(quoted))
      unsupported('full-text search for a phrase');
    return this.#term(scope, { text, anyStart: false, anyEnd: false });
  }

  #word(scope: Scope): Parsed {
    const scanner = this.#scanner;
    const anyStart = scanner.take('*');
    const text = folded(scanner.parameter() ?? scanner.word(), THIRD_LEVEL);
    const anyEnd = scanner.takeAttached('*');
    // Punctuation without a meaning in queries separates words, as it does in documents.
    scanner.match(/[.,/?#&+^`!<>]+|(?<=\S)['=](?=\w)/y);
    return this.#term(scope, { text, anyStart, anyEnd });
  }

  #term(scope: Scope, pattern: TermPattern): Parsed {
    const { text, anyStart, anyEnd } = pattern;
    if (scope.length === 0)
      this.#scanner.fail('Syntax error: the index has no TEXT field for the word', text);
    if (text === '') for (const field of scope) requireFlag(field, 'INDEXEMPTY');
    const isStopWord = !anyStart && !anyEnd && this.#schema.stopWords.has(text);
    if (isStopWord && !this.#request.keepsStopWords) return null;
    this.#count(scope.length);
    return joined(
      'or',
      scope.map((field) => ({ kind: 'terms', field, patterns: [pattern] })),
    );
  }

  #vectorRange(name: string): Filter {
    const radius = numberIn(this.#scanner.value());
    if (radius < 0) refuse('Syntax error: the radius of VECTOR_RANGE is negative');
    const origin = this.#origin(name);
    this.#scanner.expect(']');
    const alias = this.#attributes();
    if (alias !== undefined) this.#yieldDistance(origin, alias);
    return { kind: 'near', origin, radius };
  }

  /** After `=>`. Returns K. */
  #nearest(): number {
    const scanner = this.#scanner;
    if (!scanner.match(/\[\s*KNN\b/iy)) scanner.fail();
    const count = new Words([scanner.value()]).integer('KNN');
    scanner.expect('@');
    const origin = this.#origin(scanner.word());
    let alias = `__${origin.field.name}_score`;
    while (!scanner.take(']')) alias = this.#attribute(scanner.word(), 'AS') ?? alias;
    this.#yieldDistance(origin, this.#attributes() ?? alias);
    return count;
  }

  #origin(name: string): Origin {
    const field = queriedField(this.#schema, name, 'VECTOR');
    const shape = field.vector ?? fail('a VECTOR field has a shape');
    const blob = this.#scanner.parameter() ?? this.#scanner.fail();
    const vector = vectorIn(blob, shape);
    if (vector !== null) return { field, vector };
    if (blob.length === blobBytes(shape))
      refuse('ERR the query vector has a number that is not finite');
    return refuse(
      `ERR the query vector has ${blob.length} bytes, but \`${excerpt(name)}\` needs ${blobBytes(shape)}`,
    );
  }

  /** Reads `=>{$name: value; ...}` if it is next. Returns the name that it gives the distance. */
  #attributes(): string | undefined {
    const scanner = this.#scanner;
    if (!scanner.match(/=>\s*\{/y)) return undefined;
    let alias: string | undefined;
    while (!scanner.take('}')) {
      scanner.expect('$');
      const name = scanner.word();
      scanner.expect(':');
      alias = this.#attribute(name, 'YIELD_DISTANCE_AS') ?? alias;
      scanner.take(';');
    }
    return alias;
  }

  /** Reads a value, and returns it if `name` is the wanted one. */
  #attribute(name: string, wanted: string): string | undefined {
    const value = this.#scanner.value();
    if (name.toUpperCase() === wanted) return value;
    return TUNING.test(name.toUpperCase())
      ? undefined
      : this.#scanner.fail('Unknown attribute', name);
  }

  #yieldDistance(origin: Origin, name: string): void {
    if (this.#distance !== null) unsupported('a query that yields several distances');
    if (this.#schema.fields.has(name))
      refuse(`Property \`${excerpt(name)}\` already exists in schema`);
    this.#distance = { ...origin, name, radius: Number.POSITIVE_INFINITY };
  }
}
