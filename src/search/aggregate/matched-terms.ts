import type { Budget } from '../../budget/budget.ts';
import type { Matches } from '../query/matches.ts';
import { termFilters } from '../query/score-tree.ts';
import { termLists } from '../query/term-lists.ts';

/** Returns, by the id of each of these documents, the words, stems and tags of the query that it has. */
export function matchedTerms(
  { index, matcher, query }: Matches,
  among: Int32Array,
  budget: Budget,
): Map<number, string[]> {
  budget.put(among.length);
  const found = new Map<number, string[]>(Array.from(among, (document) => [document, []]));
  for (const filter of termFilters(query.filter))
    for (const list of termLists(index, matcher, filter, budget)) {
      const { documents, count } = list.read(among);
      budget.look(count);
      const holders = Array.from(documents.subarray(0, count)).filter((id) => found.has(id));
      budget.answer(holders.length);
      for (const document of holders) found.get(document)?.push(list.text);
    }
  return found;
}
