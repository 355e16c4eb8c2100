import { formatDouble } from '../resp/numbers.ts';
import { DoubleReply, MapReply, ProtocolReply, type Reply, SimpleString } from '../resp/reply.ts';
import type { SearchRequest } from './request.ts';

export type Pair = readonly [name: string, value: string];

export interface Hit {
  readonly key: string;
  /** When its group has last written it: an entry, and a fraction for the place in that. */
  readonly version: number;
  readonly score: number;
  /** What SORTBY orders by; null: the document lacks it, or there is no SORTBY. */
  readonly sortKey: string | number | null;
  /** From the query's vector, or null. */
  readonly distance: number | null;
}

/** What one group, or all, have found. */
export interface Results<T extends Hit = Hit> {
  readonly total: number;
  /** The K of a KNN query. */
  readonly nearest: number | null;
  /** Below feature level 5, the key alone decides among equal distances. */
  readonly ordersNearestByKey?: boolean;
  /** In no order: at least those up to the end of the requested page, or the K nearest. */
  readonly hits: readonly T[];
}

export interface LoadedHit extends Hit {
  readonly content: readonly Pair[];
}

/** Null comes last in both directions. */
function compare(a: Hit['sortKey'], b: Hit['sortKey'], direction = 1): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? 1 : -1;
  return a < b ? -direction : direction;
}

/** The order of a reply is the same on every node. As in Redis, the order of writing breaks ties. */
export function pageOf<T extends Hit>(
  request: SearchRequest,
  { hits, nearest, ordersNearestByKey }: Results<T>,
  from: number = request.offset,
): T[] {
  const { sortBy, isDescending, offset, limit } = request;
  let sorted = [...hits];
  if (nearest !== null)
    sorted = sorted
      .sort(
        (a, b) =>
          compare(a.distance, b.distance) ||
          (ordersNearestByKey ? 0 : a.version - b.version) ||
          compare(a.key, b.key),
      )
      .slice(0, nearest);
  const direction = isDescending ? -1 : 1;
  if (nearest === null || sortBy !== null)
    sorted.sort(
      (a, b) =>
        (sortBy === null ? compare(b.score, a.score) : compare(a.sortKey, b.sortKey, direction)) ||
        compare(a.version, b.version, direction) ||
        compare(a.key, b.key),
    );
  return sorted.slice(from, offset + limit);
}

/** As WITHSORTKEYS shows it. */
export function sortKeyText(value: Hit['sortKey']): string | null {
  if (value === null) return null;
  return typeof value === 'number' ? `#${formatDouble(value)}` : `$${value}`;
}

export function namedValues(values: Readonly<Record<string, Reply>>): MapReply {
  return new MapReply(
    Object.entries(values).map(([name, value]) => [new SimpleString(name), value]),
  );
}

export function searchReply(
  { hasContent, hasScores, hasSortKeys }: SearchRequest,
  total: number,
  page: readonly LoadedHit[],
): Reply {
  const flat: Reply[] = [total];
  const results = page.map(({ key, score, sortKey, content }) => {
    const row: Record<string, Reply> = { id: key };
    if (hasScores) row['score'] = new DoubleReply(score);
    if (hasSortKeys) row['sortkey'] = sortKeyText(sortKey);
    if (hasContent) row['extra_attributes'] = new MapReply(content);
    flat.push(...Object.values(row));
    row['values'] = [];
    return namedValues(row);
  });
  const format = new SimpleString('STRING');
  return new ProtocolReply(
    flat,
    namedValues({ attributes: [], format, results, total_results: total, warning: [] }),
  );
}
