import type { Budget } from '../../budget/budget.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { unquote } from '../../keyspace/json/values.ts';
import { formatDouble } from '../../resp/numbers.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import {
  type Allowance,
  type Document,
  documentAllowance,
  extract,
  textsAt,
} from '../contents/extract.ts';
import { documentLimit, isUnlimited, UNLIMITED } from '../contents/limits.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { SearchContext } from '../context.ts';
import { excerpt, refuse, unsupported } from '../errors.ts';
import type { SearchRequest } from '../request.ts';
import type { Hit, LoadedHit, Pair, Results } from '../results.ts';
import { type Field, readPath, type Source } from '../schema.ts';
import { Matcher } from './matcher.ts';
import { parseQuery } from './parser.ts';
import { contenders, lowest, textRanks } from './ranking.ts';
import type { Query } from './syntax.ts';

/** Memory of a hit, and of its place in both forms of the reply. */
const HIT_BYTES = 160;
const ROW_BYTES = 600;
/** Redis shows so many digits of a distance. */
const DISTANCE_DIGITS = 12;

/** One FT.SEARCH on an index that is up to date. */
export class Search {
  readonly #index: SearchIndex;
  readonly #request: SearchRequest;
  readonly #budget: Budget;
  readonly #documentLimit: number;
  readonly #query: Query;
  readonly #matcher: Matcher;
  readonly #sortBy: Field | 'distance' | null;
  readonly #returned: readonly (readonly [name: string, Source | 'distance'])[];

  constructor(index: SearchIndex, request: SearchRequest, { keyspace, budget }: SearchContext) {
    this.#documentLimit = isUnlimited(keyspace, budget) ? UNLIMITED : documentLimit(keyspace);
    this.#index = index;
    this.#request = request;
    this.#budget = budget;
    this.#query = parseQuery(index.schema, request, budget);
    this.#matcher = new Matcher(index, budget);
    this.#sortBy = request.sortBy === null ? null : this.#sortable(request.sortBy);
    const implied = [
      this.#query.distance?.name,
      request.sortBy,
      index.schema.on === 'JSON' ? '$' : null,
    ];
    const returned =
      request.returned ?? new Map(implied.flatMap((name) => (name ? [[name, name]] : [])));
    this.#returned = Array.from(returned, ([name, source]) => [name, this.#source(source)]);
  }

  results(): Results {
    const { filter, distance, nearest } = this.#query;
    if (filter.kind === 'all' && nearest === null && this.#sortBy === null) return this.#listing();
    const matches = this.#matcher.matches(filter);
    if (distance === null || nearest === null)
      return { total: matches.length, nearest, hits: this.#hits(this.#first(matches)) };
    const { postings } = this.#index.field(distance.field);
    const distances = this.#matcher.distances(distance, matches);
    const chosen = lowest(this.#index, matches, distances, nearest).filter((document) =>
      postings.has(document),
    );
    return { total: chosen.length, nearest, hits: this.#hits(chosen) };
  }

  readonly load = ({ key, sortKey, distance }: Hit): LoadedHit => {
    const content: Pair[] = [];
    const hit = { key, sortKey, distance, content };
    this.#budget.put(1, ROW_BYTES);
    if (!this.#request.hasContent) return hit;
    const document = this.#index.document(key);
    const add = (name: string, value: string | undefined): void => {
      this.#budget.put(1, HIT_BYTES + (value?.length ?? 0));
      if (value !== undefined) content.push([name, value]);
    };
    for (const [name, source] of this.#returned) {
      if (source !== 'distance') add(name, this.#valueAt(document, source));
      else if (distance !== null)
        add(name, formatDouble(Number(distance.toPrecision(DISTANCE_DIGITS))));
    }
    if (this.#request.returned === null && document instanceof HashValue) {
      const present = content.map(([name]) => name);
      document.forEach((name, value) => {
        if (!present.includes(name)) add(name, value);
      });
    }
    return hit;
  };

  /** `*` in the order of the keys costs by its page. */
  #listing(): Results {
    const { keys, isVisible } = this.#index;
    const { offset, limit } = this.#request;
    const total = this.#index.count().documents;
    this.#budget.look(Math.min(total, SLOTS) + keys.size - total);
    return { total, nearest: null, hits: this.#hits(keys.firstWhere(offset + limit, isVisible)) };
  }

  /** What reading one document takes is free again before the next. */
  #allowance(): Allowance {
    return { budget: this.#budget, memory: documentAllowance(this.#documentLimit).memory };
  }

  #valueAt(document: Document, source: Source): string | undefined {
    const texts = textsAt(document, source, this.#allowance());
    const [first] = texts;
    if (first === undefined || source.path === null) return first;
    if (this.#request.dialect > 2) return `[${texts.join(',')}]`;
    return first[0] === '"' ? unquote(first) : first;
  }

  #source(name: string): Source | 'distance' {
    const { fields, on } = this.#index.schema;
    if (name === this.#query.distance?.name) return 'distance';
    return (
      fields.get(name) ?? {
        identifier: name,
        path: on === 'JSON' && name[0] === '$' ? readPath(name) : null,
      }
    );
  }

  #sortable(name: string): Field | 'distance' {
    if (name === this.#query.distance?.name) return 'distance';
    const field =
      this.#index.schema.fields.get(name) ??
      refuse(`Property \`${excerpt(name)}\` not loaded nor in schema`);
    return field.type === 'GEO' || field.type === 'VECTOR'
      ? unsupported(`SORTBY a ${field.type} field`)
      : field;
  }

  /** At least those up to the end of the page. */
  #first(matches: Int32Array): number[] {
    const { offset, limit, isDescending } = this.#request;
    if (limit === 0) return [];
    if (this.#sortBy === null) return this.#index.keys.firstOf(matches, offset + limit);
    const by = this.#sortBy;
    const isOrdered = by !== 'distance' && (hasNumbers(by) || by.flags.has('SORTABLE'));
    const front = { count: offset + limit, fromEnd: isDescending };
    const few = isOrdered
      ? contenders(this.#index, this.#index.field(by), matches, front)
      : matches;
    const scores = this.#scores(by, few);
    if (scores === null) return Array.from(matches);
    if (isDescending) for (let i = 0; i < scores.length; i++) scores[i] = -(scores[i] as number);
    return lowest(this.#index, few, scores, offset + limit);
  }

  /** Null: the values are only in the documents. */
  #scores(by: Field | 'distance', documents: Int32Array): Float64Array | null {
    const { distance } = this.#query;
    this.#budget.look(documents.length);
    if (by === 'distance') return distance && this.#matcher.distances(distance, documents);
    const { postings, sortTexts } = this.#index.field(by);
    if (sortTexts !== null) return textRanks(sortTexts, documents);
    if (!hasNumbers(by)) return null;
    return postings.firstOfEach(documents);
  }

  #hits(documents: readonly number[]): Hit[] {
    const by = this.#sortBy;
    this.#budget.put(documents.length, HIT_BYTES);
    this.#budget.sort(documents.length);
    // By key, so that a budget runs out at the same document on every node.
    const ordered = Int32Array.from(
      this.#index.keys.firstOf(Int32Array.from(documents), documents.length),
    );
    const distances = this.#scores('distance', ordered);
    return Array.from(ordered, (document, i) => {
      const key = this.#index.keys.text(document);
      const distance = Number.isNaN(distances?.[i]) ? null : (distances?.[i] ?? null);
      this.#budget.spendBytes(key.length);
      return {
        key,
        distance,
        sortKey: by === 'distance' ? distance : by && this.#sortKey(by, document, key),
      };
    });
  }

  #sortKey(field: Field, document: number, key: string): Hit['sortKey'] {
    const index = this.#index;
    const { postings } = index.field(field);
    if (hasNumbers(field)) return postings.has(document) ? postings.firstOf(document) : null;
    const values = extract(index.schema, field, index.document(key), this.#allowance());
    this.#budget.spendBytes(values?.sortText?.length ?? 0);
    return values?.sortText ?? values?.numbers?.[0] ?? null;
  }
}

function hasNumbers({ type, flags }: Field): boolean {
  return type === 'NUMERIC' && (flags.has('SORTABLE') || !flags.has('NOINDEX'));
}
