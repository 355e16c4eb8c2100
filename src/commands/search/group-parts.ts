/** FT.SEARCH and FT.INFO in a sharded cluster: what each group answers, and how the answers become one. */

import { assert } from '../../base/assert.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import { replyBytes } from '../../resp/encoder.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import { noSuchIndex, refuse, replying, UNKNOWN_INDEX } from '../../search/errors.ts';
import { type Counts, countsOf, infoReply } from '../../search/info.ts';
import { parseQuery } from '../../search/query/parser.ts';
import { Search } from '../../search/query/search.ts';
import type { Filter } from '../../search/query/syntax.ts';
import { SearchRequest } from '../../search/request.ts';
import {
  type LoadedHit,
  type Pair,
  pageOf,
  searchReply,
  sortKeyText,
} from '../../search/results.ts';
import { readSchema } from '../../search/schema.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { bringUpToDate, currentIndex, type IndexUse } from './access.ts';
import { catalogVersion, resolveIndex } from './catalog.ts';
import { searchCommand } from './declare.ts';

/** An answer is one string, in which a byte may take six. */
const MAX_ANSWER_BYTES: number = 80 * 1024 ** 2;
const DEFINITIONS_DIFFER = new ErrorReply(
  'TRYAGAIN the index has been created, dropped or replaced, and not all groups know that yet',
);

export interface IndexPart extends IndexUse {
  /** Null for FT.INFO. */
  readonly search: SearchRequest | null;
  readonly timeout: number;
}

/** JSON has no infinity, so numbers travel as sort keys. */
type Row = readonly [
  key: string,
  sortKey: string | null,
  distance: string | null,
  content: readonly Pair[],
];

/** A group replies with this as JSON, or with `null` if it lacks the index. */
interface Answer {
  readonly name: string;
  readonly definition: string;
  readonly counts?: Counts;
  readonly total?: number;
  readonly nearest?: number | null;
  readonly rows?: readonly Row[];
}

function readPart([name = '', ...words]: readonly string[]): IndexPart {
  const search = name.toLowerCase() === 'ft.info' ? null : new SearchRequest(words);
  return {
    command: search === null ? 'ft.info' : 'ft.search',
    index: words[0] ?? '',
    search,
    timeout: search?.timeout ?? 0,
  };
}

function answer(context: RunContext, part: IndexPart): Answer | null {
  const index = currentIndex(context, part);
  if (index === undefined) return null;
  const head = {
    name: resolveIndex(context.keyspace, part.index) ?? '',
    definition: index.definition,
  };
  if (part.search === null) return { ...head, counts: countsOf(index, context.budget) };
  const search = new Search(index, part.search, context);
  const results = search.results();
  const { total, nearest, hits } = results;
  // Which of its nearest are on the page of another order depends on those of the other groups.
  const wanted =
    nearest !== null && part.search.sortBy !== null ? hits : pageOf(part.search, results, 0);
  let bytes = 0;
  const rows = wanted.map(search.load).map(({ key, sortKey, distance, content }): Row => {
    const row: Row = [key, sortKeyText(sortKey), sortKeyText(distance), content];
    bytes += replyBytes(row);
    return row;
  });
  if (bytes > MAX_ANSWER_BYTES)
    refuse(
      `ERR the results of one group exceed ${MAX_ANSWER_BYTES} bytes. Use a smaller LIMIT, or RETURN`,
    );
  return { ...head, total, nearest, rows };
}

export const indexPart: DataCommand = searchCommand<IndexPart>({
  name: 'raft.index-part',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  usesIndex: 'contents',
  since: '0.3.0',
  summary: 'Runs FT.SEARCH or FT.INFO on the keys of this group.',
  complexity: 'That of the command',
  syntax: 'command index [arg ...]',
  read: readPart,
  run: (context, part) => JSON.stringify(answer(context, part)),
});

function sortKeyIn(text: string | null): LoadedHit['sortKey'] {
  return text && (text[0] === '#' ? (parseDouble(text.slice(1)) ?? null) : text.slice(1));
}

/** `words`: the client's command, which the groups have accepted. */
export function mergeParts(words: readonly string[], replies: readonly string[]): Reply {
  const { index, search } = readPart(words);
  const answers: Answer[] = [];
  for (const text of replies) {
    const one = readPeerJson<Answer | null>(search === null ? 'infoPart' : 'searchPart', text);
    if (one instanceof Malformed) return new ErrorReply(`ERR ${one.describe("a group's answer")}`);
    if (one !== null) answers.push(one);
  }
  const [first] = answers;
  if (first === undefined)
    return new ErrorReply(search === null ? UNKNOWN_INDEX : noSuchIndex(index));
  const { name, definition, counts, nearest = null } = first;
  if (answers.filter((one) => one.definition === definition).length < replies.length)
    return DEFINITIONS_DIFFER;
  const sum = (of: (one: Answer) => number | undefined): number =>
    answers.reduce((total, one) => total + (of(one) ?? 0), 0);
  if (search === null) {
    assert(counts !== undefined, 'a group answers FT.INFO with its counts');
    for (const what of Object.keys(counts) as (keyof Counts)[])
      counts[what] = sum((one) => one.counts?.[what]);
    const fields = readPeerJson<string[]>('texts', definition);
    if (fields instanceof Malformed)
      return new ErrorReply(`ERR ${fields.describe("a group's index definition")}`);
    return replying(() => infoReply(name, readSchema(fields), counts));
  }
  const total = Math.min(
    sum((one) => one.total),
    nearest ?? Number.POSITIVE_INFINITY,
  );
  const hits = answers
    .flatMap(({ rows = [] }) => rows)
    .map(([key, sortKey, distance, content]) => ({
      key,
      sortKey: sortKeyIn(sortKey),
      distance: Number(sortKeyIn(distance)),
      content,
    }));
  return searchReply(search, total, pageOf(search, { total, nearest, hits }));
}

/** No entry after this one has changed the group's answer. Nodes may name different ones. */
export function lastChangeOf(context: RunContext, { index: name, search }: IndexPart): number {
  const { keyspace, budget } = context;
  const index = indexesOf(keyspace).find(name);
  if (index === undefined) return 0;
  if (isError(replying(() => bringUpToDate(context, index)))) return keyspace.index;
  const query = search && replying(() => parseQuery(index.schema, search, budget));
  const changedAt =
    query === null || isError(query) ? index.changedAt : lastMatchingChange(index, query.filter);
  return Math.max(
    changedAt,
    index.unseenUpTo,
    catalogVersion(keyspace),
    keyspace.crossGroup.knownFrom,
  );
}

/** A query for a tag is not disturbed by writes to documents with other tags. */
function lastMatchingChange(index: SearchIndex, filter: Filter): number {
  if (filter.kind === 'and')
    return filter.parts.reduce(
      (at, part) => Math.min(at, lastMatchingChange(index, part)),
      index.changedAt,
    );
  if (filter.kind === 'or')
    return filter.parts.reduce((at, part) => Math.max(at, lastMatchingChange(index, part)), 0);
  if (filter.kind !== 'terms' || filter.patterns.some((one) => one.anyStart || one.anyEnd))
    return index.changedAt;
  const { terms } = index.field(filter.field);
  return filter.patterns.reduce(
    (at, { text }) => Math.max(at, terms?.changedAt(text) ?? index.changedAt),
    0,
  );
}
