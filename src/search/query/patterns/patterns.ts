/** Finds the terms of a dictionary that fit a pattern. */

import type { Budget } from '../../../budget/budget.ts';
import { refuse } from '../../errors.ts';
import { NONE } from '../../tables/column.ts';
import type { Dictionary } from '../../tables/dictionary.ts';
import { retain } from '../../tables/id-sets.ts';
import type { TermPattern } from '../syntax.ts';
import { similarTerms } from './fuzzy.ts';
import { Wildcards } from './wildcards.ts';

/** The steps for comparing one character of a term with one of a pattern. */
const COMPARISON_STEPS = 6;
/** A longer fuzzy word or pattern with wildcards is refused. */
export const MAX_PATTERN_BYTES = 1024;

/** In the order of their texts. */
export function fittingTerms(
  dictionary: Dictionary,
  pattern: TermPattern,
  budget: Budget,
): Int32Array {
  const { text, anyStart, anyEnd, hasWildcards, edits } = pattern;
  budget.put(1);
  if ((edits !== undefined || hasWildcards === true) && text.length > MAX_PATTERN_BYTES)
    refuse(`ERR a fuzzy word or a pattern with wildcards is limited to ${MAX_PATTERN_BYTES} bytes`);
  if (edits !== undefined) return similarTerms(dictionary, text, edits, budget);
  if (hasWildcards === true) return wildcardTerms(dictionary, text, budget);
  if (!anyStart && !anyEnd) {
    const id = dictionary.find(text);
    return id === NONE ? new Int32Array(0) : Int32Array.of(id);
  }
  const ids = dictionary.withPrefix(anyStart ? '' : text);
  budget.answer(ids.length);
  if (!anyStart) return ids;
  return retain(ids, (id) => {
    const term = dictionary.text(id);
    budget.find(1, term.length);
    return anyEnd ? term.includes(text) : term.endsWith(text);
  });
}

/** It pays for the worst case first, so that long patterns on long terms are refused at once. */
function wildcardTerms(dictionary: Dictionary, text: string, budget: Budget): Int32Array {
  budget.answer(text.length);
  const pattern = new Wildcards(text);
  const ids = dictionary.withPrefix(pattern.prefix);
  budget.answer(ids.length);
  budget.find(ids.length);
  const comparisons = ids.reduce(
    (sum, id) => sum + pattern.mostComparisons(dictionary.length(id)),
    0,
  );
  budget.spendSteps(comparisons * COMPARISON_STEPS);
  return retain(ids, (id) => pattern.fits(dictionary.text(id)));
}
