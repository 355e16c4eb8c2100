import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Budget } from '../../budget/budget.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { extract } from '../contents/extract.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { SearchContext } from '../context.ts';
import { refuse, sortPropertyText, unsupported } from '../errors.ts';
import { type Recorder, recorded } from '../profile/recorder.ts';
import type { SearchRequest } from '../request.ts';
import type { Hit, LoadedHit, Results } from '../results.ts';
import type { Field } from '../schema.ts';
import { Content, HIT_BYTES, KEY } from './content.ts';
import { Matches } from './matches.ts';
import { contenders, lowest, textRanks } from './ranking.ts';
import type { Distance } from './syntax.ts';

type Order = Field | Distance | typeof KEY;

/** To make hits of so many more matches than the page needs is cheaper than to score twice. */
const FEW_MATCHES = 16;

/** A hit in this node's index. */
interface OwnHit extends Hit {
  readonly document: number;
  /** Those of the query; NaN where it has none. */
  readonly distances: readonly number[];
}

/** One FT.SEARCH on an index that is up to date. */
export class Search {
  readonly #index: SearchIndex;
  readonly #request: SearchRequest;
  readonly #budget: Budget;
  readonly #matches: Matches;
  readonly #sortBy: Order | null;
  readonly #content: Content;
  readonly #recorder: Recorder | undefined;

  constructor(index: SearchIndex, request: SearchRequest, context: SearchContext) {
    this.#index = index;
    this.#request = request;
    this.#budget = context.budget;
    this.#recorder = context.recorder;
    this.#matches = new Matches(index, request.options, context);
    this.#sortBy = request.sortBy === null ? null : this.#sortable(request.sortBy);
    this.#content = new Content(this.#matches, request, context);
  }

  results(): Results<OwnHit> {
    const { filter, nearest } = this.#matches.query;
    if (filter.kind === 'all' && nearest === null && this.#isListing) return this.#listing();
    const { documents } = this.#matches;
    const hits = recorded(this.#recorder, 'Sorter', () =>
      this.#hits(nearest === null ? this.#first(documents) : Array.from(documents)),
    );
    return {
      total: documents.length,
      nearest: nearest?.count ?? null,
      ordersNearestByKey: this.#index.schema.level < FIFTH_LEVEL,
      hits,
    };
  }

  /** Reads what the reply shows of these hits. */
  load(hits: readonly OwnHit[]): LoadedHit[] {
    const { matcher, query } = this.#matches;
    if (this.#request.highlight !== null && this.#request.hasContent)
      matcher.estimates.checkPlaces(
        query.filter,
        Int32Array.from(hits, (hit) => hit.document),
      );
    return recorded(this.#recorder, 'Loader', () =>
      hits.map(({ document, key, version, score, sortKey, distance, distances }) => {
        const content = this.#content.of(document, key, distances);
        return { key, version, score, sortKey, distance, content };
      }),
    );
  }

  /** Whether the keys alone, ascending, decide the page. */
  get #isListing(): boolean {
    const { isByKey, isDescending, limit } = this.#request;
    if (this.#sortBy === null) return isByKey || limit === 0;
    return this.#sortBy === KEY && !isDescending;
  }

  /** `*` in the order of the keys costs by its page. */
  #listing(): Results<OwnHit> {
    const { keys, isVisible } = this.#index;
    const { offset, limit } = this.#request;
    const total = this.#index.count().documents;
    this.#budget.look(Math.min(total, SLOTS) + keys.size - total);
    const page = (): OwnHit[] => this.#hits(keys.firstWhere(offset + limit, isVisible));
    return { total, nearest: null, hits: recorded(this.#recorder, 'Index', page) };
  }

  #sortable(name: string): Order {
    const distance = this.#matches.query.distances.find((one) => one.name === name);
    const field = this.#index.schema.fields.get(name);
    if (distance !== undefined) return distance;
    if (field === undefined && name === KEY && !this.#request.isByKey) return KEY;
    if (field === undefined) refuse(`Property ${sortPropertyText(name)} not loaded nor in schema`);
    return field.type === 'GEO' || field.type === 'VECTOR'
      ? unsupported(`SORTBY a ${field.type} field`)
      : field;
  }

  /** At least those up to the end of the page. */
  #first(matches: Int32Array): number[] {
    const { offset, limit, isDescending, isByKey } = this.#request;
    const count = offset + limit;
    const by = this.#sortBy;
    if (limit === 0) return [];
    if (this.#isListing) return this.#index.keys.firstOf(matches, count);
    // The hits are scored anyway, and their order is found then.
    if (by === null && matches.length <= count + FEW_MATCHES) return Array.from(matches);
    if (by === null)
      return this.#matches.first(matches, negated(this.#matches.scores(matches)), count);
    const few =
      isField(by) && (hasNumbers(by) || by.flags.has('SORTABLE'))
        ? contenders(this.#index, this.#index.field(by), matches, { count, fromEnd: isDescending })
        : matches;
    const ranks = this.#ranks(by, few);
    if (ranks === null) return Array.from(matches);
    if (isDescending) negated(ranks);
    return isByKey
      ? lowest(this.#index, few, ranks, count)
      : this.#matches.first(few, ranks, count, isDescending);
  }

  /** Numbers that sort like the documents. Null: the values are only in the documents. */
  #ranks(by: Order, documents: Int32Array): Float64Array | null {
    this.#budget.look(documents.length);
    if (by === KEY) return Float64Array.from(documents, this.#index.keys.ranks(documents.slice()));
    if (!isField(by)) return this.#matches.distances(by, documents);
    const { postings, sortTexts } = this.#index.field(by);
    if (sortTexts !== null) return textRanks(sortTexts, documents);
    return hasNumbers(by) ? postings.firstOfEach(documents) : null;
  }

  #hits(documents: readonly number[]): OwnHit[] {
    const matches = this.#matches;
    const { distances, nearest } = matches.query;
    const { hasScores, isByKey } = this.#request;
    const by = this.#sortBy;
    this.#budget.put(documents.length, HIT_BYTES);
    this.#budget.sort(documents.length);
    this.#budget.look(documents.length);
    // By key, so that a budget runs out at the same document on every node.
    const ordered = Int32Array.from(
      this.#index.keys.firstOf(Int32Array.from(documents), documents.length),
    );
    const columns = distances.map((distance) => matches.distances(distance, ordered));
    const isScored = hasScores || (by === null && nearest === null && !isByKey);
    const scores = isScored ? matches.scores(ordered) : null;
    return Array.from(ordered, (document, i) => {
      const key = matches.key(document);
      const own = columns.map((column) => column[i] as number);
      const distanceTo = (distance: Distance | undefined): number | null => {
        const value = own[distances.indexOf(distance as Distance)];
        return value === undefined || Number.isNaN(value) ? null : value;
      };
      this.#budget.spendBytes(key.length);
      let sortKey: Hit['sortKey'] = by === KEY ? key : null;
      if (by !== null && by !== KEY)
        sortKey = isField(by) ? this.#sortKey(by, document, key) : distanceTo(by);
      const version = isByKey ? 0 : matches.version(document);
      const distance = distanceTo(nearest?.distance ?? distances[0]);
      return { document, key, version, score: scores?.[i] ?? 0, sortKey, distance, distances: own };
    });
  }

  #sortKey(field: Field, document: number, key: string): Hit['sortKey'] {
    const index = this.#index;
    const { postings } = index.field(field);
    if (hasNumbers(field)) return postings.has(document) ? postings.firstOf(document) : null;
    const values = extract(index.schema, field, index.document(key), this.#content.allowance());
    this.#budget.spendBytes(values?.sortText?.length ?? 0);
    return values?.sortText ?? values?.numbers?.[0] ?? null;
  }
}

function isField(by: Order): by is Field {
  return by !== KEY && 'type' in by;
}

function hasNumbers({ type, flags }: Field): boolean {
  return type === 'NUMERIC' && (flags.has('SORTABLE') || !flags.has('NOINDEX'));
}

/** In place. */
function negated(numbers: Float64Array): Float64Array {
  for (let i = 0; i < numbers.length; i++) numbers[i] = -(numbers[i] as number);
  return numbers;
}
