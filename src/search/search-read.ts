import { type FeatureLevel, FIFTH_LEVEL, NEWEST_LEVEL } from '../base/feature-level.ts';
import type { SearchLimits } from '../keyspace/limits.ts';
import { placeOf, stampOf } from '../keyspace/tables/write-order.ts';
import { replyBytes } from '../resp/encoder.ts';
import { parseDouble } from '../resp/numbers.ts';
import type { Reply } from '../resp/reply.ts';
import type { SearchIndex } from './contents/search-index.ts';
import type { SearchContext } from './context.ts';
import { noSuchIndex, refuse } from './errors.ts';
import type { IndexHead, IndexRead } from './index-read.ts';
import type { QueryOptions } from './query/options.ts';
import { Search } from './query/search.ts';
import { SearchRequest } from './request.ts';
import { type LoadedHit, type Pair, pageOf, searchReply, sortKeyText } from './results.ts';

/** A group's part is one string, in which a byte may take six. */
const MAX_PART_BYTES: number = 80 * 1024 ** 2;

/** JSON has no infinity, so numbers travel as sort keys. */
type Row = readonly [
  key: string,
  sortKey: string | null,
  distance: string | null,
  content: readonly Pair[],
];

interface SearchPart {
  readonly total: number;
  readonly nearest: number | null;
  readonly rows: readonly Row[];
  /** Of each row. A group at feature level 3 has none, and orders by key. */
  readonly ranks?: readonly (readonly [score: string | null, version: number])[];
  /** From feature level 5 on: the place of each row's write in its entry. */
  readonly places?: readonly number[];
}

/** FT.SEARCH. */
export class SearchRead implements IndexRead<SearchPart> {
  readonly command = 'ft.search';
  readonly partSchema = 'searchPart';
  readonly request: SearchRequest;
  readonly index: string;
  readonly timeout: number;
  readonly queries: readonly QueryOptions[];
  readonly unknownIndex: string;

  constructor(words: readonly string[], level: FeatureLevel = NEWEST_LEVEL) {
    this.request = new SearchRequest(words, level);
    this.index = this.request.index;
    this.timeout = this.request.options.timeout;
    this.queries = [this.request.options];
    this.unknownIndex = noSuchIndex(this.index);
  }

  configure(settings: SearchLimits): void {
    this.request.configure(settings);
  }

  reply(index: SearchIndex, context: SearchContext): Reply {
    const search = new Search(index, this.request, context);
    const results = search.results();
    return searchReply(this.request, results.total, search.load(pageOf(this.request, results)));
  }

  part(index: SearchIndex, context: SearchContext): SearchPart {
    const { request } = this;
    const search = new Search(index, request, context);
    const results = search.results();
    const { total, nearest, hits } = results;
    // Which of its nearest are on the page of another order depends on those of the other groups.
    const wanted = nearest !== null && request.sortBy !== null ? hits : pageOf(request, results, 0);
    let bytes = 0;
    const rows = search.load(wanted).map(({ key, sortKey, distance, content }): Row => {
      const row: Row = [key, sortKeyText(sortKey), sortKeyText(distance), content];
      bytes += replyBytes(row);
      return row;
    });
    if (bytes > MAX_PART_BYTES)
      refuse(
        `ERR the results of one group exceed ${MAX_PART_BYTES} bytes. Use a smaller LIMIT, or RETURN`,
      );
    if (request.isByKey) return { total, nearest, rows };
    const ranks = wanted.map(
      ({ score, version }) => [sortKeyText(score), Math.floor(version)] as const,
    );
    if (context.keyspace.level < FIFTH_LEVEL) return { total, nearest, rows, ranks };
    return { total, nearest, rows, ranks, places: wanted.map(({ version }) => placeOf(version)) };
  }

  merge(_head: IndexHead, parts: readonly SearchPart[]): Reply {
    const nearest = parts[0]?.nearest ?? null;
    const total = Math.min(
      parts.reduce((sum, part) => sum + part.total, 0),
      nearest ?? Number.POSITIVE_INFINITY,
    );
    const hits = parts.flatMap(({ rows, ranks, places }) =>
      rows.map(([key, sortKey, distance, content], i): LoadedHit => {
        const [score = null, version = 0] = ranks?.[i] ?? [];
        return {
          key,
          version: stampOf(version, places?.[i] ?? 0),
          score: Number(sortKeyIn(score)),
          sortKey: sortKeyIn(sortKey),
          distance: Number(sortKeyIn(distance)),
          content,
        };
      }),
    );
    const ordersNearestByKey = parts.some(({ places }) => places === undefined);
    const page = pageOf(this.request, { total, nearest, ordersNearestByKey, hits });
    return searchReply(this.request, total, page);
  }
}

function sortKeyIn(text: string | null): LoadedHit['sortKey'] {
  return text && (text[0] === '#' ? (parseDouble(text.slice(1)) ?? null) : text.slice(1));
}
