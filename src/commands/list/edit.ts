import { ListValue } from '../../keyspace/list/value.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { verbatim } from '../feed/key-effects.ts';
import { lrem as lremEffect } from '../feed/number-effects.ts';
import { chargesWholeValue } from '../level-1/data-rules.ts';
import { findAs, noteChange } from '../lookup.ts';
import {
  KEY_DELETED,
  KEY_INSERTED,
  oweCompaction,
  readSpan,
  resolveSpan,
  type Span,
  spendEdit,
  spendSearch,
} from './read.ts';

interface InsertRequest {
  readonly key: string;
  readonly where: 'before' | 'after';
  readonly pivot: string;
  readonly element: string;
}

function parseInsert(args: Args): InsertRequest | ErrorReply {
  const before = args.is(2, 'BEFORE');
  if (!before && !args.is(2, 'AFTER')) return SYNTAX_ERROR;
  const where = before ? 'before' : 'after';
  return { key: args.string(1), where, pivot: args.string(3), element: args.string(4) };
}

function runInsert(context: RunContext, request: InsertRequest): Reply {
  const { db } = context;
  const { key, where, pivot, element } = request;
  const list = findAs(db, key, ListValue);
  if (isError(list)) return list;
  if (list === undefined) return 0;
  const i = list.indexOf(pivot);
  spendSearch(context, i === -1 ? list.size : i + 1, pivot);
  spendEdit(context, list);
  if (i === -1) return -1;
  list.insert(i, element, where);
  db.touch(key);
  return list.size;
}

interface RemoveRequest {
  readonly key: string;
  /** Maximum number of elements to remove, from the tail if negative; 0: all. */
  readonly count: number;
  readonly element: string;
}

function parseRemove(args: Args): RemoveRequest | ErrorReply {
  const count = readNumber(args, 2);
  if (isError(count)) return count;
  return { key: args.string(1), count, element: args.string(3) };
}

function runRemove(context: RunContext, { key, count, element }: RemoveRequest): Reply {
  const { db } = context;
  const list = findAs(db, key, ListValue);
  if (isError(list)) return list;
  if (list === undefined) return 0;
  const searched = chargesWholeValue(context.keyspace)
    ? list.size
    : searchedFor(list, element, count);
  spendSearch(context, searched, element);
  spendEdit(context, list, searched);
  const { nodes } = list;
  const limit = count === 0 ? Number.POSITIVE_INFINITY : Math.abs(count);
  const removed = list.removeMatches(element, limit, count < 0 ? 'tail' : 'head');
  if (list.nodes < nodes) oweCompaction(context, list);
  if (removed > 0) noteChange(db, key, list, removed);
  return removed;
}

/** LREM looks ahead for its matches in this part of a list only, so that little is searched twice. */
const NEAR_PART: number = 1 / 4;

/** At most how many elements LREM compares. */
function searchedFor(list: ListValue, element: string, count: number): number {
  if (count === 0 || list.nodes === 1) return list.size;
  const start = count < 0 ? 'tail' : 'head';
  const limit = Math.abs(count);
  const within = Math.ceil(list.size * NEAR_PART);
  const last = list.positions({ element, start, skip: limit - 1, limit: 1, within })[0];
  if (last === undefined) return list.size;
  return start === 'head' ? last + 1 : list.size - last;
}

interface TrimRequest extends Span {
  readonly key: string;
}

function parseTrim(args: Args): TrimRequest | ErrorReply {
  const span = readSpan(args);
  return isError(span) ? span : { key: args.string(1), ...span };
}

function runTrim(context: RunContext, request: TrimRequest): Reply {
  const { db } = context;
  const { key } = request;
  const list = findAs(db, key, ListValue);
  if (isError(list)) return list;
  if (list === undefined) return OK;
  const { size } = list;
  const { from, to } = resolveSpan(request, size);
  spendEdit(context, list, size - (to - from));
  list.keep(from, to);
  noteChange(db, key, list, size - list.size);
  return OK;
}

export const linsert: DataCommand = dataCommand<InsertRequest>({
  name: 'linsert',
  kind: 'write',
  arity: 5,
  flags: ['write', 'denyoom'],
  keys: KEY_INSERTED,
  group: 'list',
  since: '2.2.0',
  summary: 'Inserts an element before or after the first occurrence of the pivot.',
  complexity: 'O(N) for N elements before the pivot',
  syntax: 'key <BEFORE | AFTER> pivot element',
  effect: verbatim,
  parse: parseInsert,
  run: runInsert,
});

export const lrem: DataCommand = dataCommand<RemoveRequest>({
  name: 'lrem',
  kind: 'write',
  arity: 4,
  flags: ['write'],
  keys: KEY_DELETED,
  group: 'list',
  since: '1.0.0',
  summary: 'Removes occurrences of an element from a list.',
  complexity: 'O(N+M) for a list of N elements of which M are removed',
  syntax: 'key count element',
  effect: lremEffect,
  parse: parseRemove,
  run: runRemove,
});

export const ltrim: DataCommand = dataCommand<TrimRequest>({
  name: 'ltrim',
  kind: 'write',
  arity: 4,
  flags: ['write'],
  keys: KEY_DELETED,
  group: 'list',
  since: '1.0.0',
  summary: 'Removes from a list all elements outside a range.',
  complexity: 'O(N) for N elements removed',
  syntax: 'key start stop',
  effect: verbatim,
  parse: parseTrim,
  run: runTrim,
});
