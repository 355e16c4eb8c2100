/**
 * The parts of a query that add to a score. It has the shape of Redis's tree, in which a list with only one
 * part that any document has stands for that part. That decides which weights count.
 */
import type { Statistics, TermCount } from './statistics.ts';
import { type Filter, isExact, type TextFilter } from './syntax.ts';

/** One word or pattern, or one tag of a list. */
export type TermFilter = TextFilter | (Filter & { kind: 'terms' });

export type ScoreNode = { readonly filter: Filter; readonly weight: number } & (
  | { readonly kind: 'term'; readonly filter: TermFilter; readonly counts: readonly TermCount[] }
  | { readonly kind: 'and' | 'or'; readonly parts: readonly ScoreNode[] }
  | { readonly kind: 'optional'; readonly part: ScoreNode | null }
  /** `all` counts like a term that every document has once. */
  | { readonly kind: 'all' | 'range' | 'none' }
);

/** In the order of {@link Statistics.terms}. */
export function termFilters(filter: Filter): TermFilter[] {
  switch (filter.kind) {
    case 'text':
      return [filter];
    case 'terms':
      return filter.patterns.map((pattern) => ({ ...filter, patterns: [pattern] }));
    case 'and':
    case 'or':
      return filter.parts.flatMap(termFilters);
    case 'optional':
      return termFilters(filter.part);
    default:
      return [];
  }
}

/** Null: by these statistics, no document matches. */
export function scoreTree(root: Filter, { terms }: Statistics): ScoreNode | null {
  let next = 0;
  const termNode = (filter: TermFilter): ScoreNode | null => {
    const counts = terms[next++] ?? [];
    if (counts.length === 0) return null;
    const isLoneTag =
      filter.kind === 'terms' && counts.length === 1 && !filter.patterns.every(isExact);
    return { kind: 'term', filter, counts, weight: isLoneTag ? 1 : (filter.weight ?? 1) };
  };
  const nodeOf = (filter: Filter): ScoreNode | null => {
    const weight = filter.weight ?? 1;
    switch (filter.kind) {
      case 'text':
        return termNode(filter);
      case 'terms': {
        const parts = termFilters(filter).flatMap((one) => termNode(one) ?? []);
        const isOneTag = filter.patterns.filter((tag) => !tag.isSecondReading).length === 1;
        if (parts.length === 0 || (isOneTag && parts.length === 1)) return parts[0] ?? null;
        return { kind: 'or', filter, parts, weight };
      }
      case 'or': {
        const parts = filter.parts.flatMap((part) => nodeOf(part) ?? []);
        return parts.length < 2 ? (parts[0] ?? null) : { kind: 'or', filter, parts, weight };
      }
      case 'and':
        return {
          kind: 'and',
          filter,
          parts: filter.parts.flatMap((part) => nodeOf(part) ?? []),
          weight,
        };
      case 'optional': {
        const part = nodeOf(filter.part);
        return { kind: 'optional', filter, part: part && { ...part, weight }, weight: 1 };
      }
      case 'all':
        return { kind: 'all', filter, weight: 1 };
      case 'missing':
        // It counts only as an optional part, which gives it a weight.
        return { kind: 'all', filter, weight: 0 };
      case 'range':
      case 'circle':
        return { kind: 'range', filter, weight: 1 };
      default:
        return { kind: 'none', filter, weight: 1 };
    }
  };
  return nodeOf(root);
}

/** Redis measures the spread of words in this order: intersections, and then from the rarest part on. */
export function estimate(node: ScoreNode, documents: number): number {
  return node.kind === 'and' ? 0 : mostMatches(node, documents);
}

function mostMatches(node: ScoreNode, documents: number): number {
  if (node.kind === 'term') return node.counts.reduce((sum, [, count]) => sum + count, 0);
  if (node.kind !== 'or' && node.kind !== 'and') return documents;
  const counts = node.parts.map((part) => mostMatches(part, documents));
  if (node.kind === 'or') return counts.reduce((sum, count) => sum + count, 0);
  return counts.reduce((least, count) => Math.min(least, count), counts[0] ?? 0);
}
