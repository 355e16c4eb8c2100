import type { Shape } from '../../geo/shape.ts';
import type { Field } from '../schema.ts';
import type { Range } from '../tables/postings.ts';

export interface TermPattern {
  readonly text: string;
  /** Whether it has a `*` before, and after, the text. */
  readonly anyStart: boolean;
  readonly anyEnd: boolean;
  /** In the text, `*` stands for any characters, `?` for one, and a backslash escapes the next. */
  readonly hasWildcards?: boolean;
  /** A term may differ from the text by so many inserted, deleted or replaced characters. */
  readonly edits?: number;
  /** It is another way to read the tag before it. */
  readonly isSecondReading?: boolean;
}

/** A vector that distances are measured from. */
export interface Origin {
  readonly field: Field;
  readonly vector: readonly number[];
  /** The name of the parameter that has it, for FT.EXPLAIN. */
  readonly parameter?: string;
}

/** Matches carry their distance from the origin under this name, if it is within the radius. */
export interface Distance extends Origin {
  readonly name: string;
  readonly radius: number;
}

/** The TEXT fields in which a term counts. Null: all. */
export type Scope = readonly Field[] | null;

/** Documents with a term that fits the pattern. */
export interface TextFilter {
  readonly kind: 'text';
  readonly scope: Scope;
  readonly pattern: TermPattern;
  readonly weight?: number;
}

/** Documents that match all parts. With a `slop`, at most so many other words stand among theirs. */
export interface Intersection {
  readonly kind: 'and';
  readonly parts: readonly Filter[];
  readonly slop?: number;
  readonly isInOrder?: boolean;
}

/** An `or` without parts matches nothing. An `optional` matches everything, and only adds to scores. */
export type Filter = { readonly weight?: number } & (
  | { readonly kind: 'all' }
  | Intersection
  | { readonly kind: 'or'; readonly parts: readonly Filter[] }
  | { readonly kind: 'not' | 'optional'; readonly part: Filter }
  | { readonly kind: 'keys'; readonly keys: readonly string[] }
  | { readonly kind: 'missing'; readonly field: Field }
  | { readonly kind: 'terms'; readonly field: Field; readonly patterns: readonly TermPattern[] }
  | TextFilter
  | { readonly kind: 'range'; readonly field: Field; readonly range: Range }
  | { readonly kind: 'circle'; readonly field: Field; readonly shape: Shape }
  | { readonly kind: 'near'; readonly origin: Origin; readonly radius: number }
);

export const NOTHING: Filter = { kind: 'or', parts: [] };

export interface Query {
  readonly filter: Filter;
  readonly distances: readonly Distance[];
  /** KNN: only so many matches count, those with the least distance. */
  readonly nearest: { readonly count: number; readonly distance: Distance } | null;
}

export function exactly(text: string): TermPattern {
  return { text, anyStart: false, anyEnd: false };
}

export function isExact({ anyStart, anyEnd, hasWildcards, edits }: TermPattern): boolean {
  return !anyStart && !anyEnd && hasWildcards !== true && edits === undefined;
}

/** Calls `visit` for the filter and for all its parts, however deep. */
export function forEachPart(filter: Filter, visit: (part: Filter) => void): void {
  visit(filter);
  if ('part' in filter) forEachPart(filter.part, visit);
  else if ('parts' in filter) for (const part of filter.parts) forEachPart(part, visit);
}
