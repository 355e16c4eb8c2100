import { fail, unreachable } from '../../base/assert.ts';
import type { Budget } from '../../budget/budget.ts';
import { positionOf, scoresOf } from '../../geo/geohash.ts';
import { cellsAround, Gauge, type Shape } from '../../geo/shape.ts';
import type { Terms } from '../contents/fields.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import { NONE } from '../tables/column.ts';
import { concatenated, distinct, membership, retain, within, without } from '../tables/id-sets.ts';
import type { Postings, Range } from '../tables/postings.ts';
import type { Span } from '../tables/sorted-ids.ts';
import { temporary, temporaryCopy } from '../tables/workspace.ts';
import { Estimates } from './estimates.ts';
import { fittingTerms } from './patterns/patterns.ts';
import type { Filter, Intersection, Origin, TermPattern, TextFilter } from './syntax.ts';
import { isOnlyText, isSameText, textsOf, withoutRepeatedWords } from './text-filters.ts';
import {
  documentsWith,
  type Kept,
  keepWith,
  prefersRecords,
  TextTerms,
  wordsOf,
} from './text-terms.ts';
import { WordHits } from './word-hits.ts';

/** A term's postings take two binary searches to find. Testing so many documents takes as long. */
const TESTS_PER_TERM = 32;
/** Listing so many postings takes as long as testing one document. */
const POSTINGS_PER_TEST = 4;
const VECTOR_BYTES_PER_STEP = 8;

/** A filter, ready to run in either of two ways. Sets of documents have no order, and no duplicates. */
interface Plan {
  /** About the work of {@link list}, in documents. It depends on the contents alone, not on their ids. */
  readonly cost: number;
  /** Finds the matches through the index. */
  list(): Int32Array;
  /** Finds the matches among these, which it may overwrite. */
  narrow(documents: Int32Array): Int32Array;
}

/** Finds the documents that match a filter. An intersection lists its cheapest part, and narrows that. */
export class Matcher {
  readonly estimates: Estimates;
  readonly #index: SearchIndex;
  readonly #budget: Budget;
  readonly #texts: Map<TextFilter, TextTerms> = new Map();
  /** A word that a query repeats shares the terms of its last occurrence, and is matched once. */
  readonly #lastWithText: Map<string, TextFilter> = new Map();
  readonly #kept: Kept = { postings: 0 };
  /** Of the filters that {@link narrow} was called with. */
  readonly #plans: Map<Filter, Plan> = new Map();

  constructor(index: SearchIndex, budget: Budget) {
    this.#index = index;
    this.#budget = budget;
    this.estimates = new Estimates(index, budget, (filter) => this.termsOf(filter));
  }

  matches(filter: Filter): Int32Array {
    const plan = this.#plan(filter);
    this.estimates.checkMatching(filter, Math.min(plan.cost, this.#index.keys.size));
    return this.#index.keepVisible(plan.list());
  }

  /** The matches among these documents, in the same order. It may overwrite them. */
  narrow(filter: Filter, documents: Int32Array): Int32Array {
    const plan = this.#plans.get(filter) ?? this.#plan(filter);
    this.#plans.set(filter, plan);
    return plan.narrow(documents);
  }

  /** The index must have a TEXT field. */
  termsOf(filter: TextFilter): TextTerms {
    const known = this.#texts.get(filter);
    if (known !== undefined) return known;
    const text = this.#index.text ?? fail('the index has words');
    const earlier = this.#lastWithText.get(filter.pattern.text);
    const terms =
      earlier !== undefined && isSameText(earlier, filter)
        ? this.termsOf(earlier)
        : new TextTerms(text, filter, this.#budget, this.#kept);
    this.#lastWithText.set(filter.pattern.text, filter);
    this.#texts.set(filter, terms);
    return terms;
  }

  /** Null: the index has no TEXT field. */
  hitsIn(documents: Int32Array): WordHits | null {
    const { text, keys } = this.#index;
    return text && new WordHits(this, this.#budget, text, documents, keys.lastId);
  }

  /** For each document, the distance of its nearest vector; NaN if it has none. */
  distances({ field, vector }: Origin, documents: Int32Array): Float64Array {
    const { postings, vectors } = this.#index.field(field);
    const rows = vectors ?? fail('a VECTOR field has rows');
    this.#budget.look(documents.length);
    const { ids, places } = postings.idsOfEach(documents);
    this.#budget.spendSteps((ids.length * rows.rowBytes) / VECTOR_BYTES_PER_STEP);
    const ofRows = rows.distances(vector, ids);
    const distances = temporary(Float64Array, documents.length).fill(Number.NaN);
    for (let i = 0; i < ids.length; i++) {
      const place = places[i] as number;
      if (!((distances[place] as number) <= (ofRows[i] as number)))
        distances[place] = ofRows[i] as number;
    }
    return distances;
  }

  #plan(filter: Filter): Plan {
    const index = this.#index;
    this.#budget.put(1);
    switch (filter.kind) {
      case 'all':
        return this.#scan((documents) => documents);
      case 'and':
        return this.#intersection(filter);
      case 'optional':
        return this.#scan((documents) => documents);
      case 'text':
        return this.#text([filter]);
      case 'or':
        if (isOnlyText(filter)) return this.#text(textsOf(filter));
        return this.#union(filter.parts.map((part) => this.#plan(part)));
      case 'not': {
        const part = this.#plan(filter.part);
        return this.#scan((documents) => this.#except(documents, part));
      }
      case 'keys':
        return this.#keys(filter.keys);
      case 'missing':
        return this.#range(index.field(filter.field).missing ?? fail('it has INDEXMISSING'), {
          min: 0,
          max: 0,
        });
      case 'terms':
        return this.#terms(
          index.field(filter.field).terms ?? fail('it has terms'),
          filter.patterns,
        );
      case 'range':
        return this.#range(index.field(filter.field).postings, filter.range);
      case 'circle':
        return this.#circle(index.field(filter.field).postings, filter.shape);
      case 'near':
        return this.#scan((documents) => {
          const distances = this.distances(filter.origin, documents);
          let i = 0;
          return retain(documents, () => (distances[i++] as number) <= filter.radius);
        });
      default:
        return unreachable(filter);
    }
  }

  /** For a filter that must look at every document. */
  #scan(narrow: Plan['narrow']): Plan {
    const { size } = this.#index.keys;
    const list = (): Int32Array => {
      this.#budget.look(size);
      return narrow(this.#index.allDocuments());
    };
    return { cost: size + 1, list, narrow };
  }

  /** For a filter whose matches are `count` postings, which `spans` finds and whose values pass `test`. */
  #lookUp(
    postings: Postings,
    count: number,
    spans: () => readonly Span[],
    test: (value: number) => boolean,
  ): Plan {
    const narrow: Plan['narrow'] = (documents) => {
      if (count >= documents.length * POSTINGS_PER_TEST)
        return this.#having(postings, documents, test);
      this.#budget.look(count + documents.length);
      return within(documents, postings.documentsIn(spans()), this.#index.keys.lastId);
    };
    const list = (): Int32Array => {
      this.#budget.look(count);
      const documents = postings.documentsIn(spans());
      return postings.mayRepeat ? distinct(documents, this.#index.keys.lastId) : documents;
    };
    return { cost: count, list, narrow };
  }

  #distinct(documents: Int32Array): Int32Array {
    this.#budget.look(documents.length);
    return distinct(documents, this.#index.keys.lastId);
  }

  #except(documents: Int32Array, part: Plan): Int32Array {
    this.#budget.answer(documents.length, documents.BYTES_PER_ELEMENT);
    return without(
      documents,
      part.cost < documents.length ? part.list() : part.narrow(temporaryCopy(documents)),
      this.#index.keys.lastId,
    );
  }

  #union(parts: readonly Plan[]): Plan {
    const cost = parts.reduce((sum, part) => sum + part.cost, 0);
    const narrow: Plan['narrow'] = (documents) =>
      without(
        documents,
        parts.reduce<Int32Array>(
          (rest, part) => this.#except(rest, part),
          temporaryCopy(documents),
        ),
        this.#index.keys.lastId,
      );
    if (cost > this.#index.keys.size) return this.#scan(narrow);
    return {
      cost,
      list: () => this.#distinct(concatenated(parts.map((part) => part.list()))),
      narrow,
    };
  }

  #intersection(filter: Intersection): Plan {
    const all = intersection(withoutRepeatedWords(filter.parts).map((part) => this.#plan(part)));
    if (filter.slop === undefined) return all;
    const pair = this.#leadingPair(filter);
    const keepNear = (documents: Int32Array): Int32Array => {
      const candidates =
        (pair && this.hitsIn(documents)?.keepPairs(...pair, documents)) ?? documents;
      if (pair !== null && filter.parts.length === 2) return candidates;
      this.estimates.checkPlaces(filter, candidates);
      return this.hitsIn(candidates)?.keepNear(filter, candidates) ?? candidates;
    };
    return {
      cost: all.cost,
      list: () => keepNear(all.list()),
      narrow: (documents) => keepNear(all.narrow(documents)),
    };
  }

  /** The first two words of a phrase, which rule out most documents. Null: they are not two plain words. */
  #leadingPair({ parts, slop, isInOrder }: Intersection): [TextTerms, TextTerms] | null {
    if (this.#index.text === null || slop !== 0 || isInOrder !== true) return null;
    const [first, second] = parts
      .slice(0, 2)
      .flatMap((part) => (part.kind === 'text' ? this.termsOf(part) : []))
      .filter(({ ids, hasStems }) => ids.length === 1 && !hasStems);
    if (first === undefined || second === undefined) return null;
    return first.ids[0] === second.ids[0] ? null : [first, second];
  }

  /** For the documents that match any of these. */
  #text(filters: readonly TextFilter[]): Plan {
    const { text, keys } = this.#index;
    const parts = text === null ? [] : filters.map((filter) => this.termsOf(filter));
    const used = [...new Set(parts)].filter(({ count }) => count > 0);
    const cost = used.reduce((sum, { count }) => sum + count, 0);
    const list = (): Int32Array => {
      this.#budget.spendBytes(Math.min(cost, keys.size) * Int32Array.BYTES_PER_ELEMENT);
      return documentsWith(used, Math.min(cost, keys.size), keys.lastId);
    };
    const narrow: Plan['narrow'] = (documents) => {
      if (text === null || !prefersRecords(text, documents.length * used.length, keys.size, cost))
        return keepWith(used, documents, keys.lastId);
      return retain(documents, (document) => {
        const words = wordsOf(text, document, this.#budget);
        return used.some((terms) => {
          terms.chargeFor(words.count);
          return terms.firstIn(words) !== null;
        });
      });
    };
    return { cost, list, narrow };
  }

  #keys(keys: readonly string[]): Plan {
    this.#budget.put(keys.length);
    const found = new Set(keys.map((key) => this.#index.keys.find(key)));
    found.delete(NONE);
    return {
      cost: found.size,
      list: () => Int32Array.from(found),
      narrow: (documents) => retain(documents, (document) => found.has(document)),
    };
  }

  #having(postings: Postings, documents: Int32Array, test: (value: number) => boolean): Int32Array {
    postings.tested = 0;
    const kept = retain(documents, (document) => postings.some(document, test));
    this.#budget.look(Math.max(documents.length, postings.tested));
    return kept;
  }

  #range(postings: Postings, range: Range): Plan {
    const { min, max, minOpen, maxOpen } = range;
    const spans = [postings.span(range)];
    const test = (value: number): boolean =>
      (minOpen ? value > min : value >= min) && (maxOpen ? value < max : value <= max);
    return this.#lookUp(postings, postings.count(spans), () => spans, test);
  }

  #circle(postings: Postings, shape: Shape): Plan {
    const spans = cellsAround(shape).map((cell) =>
      postings.span({ ...scoresOf(cell), maxOpen: true }),
    );
    const gauge = new Gauge(shape);
    const narrow: Plan['narrow'] = (documents) =>
      this.#having(postings, documents, (score) => gauge.holds(positionOf(score)));
    return {
      cost: postings.count(spans),
      list: () => narrow(this.#distinct(postings.documentsIn(spans))),
      narrow,
    };
  }

  #terms(terms: Terms, patterns: readonly TermPattern[]): Plan {
    const { postings, dictionary } = terms;
    const ids = distinct(
      concatenated(patterns.map((one) => fittingTerms(dictionary, one, this.#budget))),
      dictionary.lastId,
    );
    const test = membership(ids, dictionary.lastId);
    if ((ids.length - 1) * TESTS_PER_TERM > postings.size)
      return this.#scan((documents) => this.#having(postings, documents, test));
    const spans = (): Span[] => {
      this.#budget.look(ids.length * TESTS_PER_TERM);
      return Array.from(ids, (id) => postings.span({ min: id, max: id }));
    };
    return this.#lookUp(
      postings,
      ids.reduce((sum, id) => sum + terms.uses(id), 0),
      spans,
      test,
    );
  }
}

function intersection(parts: readonly Plan[]): Plan {
  const [first = fail('an intersection has parts'), ...rest] = parts.toSorted(
    (a, b) => a.cost - b.cost,
  );
  const narrowByRest: Plan['narrow'] = (documents) =>
    rest.reduce((left, part) => part.narrow(left), documents);
  return {
    cost: first.cost,
    list: () => narrowByRest(first.list()),
    narrow: (documents) => narrowByRest(first.narrow(documents)),
  };
}
