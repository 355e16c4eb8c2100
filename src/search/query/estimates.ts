/**
 * Estimates the stages of a search before they run, so that one which would exhaust the budget is refused at
 * once. The estimates charge nothing, and are the same on all nodes. They leave out work that the data may
 * spare, such as the later parts of an intersection.
 */

import { type Budget, FIND_STEPS, KEPT_BYTES, LOOK_STEPS, PUT_STEPS } from '../../budget/budget.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { Dictionary } from '../tables/dictionary.ts';
import { fuzzySteps } from './patterns/fuzzy.ts';
import { MAX_PATTERN_BYTES } from './patterns/patterns.ts';
import { Wildcards } from './patterns/wildcards.ts';
import { type Filter, forEachPart, type TermPattern, type TextFilter } from './syntax.ts';
import { meanRecordSteps, POSTING_STEPS, type TextTerms, WORD_STEPS } from './text-terms.ts';
import { PART_STEPS } from './word-hits.ts';

export class Estimates {
  readonly #index: SearchIndex;
  readonly #budget: Budget;
  readonly #termsOf: (filter: TextFilter) => TextTerms;

  constructor(index: SearchIndex, budget: Budget, termsOf: (filter: TextFilter) => TextTerms) {
    this.#index = index;
    this.#budget = budget;
    this.#termsOf = termsOf;
  }

  /** Checks the search for the terms that fit the patterns of a query. */
  checkPatterns(root: Filter): void {
    const words = this.#index.text?.vocabulary.dictionary;
    let steps = 0;
    let keptTerms = 0;
    forEachPart(root, (filter) => {
      if (filter.kind === 'terms') {
        const tags = this.#index.field(filter.field).terms?.dictionary;
        if (tags) for (const pattern of filter.patterns) steps += comparingSteps(tags, pattern);
      } else if (filter.kind === 'text' && words !== undefined) {
        const { text, anyStart, anyEnd } = filter.pattern;
        steps += comparingSteps(words, filter.pattern);
        if (anyEnd && !anyStart) keptTerms += words.countWithPrefix(text);
      }
    });
    this.#budget.expect(steps + keptTerms * PUT_STEPS, keptTerms * KEPT_BYTES);
  }

  /** Checks the reading of posting lists and records that finds the matches among so many candidates. */
  checkMatching(root: Filter, candidates: number): void {
    const { text, keys } = this.#index;
    if (text === null) return;
    const recordSteps = meanRecordSteps(text, keys.size);
    const counted = new Set<TextTerms>();
    const stepsOf = (filter: Filter): number => {
      if (filter.kind === 'text') {
        const terms = this.#termsOf(filter);
        const postings = counted.has(terms) ? 0 : terms.count;
        counted.add(terms);
        return Math.min(postings * POSTING_STEPS, candidates * recordSteps);
      }
      if (filter.kind === 'or') return filter.parts.reduce((sum, part) => sum + stepsOf(part), 0);
      if (filter.kind !== 'and') return 0;
      // An intersection may be empty after its cheapest part.
      const cheapest = filter.parts.reduce(
        (least, part) => Math.min(least, stepsOf(part)),
        Number.POSITIVE_INFINITY,
      );
      return (
        cheapest + (filter.slop === undefined ? 0 : candidates * this.#share(filter) * recordSteps)
      );
    };
    this.#budget.expect(stepsOf(root));
  }

  /** Checks the search for the places of a filter's words in these documents, which match it. */
  checkPlaces(root: Filter, documents: Int32Array): void {
    const { text } = this.#index;
    if (text === null) return;
    const words = text.recordWords(documents);
    const stepsOf = (filter: Filter, isMatch: boolean): number => {
      let steps = documents.length * PART_STEPS;
      if (filter.kind === 'text' && this.#termsOf(filter).count > 0) steps += words * WORD_STEPS;
      else if (filter.kind === 'optional') steps += stepsOf(filter.part, false);
      else if (filter.kind === 'or') for (const part of filter.parts) steps += stepsOf(part, false);
      else if (filter.kind === 'and')
        for (const part of isMatch ? filter.parts : filter.parts.slice(0, 1))
          steps += stepsOf(part, isMatch);
      return steps;
    };
    this.#budget.expect(stepsOf(root, true));
  }

  /** The share of all documents that have the words of a filter, if those occur independently. */
  #share(filter: Filter): number {
    if (filter.kind === 'text')
      return Math.min(1, this.#termsOf(filter).count / Math.max(1, this.#index.keys.size));
    if (filter.kind === 'and')
      return filter.parts.reduce((share, part) => share * this.#share(part), 1);
    if (filter.kind === 'or')
      return filter.parts.reduce((share, part) => Math.max(share, this.#share(part)), 0);
    return 0;
  }
}

/** The steps for comparing a pattern with terms. A word or a prefix needs none. */
function comparingSteps(dictionary: Dictionary, pattern: TermPattern): number {
  const { text, anyStart, hasWildcards, edits } = pattern;
  if (edits !== undefined) return fuzzySteps(dictionary, edits);
  let terms = anyStart ? dictionary.size : 0;
  if (hasWildcards === true)
    terms = dictionary.countWithPrefix(new Wildcards(text.slice(0, MAX_PATTERN_BYTES)).prefix);
  return terms * (LOOK_STEPS + FIND_STEPS);
}
