/**
 * A group's part of a command on an index's contents. `RAFT.INDEX-PART` has three forms, all of which a
 * group of release 0.3 understands:
 *
 * - `command argument…` comes from a node of that release, which orders results by key.
 * - `"command statistics" argument…` has the statistics of all groups, as JSON with an item for each query.
 * - `ft.info index command argument…` asks for this group's statistics.
 */

import { type FeatureLevel, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import { isError } from '../../resp/reply.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import { refuse, replying } from '../../search/errors.ts';
import type { IndexRead } from '../../search/index-read.ts';
import { lastMatchingChange } from '../../search/query/changes.ts';
import { Matches } from '../../search/query/matches.ts';
import type { QueryOptions } from '../../search/query/options.ts';
import type { Statistics } from '../../search/query/statistics.ts';
import { SearchRead } from '../../search/search-read.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { bringUpToDate, currentIndex } from './access.ts';
import { catalogVersion, resolveIndex } from './catalog.ts';
import { type ByLevel, levelledCommand } from './declare.ts';
import { indexRead } from './reads.ts';
import { configure, ownSettings } from './settings.ts';

/** For each query of a command. Null: its scores are not used. */
export type QueryStatistics = readonly (Statistics | null)[];

interface Part {
  readonly read: IndexRead;
  readonly wantsStatistics: boolean;
  readonly index: string;
  readonly timeout: number;
}

export type IndexPart = ByLevel<Part>;

function readPart([head = '', ...words]: readonly string[], level: FeatureLevel): Part {
  const [, command = head, json] = (level >= FOURTH_LEVEL && /^(\S+) (.*)$/s.exec(head)) || [];
  const wantsStatistics = level >= FOURTH_LEVEL && head === 'ft.info' && words.length > 1;
  const read = wantsStatistics
    ? indexRead(words[1] as string, words.slice(2), level)
    : indexRead(command, words, level);
  if (json !== undefined) {
    const given = readPeerJson<QueryStatistics>('queryStatistics', json);
    if (given instanceof Malformed) refuse(`ERR ${given.describe('the statistics of a search')}`);
    for (const [i, query] of read.queries.entries()) query.statistics = given[i] ?? null;
  } else if (read instanceof SearchRead && !wantsStatistics) read.request.isByKey = true;
  return { read, wantsStatistics, index: read.index, timeout: read.timeout };
}

/** Null: the group lacks the index. */
function answer(context: RunContext, { read, wantsStatistics }: Part): object | null {
  const index = currentIndex(context, read);
  if (index === undefined) return null;
  configure(read, context.keyspace);
  const head = {
    name: resolveIndex(context.keyspace, read.index) ?? '',
    definition: index.definition,
    settings: read.configure && ownSettings(context.keyspace),
  };
  const own = (isWanted: (query: QueryOptions) => boolean): QueryStatistics =>
    read.queries.map((query) =>
      isWanted(query) ? new Matches(index, query, context).statistics() : null,
    );
  if (wantsStatistics) return { ...head, statistics: own(({ scores }) => scores !== 'unused') };
  const { workspace } = indexesOf(context.keyspace);
  const part = { ...head, ...workspace.run(() => read.part(index, context)) };
  return read.queries.some(showsScores) ? { ...part, statistics: own(showsScores) } : part;
}

/** Scores that a client sees must be those of the moment of the search. */
function showsScores({ scores, statistics }: QueryOptions): boolean {
  return scores === 'shown' && statistics !== null;
}

export const indexPart: DataCommand = levelledCommand<Part>({
  name: 'raft.index-part',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  usesIndex: 'contents',
  since: '0.3.0',
  summary: "Runs a command on an index's contents, on the keys of this group.",
  complexity: 'That of the command',
  syntax: 'command index [arg ...]',
  read: readPart,
  run: (context, part) => JSON.stringify(answer(context, part)),
});

/** No entry after this one has changed the group's answer. Nodes may name different ones. */
export function lastChangeOf(context: RunContext, request: IndexPart): number {
  const { keyspace } = context;
  const part = request.at(keyspace.level);
  const index = isError(part) ? undefined : indexesOf(keyspace).find(part.index);
  if (isError(part) || index === undefined) return 0;
  if (isError(replying(() => bringUpToDate(context, index)))) return keyspace.index;
  const changedAt = replying(() => lastChangeFor(context, index, part.read));
  return Math.max(
    isError(changedAt) ? index.changedAt : changedAt,
    index.unseenUpTo,
    catalogVersion(keyspace),
    keyspace.crossGroup.knownFrom,
  );
}

function lastChangeFor(context: RunContext, index: SearchIndex, read: IndexRead): number {
  const { queries } = read;
  configure(read, context.keyspace);
  if (queries.length === 0 || queries.some(showsScores)) return index.changedAt;
  const filters = queries.map((query) => new Matches(index, query, context).query.filter);
  return lastMatchingChange(index, { kind: 'or', parts: filters });
}
