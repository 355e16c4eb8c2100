/** Picks the first few of many documents without sorting them all. */

import type { FieldIndex, Terms } from '../contents/fields.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import { NONE } from '../tables/column.ts';
import { distinct, membership, retain } from '../tables/id-sets.ts';
import type { Postings } from '../tables/postings.ts';
import type { Span } from '../tables/sorted-ids.ts';

/** Each look at the front of an order goes this much deeper than the last. */
const DEEPER = 16;
const MAX_FRONT_TERMS = 2048;
/** A prime that divides no length, so stepping by it visits every place of an array once. */
const STRIDE = 2_654_435_761;

/**
 * The `count` documents with the lowest scores, in no order. NaN is above all numbers. Among equals the lower
 * key wins, unless `breakTie` chooses.
 */
export function lowest(
  { keys }: SearchIndex,
  documents: Int32Array,
  scores: Float64Array,
  count: number,
  breakTie = (tied: Int32Array, wanted: number): number[] => keys.firstOf(tied, wanted),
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
  return below.concat(breakTie(tied, count - below.length));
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

/**
 * Drops matches that cannot be among the first `count` by a field. If there are many, enough of them are
 * usually found at the front of the field's own order, and the values of the others need not be read.
 */
export function contenders(
  { keys }: SearchIndex,
  field: FieldIndex,
  matches: Int32Array,
  { count, fromEnd }: Front,
): Int32Array {
  let depth = Math.ceil((2 * count * keys.size) / matches.length);
  let isMatch: ((document: number) => boolean) | undefined;
  for (; depth * DEEPER < matches.length; depth *= DEEPER) {
    const front = { count: depth, fromEnd };
    const found =
      field.sortTexts === null
        ? frontByNumber(field.postings, front)
        : frontByText(field.sortTexts, front);
    isMatch ??= matches.length === keys.size ? () => true : membership(matches, keys.lastId);
    const matching = retain(distinct(found, keys.lastId), isMatch);
    if (matching.length >= count) return matching;
  }
  return matches;
}

/** One end of an order: about so many documents, and all that tie with them. */
interface Front {
  readonly count: number;
  readonly fromEnd: boolean;
}

function frontByNumber(postings: Postings, { count, fromEnd }: Front): Int32Array {
  const ends = [0, Math.max(0, Math.min(count, postings.size) - 1)].map((rank) =>
    postings.nth(rank, fromEnd),
  );
  const [min, max] = [Math.min(...ends), Math.max(...ends)];
  // Of several values, the first counts.
  return retain(postings.documentsIn([postings.span({ min, max })]), (document) => {
    const value = postings.firstOf(document);
    return value >= min && value <= max;
  });
}

function frontByText(terms: Terms, { count, fromEnd }: Front): Int32Array {
  const spans: Span[] = [];
  for (
    let found = 0;
    found < count && spans.length < Math.min(terms.dictionary.size, MAX_FRONT_TERMS);
  ) {
    const term = terms.dictionary.nth(spans.length, fromEnd);
    spans.push(terms.postings.span({ min: term, max: term }));
    found += terms.uses(term);
  }
  return terms.postings.documentsIn(spans);
}

/** For each document a number that sorts like its text; NaN if it has none. */
export function textRanks({ dictionary, postings }: Terms, documents: Int32Array): Float64Array {
  const terms = new Int32Array(postings.firstOfEach(documents));
  const rankOf = dictionary.ranks(retain(terms.slice(), (term) => term !== NONE));
  const ranks = new Float64Array(terms.length);
  for (let i = 0; i < terms.length; i++)
    ranks[i] = terms[i] === NONE ? Number.NaN : rankOf(terms[i] as number);
  return ranks;
}
