import type { SearchIndex } from '../contents/search-index.ts';
import { type Filter, isExact } from './syntax.ts';

/**
 * No document that matches the filter, or did, was indexed after this entry. A query for a tag or a word is
 * not disturbed by writes to documents without it.
 */
export function lastMatchingChange(index: SearchIndex, filter: Filter): number {
  if (filter.kind === 'and')
    return filter.parts.reduce(
      (at, part) => Math.min(at, lastMatchingChange(index, part)),
      index.changedAt,
    );
  if (filter.kind === 'or')
    return filter.parts.reduce((at, part) => Math.max(at, lastMatchingChange(index, part)), 0);
  if (filter.kind === 'text' && isExact(filter.pattern))
    return index.text?.changedAt(filter.pattern.text) ?? 0;
  if (filter.kind !== 'terms' || !filter.patterns.every(isExact)) return index.changedAt;
  const { terms } = index.field(filter.field);
  return filter.patterns.reduce(
    (at, { text }) => Math.max(at, terms?.changedAt(text) ?? index.changedAt),
    0,
  );
}
