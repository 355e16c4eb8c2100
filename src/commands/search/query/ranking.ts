/** Picks the first few of many documents without sorting them all. Among equals, the lower key wins. */

import type { Terms } from '../contents/fields.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import { NONE } from '../tables/column.ts';
import { retain } from '../tables/id-sets.ts';

/** A prime that divides no length, so stepping by it visits every place of an array once. */
const STRIDE = 2_654_435_761;

/** The `count` documents with the lowest scores, in no order. NaN is above all numbers. */
export function lowest(
  { keys }: SearchIndex,
  documents: Int32Array,
  scores: Float64Array,
  count: number,
): number[] {
  if (count >= documents.length) return Array.from(documents);
  if (count === 0) return [];
  const bound = nthLowest(scores, count);
  const isOpen = Number.isNaN(bound);
  const below: number[] = [];
  let i = 0;
  const tied = retain(documents, (document) => {
    const score = scores[i++] as number;
    if (isOpen ? !Number.isNaN(score) : score < bound) below.push(document);
    return isOpen ? Number.isNaN(score) : score === bound;
  });
  return below.concat(keys.firstOf(tied, count - below.length));
}

/** Scores often ascend or descend. In a scattered order, few are below the bound found so far. */
function nthLowest(scores: Float64Array, n: number): number {
  const { length } = scores;
  const kept = new Float64Array(2 * n).fill(Number.NaN);
  const stride = STRIDE % length;
  let bound = Number.NaN;
  for (let left = length, at = 0, filled = 0; left > 0; left--) {
    at += at + stride < length ? stride : stride - length;
    const score = scores[at] as number;
    if (score >= bound || Number.isNaN(score)) continue;
    kept[filled++] = score;
    if (filled < kept.length) continue;
    bound = kept.sort()[n - 1] as number;
    filled = n;
  }
  return kept.sort()[n - 1] as number;
}

/** For each document a number that sorts like its text; NaN if it has none. */
export function textRanks({ dictionary, postings }: Terms, documents: Int32Array): Float64Array {
  const terms = new Int32Array(documents.length);
  for (let i = 0; i < terms.length; i++) terms[i] = postings.firstOf(documents[i] as number);
  const rankOf = dictionary.ranks(retain(terms.slice(), (term) => term !== NONE));
  const ranks = new Float64Array(terms.length);
  for (let i = 0; i < terms.length; i++)
    ranks[i] = terms[i] === NONE ? Number.NaN : rankOf(terms[i] as number);
  return ranks;
}
