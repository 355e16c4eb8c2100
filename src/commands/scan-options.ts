import { FIRST_LEVEL } from '../base/feature-level.ts';
import type { Budget } from '../budget/budget.ts';
import { SCAN_POSITIONS } from '../keyspace/tables/key-table.ts';
import type { Args } from '../resp/args.ts';
import { ErrorReply, isError } from '../resp/reply.ts';
import { readNumber } from './args.ts';
import type { RunContext } from './command.ts';
import { SYNTAX_ERROR } from './errors.ts';
import { Glob } from './glob.ts';

/** Options of all SCAN commands. */
export interface ScanOptions {
  /** Undefined: everything. */
  readonly pattern: string | undefined;
  /** Approximate number of elements to visit. */
  readonly count: number;
  /** `SCAN … TYPE`, in lower case. */
  readonly type: string | undefined;
  /** False with `HSCAN … NOVALUES` and `ZSCAN … NOSCORES`. */
  readonly values: boolean;
}

/** Arguments of `HSCAN`, `SSCAN` and `ZSCAN`. */
export interface ElementScan {
  readonly key: string;
  readonly cursor: number;
  /** An error in them is reported only if the key exists and has the right type. */
  readonly options: ScanOptions | ErrorReply;
}

const DEFAULT_COUNT = 10;
const MAX_UINT64 = 18446744073709551615n;

const INVALID_CURSOR: ErrorReply = new ErrorReply('ERR invalid cursor');

/** Any unsigned 64-bit integer. Cursors issued here are below 2^53, so others may be rounded. */
export function readCursor(args: Args, i: number): number | ErrorReply {
  const text = args.string(i);
  if (!/^\d{1,20}$/.test(text) || BigInt(text) > MAX_UINT64) return INVALID_CURSOR;
  return Number(text);
}

/** `[MATCH pattern] [COUNT count]` and, depending on `extra`, `[TYPE type]` or `[NOVALUES]`. */
export function readScanOptions(
  args: Args,
  from: number,
  extra: 'TYPE' | 'NOVALUES' | 'NOSCORES' | null,
): ScanOptions | ErrorReply {
  let pattern: string | undefined;
  let count = DEFAULT_COUNT;
  let type: string | undefined;
  let values = true;
  for (let i = from; i < args.count; i++) {
    const isLast = i + 1 >= args.count;
    if (args.is(i, 'COUNT') && !isLast) {
      const value = readNumber(args, ++i);
      if (isError(value)) return value;
      if (value < 1) return SYNTAX_ERROR;
      count = value;
    } else if (args.is(i, 'MATCH') && !isLast) {
      pattern = args.string(++i);
    } else if (extra === 'TYPE' && args.is(i, 'TYPE') && !isLast) {
      type = args.string(++i).toLowerCase();
    } else if (extra !== null && extra !== 'TYPE' && args.is(i, extra)) {
      values = false;
    } else {
      return SYNTAX_ERROR;
    }
  }
  return { pattern: pattern === '*' ? undefined : pattern, count, type, values };
}

/** A collection that can be scanned from one position to the next: see `KeyTable.scan`. */
interface Scannable<E extends unknown[]> {
  scan(position: number, visit: (...element: E) => void): number;
}

/** Maximum buckets per call for each requested element: many may be empty. */
const BUCKETS_PER_ELEMENT = 10;

/** Visits about `count` elements of `source` from `cursor` on. Returns the next cursor; 0 at the end. */
export function scanSome<E extends unknown[]>(
  source: Scannable<E>,
  { cursor, count }: { readonly cursor: number; readonly count: number },
  visit: (...element: E) => void,
): string {
  let position = cursor % SCAN_POSITIONS;
  let visited = 0;
  let buckets = 0;
  const meet = (...element: E): void => {
    visited++;
    visit(...element);
  };
  do {
    position = source.scan(position, meet);
    buckets++;
  } while (position !== 0 && visited < count && buckets < count * BUCKETS_PER_ELEMENT);
  return String(position);
}

/** At level 1 pages may differ between nodes, so they must not use up the entry's own budget. */
export function scanBudget({ keyspace, budget }: RunContext): Budget {
  return keyspace.level === FIRST_LEVEL ? budget.aside : budget;
}

/** Returns a filter that tells by name whether an element belongs in the reply. */
export function filterOf(budget: Budget, pattern: string | undefined): (name: string) => boolean {
  const glob = pattern === undefined ? undefined : new Glob(pattern, budget);
  return (name) => {
    if (glob?.matches(name) === false) return false;
    budget.answer(1);
    return true;
  };
}

export function readElementScan(
  args: Args,
  extra: 'NOVALUES' | 'NOSCORES' | null,
): ElementScan | ErrorReply {
  const cursor = readCursor(args, 2);
  if (isError(cursor)) return cursor;
  return { key: args.string(1), cursor, options: readScanOptions(args, 3, extra) };
}
