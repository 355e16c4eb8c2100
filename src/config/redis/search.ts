import { DEFAULT_SEARCH_LIMITS, type SearchLimits } from '../../keyspace/limits.ts';
import { INT64_MAX, type Parameter, type ParameterOf } from '../parameter.ts';
import {
  because,
  long,
  no,
  noLongerAccepted,
  oneOf,
  refused,
  text,
  warned,
  yes,
} from './shapes.ts';

const NEVER_PARTIAL = 'a search is limited by steps, and fails instead of returning a part';
const ALL_PREFIXES = 'a prefix matches all words and tags that begin with it';

function ofQueries(
  setting: keyof SearchLimits,
  name: string,
  [min, max]: readonly [number, number],
  text: string,
): ParameterOf<number> {
  const facts = { name, min, max, text: `${text}. The value of the leader applies.` };
  return { ...facts, type: 'int', default: DEFAULT_SEARCH_LIMITS[setting], change: 'any-time' };
}

/** The parameters of Redis's search module that decide what a query finds. */
export const QUERY_PARAMETERS: Readonly<Record<keyof SearchLimits, ParameterOf<number>>> = {
  searchDefaultDialect: ofQueries(
    'searchDefaultDialect',
    'search-default-dialect',
    [1, 4],
    'Dialect of a query without `DIALECT`',
  ),
  searchMaxSearchResults: ofQueries(
    'searchMaxSearchResults',
    'search-max-search-results',
    [-1, INT64_MAX],
    'Most results that the pages of `FT.SEARCH` and `FT.HYBRID` reach; -1: all',
  ),
  searchMaxAggregateResults: ofQueries(
    'searchMaxAggregateResults',
    'search-max-aggregate-results',
    [-1, INT64_MAX],
    'Most rows that `FT.AGGREGATE` sorts, or returns without a cursor; -1: all',
  ),
  searchMinPrefix: ofQueries(
    'searchMinPrefix',
    'search-min-prefix',
    [1, INT64_MAX],
    "Fewest bytes besides `*` with which a pattern such as `pre*` finds anything. Redis's default is 2",
  ),
};

/** Its other parameters. The first four say when Redis may give up, and a whole result meets them all. */
export const SEARCH_PARAMETERS: readonly Parameter[] = [
  warned(long('search-timeout', 500), NEVER_PARTIAL),
  warned(oneOf('search-on-timeout', 'fail return return_strict'), NEVER_PARTIAL),
  warned(oneOf('search-on-oom', 'ignore return fail'), NEVER_PARTIAL),
  // A value below Redis's default can only be meant to cut results short.
  refused(
    long('search-max-prefix-expansions|search-max-expansions', 200, 1),
    `${ALL_PREFIXES}. Use 200 or more`,
    { orHigher: true, wasAccepted: true },
  ),
  refused(text('search-ext-load'), 'score the results in the client'),
  noLongerAccepted(long('search-min-stem-len', 4), 'words of four bytes or more are stemmed'),
  noLongerAccepted(
    long('search-multi-text-slop', 100),
    'the elements of an array stand 100 words apart',
  ),
  ...because('balsa has no phonetic matching and no Chinese', [
    long('search-min-phonetic-term-len', 3),
    text('search-friso-ini'),
  ]),
  ...because("specific to the threads and indexes of Redis's search module", [
    long('search-bg-index-sleep-gap', 100),
    long('search-bg-index-sleep-duration-us', 1),
    long('search-conn-per-shard', 0),
    long('search-cursor-reply-threshold', 1),
    long('search-fork-gc-clean-threshold', 100),
    long('search-fork-gc-retry-interval', 5),
    long('search-fork-gc-run-interval', 30),
    long('search-fork-gc-sleep-before-exit', 0),
    long('search-gc-scan-size', 100),
    long('search-io-threads', 1),
    long('search-max-doctablesize', 1000000),
    long('search-min-operation-workers', 4),
    long('search-threads', 20),
    long('search-tiered-hnsw-buffer-limit', 1024),
    long('search-topology-validation-timeout', 30000),
    long('search-union-iterator-heap', 20),
    long('search-vss-max-resize', 0),
    long('search-workers', 0),
    long('search-workers-priority-bias-threshold', 1),
    yes('search-fork-gc-clean-numeric-empty-nodes'),
    no('search-no-gc'),
    no('search-no-mem-pools'),
    no('search-raw-docid-encoding'),
    oneOf('search-partial-indexed-docs', 'no yes 0 1'),
  ]),
];
