/** A query as it is written, and how its words become terms of the index. */

import { unreachable } from '../../base/assert.ts';
import { excerpt, refuse } from '../errors.ts';
import type { Field, FieldType, Schema } from '../schema.ts';
import { stemOf } from '../text/stemmers.ts';
import { STEM_MARK } from '../text/vocabulary.ts';
import type { Attributes } from './attributes.ts';
import { circleFilter, rangeFilter, requireEmptyValues } from './conditions.ts';
import type { QuerySource } from './source.ts';
import { exactly, type Filter, isExact, NOTHING, type Scope, type TermPattern } from './syntax.ts';

/** A slop that any document is within. */
const ANY_SLOP = Number.POSITIVE_INFINITY;
const STEM_STEPS = 5000;

/** `scope`: the fields that it has named, which hold for all words in it. */
export type Clause = Attributes & { scope?: readonly Field[] } & (
    | { readonly kind: 'text'; readonly pattern: TermPattern; readonly isVerbatim?: boolean }
    | { readonly kind: 'and' | 'or'; readonly parts: Clause[]; readonly isPhrase?: boolean }
    | { readonly kind: 'not' | 'optional'; readonly part: Clause }
    | { readonly kind: 'leaf'; readonly filter: Filter }
  );

export function leaf(filter: Filter): Clause {
  return { kind: 'leaf', filter };
}

/**
 * As in Redis, a list of the same kind that names no fields takes in its neighbour, whatever its parentheses
 * and attributes are. That decides which words a slop or a weight holds for.
 */
export function joined(
  kind: 'and' | 'or',
  left: Clause | null,
  right: Clause | null,
  isDialect1: boolean,
): Clause | null {
  if (left === null || right === null) return left ?? right;
  const takesIn = (list: Clause, other: Clause): boolean =>
    list.kind === kind && !list.isPhrase && list.scope === undefined && list.parts.push(other) > 0;
  if (takesIn(left, right)) return left;
  return !isDialect1 && takesIn(right, left) ? right : { kind, parts: [left, right] };
}

/** The whole query, with the options that restrict it. */
export function filterOf(clause: Clause | null, source: QuerySource): Filter {
  const { schema, options } = source;
  const restrictions = options.filters.map(({ type, name, words }) =>
    (type === 'GEO' ? circleFilter : rangeFilter)(restrictedField(schema, name, type), words),
  );
  if (options.inKeys !== null) restrictions.push({ kind: 'keys', keys: options.inKeys });
  const filter = clause === null ? NOTHING : new Translation(source).filter(clause, null);
  if (restrictions.length === 0) return filter;
  if (filter.kind === 'and') return { ...filter, parts: [...restrictions, ...filter.parts] };
  return { kind: 'and', parts: [...restrictions, filter] };
}

function restrictedField({ fields }: Schema, name: string, type: FieldType): Field {
  const field = fields.get(name) ?? refuse(`Unknown field \`${excerpt(name)}\``);
  if (field.type === type) return field;
  return refuse(`Expected a ${type} field, but \`${excerpt(name)}\` is ${field.type}`);
}

function common(a: Scope, b: Scope | undefined): Scope {
  if (a === null || b === null || b === undefined) return a ?? b ?? null;
  return a.filter((field) => b.includes(field));
}

class Translation {
  readonly #source: QuerySource;
  /** Those of INFIELDS. */
  readonly #allowed: Scope;

  constructor(source: QuerySource) {
    const { schema, options } = source;
    this.#source = source;
    this.#allowed = options.inFields?.length
      ? options.inFields.flatMap((name) => schema.fields.get(name) ?? [])
      : null;
  }

  filter(clause: Clause, outer: Scope): Filter {
    const scope = common(outer, clause.scope);
    const weight = clause.weight ?? 1;
    this.#source.budget.look((scope?.length ?? 0) * (1 + (this.#allowed?.length ?? 0)));
    switch (clause.kind) {
      case 'text':
        return this.#text(clause, scope, weight);
      case 'leaf': {
        const isUnscored = this.#source.options.isHybrid && clause.filter.kind === 'terms';
        return {
          ...indexed(this.#withLongPatterns(clause.filter)),
          weight: isUnscored ? 0 : weight,
        };
      }
      case 'not':
      case 'optional':
        return { kind: clause.kind, part: this.filter(clause.part, scope), weight };
      case 'or':
        return { kind: 'or', parts: clause.parts.map((part) => this.filter(part, scope)), weight };
      case 'and':
        return this.#intersection(clause, clause.parts, scope);
      default:
        return unreachable(clause);
    }
  }

  #isTooShort({ text, anyStart, anyEnd }: TermPattern): boolean {
    const { minPrefix } = this.#source.options;
    return minPrefix > 1 && (anyStart || anyEnd) && text.length < minPrefix;
  }

  #withLongPatterns(filter: Filter): Filter {
    if (filter.kind !== 'terms') return filter;
    return { ...filter, patterns: filter.patterns.filter((one) => !this.#isTooShort(one)) };
  }

  #intersection(clause: Clause & { isPhrase?: boolean }, clauses: Clause[], scope: Scope): Filter {
    const { options } = this.#source;
    const parts = clauses.map((part) => this.filter(part, scope));
    if (parts.length === 1) return parts[0] as Filter;
    // As in Redis, an intersection that may look in no field has no matches, even if it only negates.
    if (scope !== null && common(scope, this.#allowed)?.length === 0) return NOTHING;
    const all = { kind: 'and', parts, weight: clause.weight ?? 1 } as const;
    if (clause.isPhrase === true) return { ...all, slop: 0, isInOrder: true };
    const isInOrder = options.isInOrder || clause.isInOrder === true;
    const slop = clause.slop === undefined || clause.slop < 0 ? options.slop : clause.slop;
    if (slop >= 0) return { ...all, slop, isInOrder };
    return isInOrder ? { ...all, slop: ANY_SLOP, isInOrder } : all;
  }

  /** A word also stands for all words with its stem. As in Redis, its weight is that of the word alone. */
  #text({ pattern, isVerbatim }: Clause & { kind: 'text' }, scope: Scope, weight: number): Filter {
    const { schema, options, budget } = this.#source;
    const word: Filter = { kind: 'text', scope: common(scope, this.#allowed), pattern, weight };
    if (!isExact(pattern)) return this.#isTooShort(pattern) ? NOTHING : word;
    if (pattern.text === '' && scope?.length) requireEmptyValues(scope);
    const stemmed = scope?.filter(({ flags }) => !flags.has('NOSTEM')) ?? null;
    if (isVerbatim || options.isVerbatim || pattern.text === '' || stemmed?.length === 0)
      return word;
    budget.spendSteps(STEM_STEPS);
    const stem = stemOf(pattern.text, options.language ?? schema.language, schema.level);
    const others = [STEM_MARK + stem, ...(stem === pattern.text ? [] : [stem])].map(
      (text): Filter => ({
        kind: 'text',
        scope: common(stemmed, this.#allowed),
        pattern: exactly(text),
      }),
    );
    return { kind: 'or', parts: [word, ...others] };
  }
}

/** A field with NOINDEX may be kept for sorting, but no condition finds it. */
function indexed(filter: Filter): Filter {
  if (filter.kind === 'not') return { ...filter, part: indexed(filter.part) };
  return 'field' in filter && filter.field.flags.has('NOINDEX') ? NOTHING : filter;
}
