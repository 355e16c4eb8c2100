import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { Budget } from '../../budget/budget.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { SearchContext } from '../context.ts';
import { parseQuery as parseAtLevel3 } from '../level-3/parser.ts';
import { type Recorder, recorded } from '../profile/recorder.ts';
import { temporary, temporaryCopy } from '../tables/workspace.ts';
import { Matcher } from './matcher.ts';
import type { QueryOptions } from './options.ts';
import { parseQuery } from './parser.ts';
import { lowest } from './ranking.ts';
import { type Parts, Scoring, statisticsOf } from './scoring.ts';
import type { Statistics } from './statistics.ts';
import { type Distance, NOTHING, type Query } from './syntax.ts';

/**
 * The documents that match a query, in an index that is up to date. Their ids differ between nodes, so no
 * reply or charge may depend on an id, or on the order of {@link documents}.
 */
export class Matches {
  readonly index: SearchIndex;
  readonly query: Query;
  readonly matcher: Matcher;
  readonly #options: QueryOptions;
  readonly #budget: Budget;
  readonly #recorder: Recorder | undefined;
  #documents: Int32Array | null = null;
  #statistics: Statistics | null = null;

  constructor(
    index: SearchIndex,
    options: QueryOptions,
    { keyspace, budget, recorder }: SearchContext,
  ) {
    const parse = keyspace.level < FOURTH_LEVEL ? parseAtLevel3 : parseQuery;
    this.index = index;
    this.query = parse(index.schema, options, budget);
    this.matcher = new Matcher(index, budget);
    this.#options = options;
    this.#budget = budget;
    this.#recorder = recorder;
    recorder?.queries.push(this);
    if (keyspace.level >= FOURTH_LEVEL) this.matcher.estimates.checkPatterns(this.query.filter);
  }

  /** With KNN, the nearest of this group. */
  get documents(): Int32Array {
    this.#documents ??= recorded(this.#recorder, 'Index', () => this.find());
    return this.#documents;
  }

  key(document: number): string {
    return this.index.keys.text(document);
  }

  /** When the document was last written. Like its key, it is the same on all nodes of its group. */
  version(document: number): number {
    return this.index.versions.get(document);
  }

  /** Of some or all of the matches. */
  scores(documents: Int32Array): Float64Array {
    return Scoring.scores(this.#scored, documents, () => this.statistics());
  }

  /** What this group adds to the statistics that the scores need. */
  statistics(): Statistics {
    this.#statistics ??= statisticsOf(this.#scored);
    return this.#statistics;
  }

  /** NaN for a document that has no vector within the radius. */
  distances(distance: Distance, documents: Int32Array): Float64Array {
    const all = this.matcher.distances(distance, documents);
    return all.map((one) => (one <= distance.radius ? one : Number.NaN));
  }

  /**
   * The `count` documents with the lowest ranks, in no order; NaN is above all numbers. As in Redis, the one
   * that was written first wins among equals, or the one written last. After that the lower key does.
   */
  first(
    documents: Int32Array,
    ranks: Float64Array | null,
    count: number,
    newestFirst = false,
  ): number[] {
    const { index } = this;
    const byVersion = (some: Int32Array, wanted: number): number[] => {
      const versions = index.versions.gather(some, temporary(Float64Array, some.length));
      if (newestFirst) for (let i = 0; i < some.length; i++) versions[i] = -(versions[i] as number);
      return lowest(index, some, versions, wanted);
    };
    this.#budget.look(documents.length);
    const copy = temporaryCopy(documents);
    return ranks === null ? byVersion(copy, count) : lowest(index, copy, ranks, count, byVersion);
  }

  /** A sorted copy: by version, and then by key. */
  inWrittenOrder(documents: Int32Array): Int32Array {
    const { keys, versions } = this.index;
    this.#budget.sort(documents.length);
    this.#budget.answer(documents.length);
    return documents
      .slice()
      .sort((a, b) => versions.get(a) - versions.get(b) || (keys.text(a) < keys.text(b) ? -1 : 1));
  }

  /** A `*` before KNN adds nothing to a score. */
  get #scored(): Parts {
    const { index, matcher, query } = this;
    const filter = query.nearest !== null && query.filter.kind === 'all' ? NOTHING : query.filter;
    return { index, matcher, budget: this.#budget, options: this.#options, filter };
  }

  find(): Int32Array {
    const { filter, nearest } = this.query;
    const matches = this.matcher.matches(filter);
    if (nearest === null) return matches;
    const { postings } = this.index.field(nearest.distance.field);
    const distances = this.matcher.distances(nearest.distance, matches);
    // Among equals the lower key has won below feature level 5, except in FT.HYBRID.
    const chosen =
      this.#options.isHybrid || this.index.schema.level >= FIFTH_LEVEL
        ? this.first(matches, distances, nearest.count)
        : lowest(this.index, matches, distances, nearest.count);
    return Int32Array.from(chosen.filter((document) => postings.has(document)));
  }
}
