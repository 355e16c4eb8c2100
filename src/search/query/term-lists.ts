import { fail } from '../../base/assert.ts';
import type { Budget } from '../../budget/budget.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import { retain } from '../tables/id-sets.ts';
import { temporaryCopy } from '../tables/workspace.ts';
import type { Matcher } from './matcher.ts';
import { fittingTerms } from './patterns/patterns.ts';
import type { TermFilter } from './score-tree.ts';
import { exactly, type TermPattern } from './syntax.ts';

/** One term of the index, of a text or a tag field. */
export interface TermList {
  readonly text: string;
  /** Its documents in any field, with those that this group does not serve. */
  readonly count: number;
  countServed(): number;
  /** At least those of its documents that are `among` these. Valid until the next list is read. */
  read(among: Int32Array): Found;
}

interface Found {
  readonly documents: Int32Array;
  /** Absent: each has it once. */
  readonly frequencies?: Int32Array;
  readonly count: number;
}

/** The terms that fit a word or a tag of a query, in the order of their texts. */
export function termLists(
  index: SearchIndex,
  matcher: Matcher,
  filter: TermFilter,
  budget: Budget,
): TermList[] {
  if (filter.kind === 'terms') return tagLists(index, matcher, filter, budget);
  if (index.text === null) return [];
  const { vocabulary, postings } = index.text;
  const terms = matcher.termsOf(filter);
  return Array.from(terms.ids, (id, rank) => ({
    text: vocabulary.dictionary.text(id),
    count: postings.count(id),
    countServed() {
      const { documents, count } = postings.read(id, -1);
      budget.look(count);
      return retain(documents.subarray(0, count), index.isVisible).length;
    },
    read: () => terms.occurrences(rank),
  }));
}

function tagLists(
  index: SearchIndex,
  matcher: Matcher,
  filter: TermFilter & { kind: 'terms' },
  budget: Budget,
): TermList[] {
  const terms = index.field(filter.field).terms ?? fail('a TAG field has terms');
  const ids = fittingTerms(terms.dictionary, filter.patterns[0] as TermPattern, budget);
  budget.put(ids.length);
  return Array.from(ids, (id) => {
    const text = terms.dictionary.text(id);
    const alone = { ...filter, patterns: [exactly(text)] };
    const count = terms.uses(id);
    return {
      text,
      count,
      countServed: () => matcher.matches(alone).length,
      read(among) {
        const documents =
          count > among.length
            ? matcher.narrow(alone, temporaryCopy(among))
            : matcher.matches(alone);
        return { documents, count: documents.length };
      },
    };
  });
}
