/** FT.EXPLAIN: the conditions that a query becomes, in the notation of Redis, which tools parse. */

import { unreachable } from '../../base/assert.ts';
import type { Budget } from '../../budget/budget.ts';
import type { Shape } from '../../geo/shape.ts';
import { formatSignificant } from '../../resp/significant.ts';
import {
  type Filter,
  type Intersection,
  isExact,
  type Origin,
  type Query,
  type Scope,
  type TermPattern,
  type TextFilter,
} from '../query/syntax.ts';
import { STEM_MARK } from '../text/vocabulary.ts';

const INDENT = '  ';
const DIGITS = 6;
const UNITS: ReadonlyMap<number, string> = new Map([
  [1000, 'km'],
  [0.3048, 'ft'],
  [1609.34, 'mi'],
]);

/** Returns the lines. */
export function explain(query: Query, budget: Budget): string[] {
  const writer = new Writer(query, budget);
  const { filter, nearest } = query;
  if (nearest === null) writer.filter(filter, 0);
  else {
    const { count, distance } = nearest;
    const what = `K=${count} nearest vectors to ${originText(distance, distance.name)}`;
    if (filter.kind === 'all') writer.line(0, `VECTOR {${what}}`);
    else writer.block(0, 'VECTOR {', [filter], `} => {${what}}`);
  }
  return writer.lines;
}

class Writer {
  readonly lines: string[] = [];
  readonly #query: Query;
  readonly #budget: Budget;

  constructor(query: Query, budget: Budget) {
    this.#query = query;
    this.#budget = budget;
  }

  line(depth: number, text: string): void {
    this.#budget.answer(1, depth * INDENT.length + text.length);
    this.lines.push(INDENT.repeat(depth) + text);
  }

  block(depth: number, head: string, parts: readonly Filter[], tail: string): void {
    this.line(depth, head);
    for (const part of parts) this.filter(part, depth + 1);
    this.line(depth, tail);
  }

  filter(filter: Filter, depth: number): void {
    const end = `}${attributesText(filter)}`;
    if (filter.kind === 'or' && isStemmed(filter.parts)) {
      this.line(depth, `${scopeText(filter.parts[0].scope)}UNION {`);
      for (const [i, part] of filter.parts.entries()) this.line(depth + 1, wordText(part, i > 0));
      this.line(depth, end);
    } else if (filter.kind === 'or' && filter.parts.length > 0)
      this.block(depth, 'UNION {', filter.parts, end);
    else if (filter.kind === 'and')
      this.block(depth, isPhrase(filter) ? 'EXACT {' : 'INTERSECT {', filter.parts, end);
    else if ('part' in filter)
      this.block(depth, `${filter.kind.toUpperCase()}{`, [filter.part], end);
    else if (filter.kind === 'terms') {
      this.line(depth, `TAG:@${filter.field.name} {`);
      for (const pattern of filter.patterns) this.line(depth + 1, patternText(pattern));
      this.line(depth, end);
    } else if (filter.kind === 'text') this.line(depth, wordText(filter, false));
    else this.line(depth, this.#leafText(filter) + attributesText(filter));
  }

  #leafText(
    filter: Exclude<Filter, { kind: 'and' | 'not' | 'optional' | 'terms' | 'text' }>,
  ): string {
    switch (filter.kind) {
      case 'all':
        return '<WILDCARD>';
      case 'or':
        return '<empty>';
      case 'keys':
        return `IDS {${filter.keys.map((key) => `${key},`).join('')}}`;
      case 'missing':
        return `ISMISSING{${filter.field.name}}`;
      case 'range': {
        const { min, max, minOpen, maxOpen } = filter.range;
        return `NUMERIC {${fixed(min)} ${minOpen ? '<' : '<='} @${filter.field.name} ${maxOpen ? '<' : '<='} ${fixed(max)}}`;
      }
      case 'circle':
        return `GEO ${filter.field.name}:{${shapeText(filter.shape)}}`;
      case 'near': {
        const { origin, radius } = filter;
        const name = this.#query.distances.find(({ vector }) => vector === origin.vector)?.name;
        return `VECTOR {Vectors that are within ${short(radius)} distance radius from ${originText(origin, name)}}`;
      }
      default:
        return unreachable(filter);
    }
  }
}

/** Whether these are a word and the forms that its stem adds. */
export function isStemmed(
  parts: readonly Filter[],
): parts is readonly [TextFilter, ...TextFilter[]] {
  const [, stem] = parts;
  // Only the terms that stemming adds have no weight.
  return (
    stem?.kind === 'text' && stem.weight === undefined && stem.pattern.text.startsWith(STEM_MARK)
  );
}

function isPhrase({ slop, isInOrder }: Intersection): boolean {
  return slop === 0 && isInOrder === true;
}

function wordText(filter: TextFilter, isExpanded: boolean): string {
  const { scope, pattern, weight = 1 } = filter;
  const text = scopeText(scope) + patternText(pattern) + (isExpanded ? '(expanded)' : '');
  if (!isExact(pattern)) return text + attributesText(filter);
  return weight === 1 ? text : `${text} => {$weight: ${short(weight)};}`;
}

function scopeText(scope: Scope): string {
  return scope === null ? '' : `@${scope.map(({ name }) => name).join('|') || 'NULL'}:`;
}

export function patternText({ text, anyStart, anyEnd, hasWildcards, edits }: TermPattern): string {
  if (hasWildcards === true) return `WILDCARD{${text}}`;
  if (edits !== undefined) return `FUZZY{${text}}`;
  if (anyStart) return anyEnd ? `INFIX{*${text}*}` : `SUFFIX{*${text}}`;
  return anyEnd ? `PREFIX{${text}*}` : text || '""';
}

function attributesText(filter: Filter): string {
  const { weight = 1 } = filter;
  const all = weight === 1 ? [] : [`$weight: ${short(weight)};`];
  if (filter.kind === 'and' && filter.slop !== undefined && !isPhrase(filter)) {
    if (Number.isFinite(filter.slop)) all.push(`$slop: ${filter.slop};`);
    all.push(`$inorder: ${filter.isInOrder === true};`);
  }
  return all.length === 0 ? '' : ` => { ${all.join(' ')} }`;
}

function originText({ field, parameter }: Origin, yields: string | undefined): string {
  const where = `\`$${parameter}\` in vector index associated with field @${field.name}`;
  return yields === undefined ? where : `${where}, yields distance as \`${yields}\``;
}

export function shapeText({ center, extent }: Shape): string {
  const radius = extent.kind === 'circle' ? extent.radius : 0;
  return `${fixed(center.longitude)},${fixed(center.latitude)} --> ${fixed(radius)} ${UNITS.get(extent.toMetres) ?? 'm'}`;
}

/** As `%f` in C. */
function fixed(number: number): string {
  if (!Number.isFinite(number)) return number > 0 ? 'inf' : '-inf';
  return Math.abs(number) < 1e21 ? number.toFixed(DIGITS) : `${BigInt(number)}.000000`;
}

/** As `%g` in C. */
function short(number: number): string {
  return Number.isFinite(number) ? formatSignificant(number, DIGITS) : fixed(number);
}
