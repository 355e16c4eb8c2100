import type { Shape } from '../../geo/shape.ts';
import type { Field } from '../schema.ts';
import type { Range } from '../tables/postings.ts';

export interface TermPattern {
  readonly text: string;
  /** Whether it has a `*` before, and after, the text. */
  readonly anyStart: boolean;
  readonly anyEnd: boolean;
}

/** A vector that distances are measured from. */
export interface Origin {
  readonly field: Field;
  readonly vector: readonly number[];
}

/** An `or` without parts matches nothing. */
export type Filter =
  | { readonly kind: 'all' }
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Filter[] }
  | { readonly kind: 'not'; readonly part: Filter }
  | { readonly kind: 'keys'; readonly keys: readonly string[] }
  | { readonly kind: 'missing'; readonly field: Field }
  | { readonly kind: 'terms'; readonly field: Field; readonly patterns: readonly TermPattern[] }
  | { readonly kind: 'range'; readonly field: Field; readonly range: Range }
  | { readonly kind: 'circle'; readonly field: Field; readonly shape: Shape }
  | { readonly kind: 'near'; readonly origin: Origin; readonly radius: number };

export interface Query {
  readonly filter: Filter;
  /** The distance that results carry, under this name. */
  readonly distance: (Origin & { readonly name: string }) | null;
  /** KNN: only so many matches count, those with the least distance. */
  readonly nearest: number | null;
}
