/** What the client's node sends to the groups for a command on an index, and how their parts become one. */

import { Malformed, readPeerJson, type SchemaName } from '../../base/peer-json/read.ts';
import { DEFAULT_SEARCH_LIMITS, type SearchLimits } from '../../keyspace/limits.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import { refuse, replying } from '../../search/errors.ts';
import type { IndexRead } from '../../search/index-read.ts';
import { sumOfStatistics } from '../../search/query/statistics.ts';
import { readSchema } from '../../search/schema.ts';
import { maximum } from '../../search/settings.ts';
import { indexPart, type QueryStatistics } from './group-parts.ts';
import { indexRead } from './reads.ts';

const DEFINITIONS_DIFFER =
  'TRYAGAIN the index has been created, dropped or replaced, and not all groups know that yet';
export const STATISTICS_CHANGED: ErrorReply = new ErrorReply(
  'TRYAGAIN documents of the index have changed while their scores were computed',
);

interface Answer {
  readonly name: string;
  readonly definition: string;
  /** Absent: the defaults. */
  readonly settings?: SearchLimits;
  readonly statistics?: QueryStatistics;
}

/** Those of all groups, as JSON. `areChecked`: the reply is {@link STATISTICS_CHANGED} if they are stale. */
export interface GivenStatistics {
  readonly json: string;
  readonly areChecked: boolean;
}

/** In all functions, `words` are the client's command. */
export function partCommand(
  [command = '', ...words]: readonly string[],
  given?: GivenStatistics,
): string[] {
  const isInfo = command.toLowerCase() === 'ft.info';
  return [indexPart.name, isInfo ? command : `${command} ${given?.json ?? '[]'}`, ...words];
}

export function statisticsCommand(words: readonly string[]): string[] {
  return [indexPart.name, 'ft.info', words[1] ?? '', ...words];
}

function answersIn(schema: SchemaName, replies: readonly string[]): Answer[] {
  return replies.flatMap((text) => {
    const one = readPeerJson<Answer | null>(schema, text);
    return one instanceof Malformed
      ? refuse(`ERR ${one.describe("a group's answer")}`)
      : (one ?? []);
  });
}

function sumOf(answers: readonly Answer[]): QueryStatistics {
  const count = Math.max(0, ...answers.map(({ statistics }) => statistics?.length ?? 0));
  return Array.from({ length: count }, (_, i) => {
    const all = answers.flatMap(({ statistics }) => statistics?.[i] ?? []);
    return all.length === 0 ? null : sumOfStatistics(all);
  });
}

/** Returns them as JSON. */
export function mergeStatistics(replies: readonly string[]): string | ErrorReply {
  return replying(() => JSON.stringify(sumOf(answersIn('statisticsPart', replies))));
}

/** The groups have accepted the command. */
export function mergeParts(
  [command = '', ...words]: readonly string[],
  replies: readonly string[],
  given?: GivenStatistics,
): Reply {
  return replying(() => {
    const read = indexRead(command, words);
    const answers = answersIn(read.partSchema, replies);
    const { name, definition } = answers[0] ?? refuse(read.unknownIndex);
    if (answers.filter((one) => one.definition === definition).length < replies.length)
      refuse(DEFINITIONS_DIFFER);
    if (given?.areChecked === true && areStale(read, given, replies)) return STATISTICS_CHANGED;
    const fields = readPeerJson<string[]>('texts', definition);
    if (fields instanceof Malformed) refuse(`ERR ${fields.describe("a group's index definition")}`);
    read.configure?.(commonSettings(read, answers));
    return read.merge({ name, schema: readSchema(fields) }, answers);
  });
}

/** Each group has applied its own. They must agree on what the query means, and the lowest maximum holds. */
function commonSettings({ queries }: IndexRead, answers: readonly Answer[]): SearchLimits {
  const all = answers.map(({ settings }) => settings ?? DEFAULT_SEARCH_LIMITS);
  const differs = (name: keyof SearchLimits): boolean =>
    new Set(all.map((one) => one[name])).size > 1;
  if (differs('searchDefaultDialect') && queries.some(({ hasOwnDialect }) => !hasOwnDialect))
    refuse(settingsDiffer('search-default-dialect'));
  if (differs('searchMinPrefix') && queries.some(({ text }) => text !== '*' && text.includes('*')))
    refuse(settingsDiffer('search-min-prefix'));
  const lowest = (name: keyof SearchLimits): number =>
    Math.min(...all.map((one) => maximum(one[name])));
  return {
    ...(all[0] ?? DEFAULT_SEARCH_LIMITS),
    searchMaxSearchResults: lowest('searchMaxSearchResults'),
    searchMaxAggregateResults: lowest('searchMaxAggregateResults'),
  };
}

function settingsDiffer(parameter: string): string {
  return `TRYAGAIN the leaders of the groups differ in ${parameter}. Give all nodes the same value`;
}

function areStale(
  { queries }: IndexRead,
  { json }: GivenStatistics,
  replies: readonly string[],
): boolean {
  if (!queries.some(({ scores }) => scores === 'shown')) return false;
  const used = readPeerJson<QueryStatistics>('queryStatistics', json);
  const present = sumOf(answersIn('statisticsPart', replies));
  if (used instanceof Malformed) return true;
  return present.some((one, i) => one !== null && JSON.stringify(one) !== JSON.stringify(used[i]));
}
