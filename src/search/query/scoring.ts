import type { Budget } from '../../budget/budget.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { Column } from '../tables/column.ts';
import { retain } from '../tables/id-sets.ts';
import { Scratch } from '../tables/scratch.ts';
import { temporary, temporaryCopy } from '../tables/workspace.ts';
import type { Matcher } from './matcher.ts';
import type { QueryOptions } from './options.ts';
import { estimate, type ScoreNode, scoreTree, termFilters } from './score-tree.ts';
import { type Corpus, hyperbolicTangent, SCORERS, type Scorer } from './scorers.ts';
import { combined, SparseSums } from './sparse-sums.ts';
import type { Statistics } from './statistics.ts';
import type { Filter, TextFilter } from './syntax.ts';
import { termLists } from './term-lists.ts';
import { POSTING_STEPS, prefersRecords, wordsOf } from './text-terms.ts';

/** The steps for scoring a document by one term, and for passing over one that lacks it. */
const SCORE_STEPS = 30;
const PLACE_STEPS = 10;

/** By document: its place in the list that is being scored, plus 1. All are 0 between two uses. */
const placeScratch: Scratch = new Scratch();

/** A query on an index. */
export interface Parts {
  readonly index: SearchIndex;
  readonly matcher: Matcher;
  readonly budget: Budget;
  readonly options: QueryOptions;
  readonly filter: Filter;
}

type TermNode = ScoreNode & { kind: 'term' };

/** Of the documents that this group serves. */
export function statisticsOf({ index, matcher, filter, budget }: Parts): Statistics {
  const { documents, failures } = index.count();
  const { text } = index;
  let length = text?.totalLength ?? 0;
  // While slots move, an index also has documents of another group.
  const areAllServed = documents + failures === index.keys.size;
  if (text !== null && !areAllServed)
    length = matcher.matches({ kind: 'all' }).reduce((sum, id) => sum + text.lengths.get(id), 0);
  const terms = termFilters(filter).map((one) =>
    termLists(index, matcher, one, budget)
      .map((list) => [list.text, areAllServed ? list.count : list.countServed()] as const)
      .filter(([, count]) => count > 0),
  );
  return { documents, length, terms };
}

/**
 * Computes the scores of matches, one part of the query at a time. Sums follow the order of the query, so
 * a document has the same score wherever it is, down to the last bit.
 */
export class Scoring {
  readonly #index: SearchIndex;
  readonly #matcher: Matcher;
  readonly #budget: Budget;
  readonly #options: QueryOptions;
  readonly #scorer: Scorer;
  readonly #corpus: Corpus;
  readonly #root: ScoreNode | null;
  readonly #lengths: Column | null;
  readonly #sums: SparseSums;
  /** The documents whose places are in the scratch. */
  #placed: Int32Array = new Int32Array(0);
  #places: Int32Array = this.#placed;

  private constructor(parts: Parts, scorer: Scorer, statistics: Statistics, count: number) {
    const { documents, length } = statistics;
    this.#index = parts.index;
    this.#matcher = parts.matcher;
    this.#budget = parts.budget;
    this.#options = parts.options;
    this.#scorer = scorer;
    this.#corpus = { documents, averageLength: length / (documents || 1) };
    this.#lengths = parts.index.text?.lengths ?? null;
    this.#sums = new SparseSums(count, scorer.takesBest === true);
    this.#root = scoreTree(parts.filter, statistics);
  }

  /** All of `documents` must match the filter. `own` returns the statistics of this group. */
  static scores(parts: Parts, documents: Int32Array, own: () => Statistics): Float64Array {
    const { index, options, budget } = parts;
    const scorer = SCORERS[options.scorer];
    budget.answer(documents.length, Float64Array.BYTES_PER_ELEMENT);
    if (scorer === null) return Float64Array.from(documents, (id) => index.ownScore(id));
    if (documents.length === 0 || (scorer.needsWords && index.text === null))
      return temporary(Float64Array, documents.length);
    const statistics = options.statistics ?? own();
    if (scorer.needsWords && statistics.length === 0)
      return temporary(Float64Array, documents.length);
    const scoring = new Scoring(parts, scorer, statistics, documents.length);
    try {
      return scoring.#final(documents);
    } finally {
      scoring.#forgetPlaces();
    }
  }

  #final(documents: Int32Array): Float64Array {
    const index = this.#index;
    const { scorer, tanhFactor } = this.#options;
    const { divisor, takesBest } = this.#scorer;
    if (this.#root === null) return temporary(Float64Array, documents.length);
    this.#budget.expect(this.#leastSteps(this.#root, documents.length));
    const spreadAt = divisor === undefined ? null : this.#spreads(this.#root, documents);
    const scores = this.#scores(this.#root, documents);
    const isPlain = index.schema.scoreField === null && index.schema.score === 1;
    if (takesBest === true || (isPlain && scorer === 'BM25STD')) return scores;
    for (let i = 0; i < documents.length; i++) {
      const document = documents[i] as number;
      const score = (scores[i] as number) * index.ownScore(document);
      if (scorer === 'BM25STD.TANH') scores[i] = hyperbolicTangent(score / tanhFactor);
      else if (spreadAt === null || score === 0) scores[i] = score;
      else scores[i] = score / this.#divisor(document) / spreadAt(i);
    }
    return scores;
  }

  /** A low estimate of the work on so many matches. It counts the words that are scored for all of them. */
  #leastSteps(node: ScoreNode | null, count: number): number {
    if (node?.kind === 'optional') return this.#leastSteps(node.part, count);
    if (node?.kind === 'or' || (node?.kind === 'and' && node === this.#root))
      return node.parts.reduce((sum, part) => sum + this.#leastSteps(part, count), 0);
    if (node?.filter.kind !== 'text' || this.#index.text === null) return 0;
    return (
      Math.min(this.#matcher.termsOf(node.filter).count, count) * (POSTING_STEPS + SCORE_STEPS)
    );
  }

  #divisor(document: number): number {
    const { text } = this.#index;
    if (this.#scorer.divisor === 'one' || text === null) return 1;
    const column = this.#scorer.divisor === 'length' ? text.lengths : text.highestFrequencies;
    return column.get(document) || Number.POSITIVE_INFINITY;
  }

  /** Returns a function for how far apart the parts of the whole query stand in the document at a place. */
  #spreads(root: ScoreNode, documents: Int32Array): (place: number) => number {
    const measured = root.kind === 'or' ? this.#withSeveral(root.parts, documents) : documents;
    if ('parts' in root) this.#matcher.estimates.checkPlaces(root.filter, measured);
    let node: ScoreNode | null = root;
    while (node?.kind === 'optional') node = node.part;
    if (node?.kind !== 'and' && node?.kind !== 'or') return () => 1;
    const { kind, filter } = node;
    const all = this.#corpus.documents;
    const keepsOrder = filter.kind !== 'and' || filter.isInOrder === true;
    const parts = keepsOrder
      ? node.parts
      : node.parts.toSorted((a, b) => estimate(a, all) - estimate(b, all));
    const hits = this.#matcher.hitsIn(measured);
    const placesAmongMeasured = temporary(Int32Array, documents.length);
    for (let i = 0, place = 0; i < measured.length; i++, place++) {
      while (documents[place] !== measured[i]) place++;
      placesAmongMeasured[place] = i + 1;
    }
    const filters = parts.map((part) => part.filter);
    // In an index without words, every part counts as a match that has no position.
    const withoutWords = Math.max(1, parts.length - 1);
    return (place) => {
      const among = (placesAmongMeasured[place] as number) - 1;
      return among === -1 ? 1 : (hits?.spreadAt(among, filters, kind === 'and') ?? withoutWords);
    };
  }

  /** The documents that match more than one part of a union, in their order. Most match only one. */
  #withSeveral(parts: readonly ScoreNode[], documents: Int32Array): Int32Array {
    const places = this.#placesOf(documents);
    const counts = temporary(Int32Array, documents.length + 1);
    this.#budget.spendSteps(parts.length * documents.length * PLACE_STEPS);
    for (const { filter } of parts) {
      const matches = this.#matcher.narrow(filter, temporaryCopy(documents));
      for (let i = 0; i < matches.length; i++) {
        const place = places[matches[i] as number] as number;
        counts[place] = (counts[place] as number) + 1;
      }
    }
    return retain(temporaryCopy(documents), (id) => (counts[places[id] as number] as number) > 1);
  }

  /** All of `documents` match the node, unless it has only terms, which give 0 for the others. */
  #scores(node: ScoreNode, documents: Int32Array): Float64Array {
    const scores = temporary(Float64Array, documents.length);
    this.#budget.spendSteps(documents.length * SCORE_STEPS);
    if (this.#addDirectly(node, documents, scores, false)) return scores;
    if (node.kind === 'and')
      for (const part of node.parts) this.#add(part, documents, scores, false, true);
    else if (node.kind === 'or')
      for (const part of node.parts)
        this.#add(part, documents, scores, this.#scorer.takesBest === true, false);
    else
      for (let i = 0; i < scores.length; i++) scores[i] = this.#term(1, 1, documents[i] as number);
    if (node.weight !== 1)
      for (let i = 0; i < scores.length; i++) scores[i] = (scores[i] as number) * node.weight;
    return scores;
  }

  /** Adds the scores of a node that needs no array of its own. Returns false for any other. */
  #addDirectly(
    node: ScoreNode,
    documents: Int32Array,
    into: Float64Array,
    takesBest: boolean,
  ): boolean {
    if (node.kind === 'term') {
      this.#addTerm(node, documents);
      this.#sums.moveTo(into, 1, takesBest);
    } else if (node.kind === 'or' && node.parts.every(isTerm)) {
      for (const part of node.parts) this.#addTerm(part, documents);
      this.#sums.moveTo(into, node.weight, takesBest);
    } else if (node.kind === 'optional') {
      if (node.part === null) return true;
      const part = { ...node.part, weight: node.part.weight * node.weight };
      this.#add(part, documents, into, takesBest, false);
    } else return node.kind === 'none' || (node.kind === 'range' && !this.#scorer.countsRanges);
    return true;
  }

  /** Adds the scores of those documents that match the node. `areMatches` says that all do. */
  #add(
    node: ScoreNode,
    documents: Int32Array,
    into: Float64Array,
    takesBest: boolean,
    areMatches: boolean,
  ): void {
    if (this.#addDirectly(node, documents, into, takesBest)) return;
    this.#budget.spendSteps(documents.length * PLACE_STEPS);
    const some =
      areMatches || hasOnlyTerms(node)
        ? documents
        : this.#matcher.narrow(node.filter, temporaryCopy(documents));
    const scores = this.#scores(node, some);
    for (let i = 0, place = 0; i < some.length; i++, place++) {
      while (documents[place] !== some[i]) place++;
      into[place] = combined(into[place] as number, scores[i] as number, takesBest);
    }
  }

  #term(rarity: number, frequency: number, document: number): number {
    const length = this.#lengths === null ? 0 : this.#lengths.get(document);
    const counted = this.#index.schema.hasFrequencies ? frequency : 1;
    return this.#scorer.term(this.#corpus, rarity, counted, length);
  }

  /** By document: its place among these, plus 1. */
  #placesOf(documents: Int32Array): Int32Array {
    if (this.#placed === documents) return this.#places;
    this.#forgetPlaces();
    const places = placeScratch.take(this.#index.keys.lastId + 1);
    for (let i = 0; i < documents.length; i++) places[documents[i] as number] = i + 1;
    this.#placed = documents;
    this.#places = places;
    return places;
  }

  #forgetPlaces(): void {
    const placed = this.#placed;
    const places = this.#places;
    for (let i = 0; i < placed.length; i++) places[placed[i] as number] = 0;
  }

  /** Adds to the sums. Of the terms that fit a pattern, the first that a document has counts. */
  #addTerm(node: TermNode, documents: Int32Array): void {
    const { filter, counts, weight } = node;
    const known = new Map<string, number>(counts);
    this.#budget.put(counts.length);
    const rarityOf = (term: string): number =>
      this.#scorer.rarity(this.#corpus, known.get(term) ?? 0);
    if (filter.kind === 'text' && this.#addByRecords(filter, weight, documents, rarityOf)) return;
    const places = this.#placesOf(documents);
    const lists = termLists(this.#index, this.#matcher, filter, this.#budget);
    const isScored = lists.length > 1 ? temporary(Uint8Array, documents.length) : null;
    const postings = lists.reduce((sum, { count }) => sum + count, 0);
    this.#budget.spendSteps(
      Math.min(postings, documents.length) * SCORE_STEPS + (isScored?.length ?? 0),
    );
    for (const list of lists) {
      const rarity = rarityOf(list.text);
      const { documents: found, frequencies, count } = list.read(documents);
      for (let i = 0; i < count; i++) {
        const document = found[i] as number;
        const place = (places[document] as number) - 1;
        if (place === -1 || (isScored !== null && isScored[place] === 1)) continue;
        if (isScored !== null) isScored[place] = 1;
        const frequency = frequencies === undefined ? 1 : (frequencies[i] as number);
        this.#sums.add(place, weight * this.#term(rarity, frequency, document));
      }
    }
  }

  /** Returns false if the posting lists are quicker. */
  #addByRecords(
    filter: TextFilter,
    weight: number,
    documents: Int32Array,
    rarityOf: (term: string) => number,
  ): boolean {
    const { text, keys } = this.#index;
    if (text === null) return false;
    const terms = this.#matcher.termsOf(filter);
    if (!prefersRecords(text, documents.length, keys.size, terms.rereading)) return false;
    const { dictionary } = text.vocabulary;
    const rarities: number[] = [];
    for (let i = 0; i < documents.length; i++) {
      const document = documents[i] as number;
      const words = wordsOf(text, document, this.#budget);
      terms.chargeFor(words.count);
      const first = terms.firstIn(words);
      if (first === null) continue;
      const { rank, places } = first;
      rarities[rank] ??= rarityOf(dictionary.text(terms.ids[rank] as number));
      const frequency = terms.frequency(words, rank, places);
      this.#sums.add(i, weight * this.#term(rarities[rank], frequency, document));
    }
    return true;
  }
}

function isTerm(node: ScoreNode): node is TermNode {
  return node.kind === 'term';
}

function hasOnlyTerms(node: ScoreNode): boolean {
  return node.kind === 'term' || (node.kind === 'or' && node.parts.every(hasOnlyTerms));
}
