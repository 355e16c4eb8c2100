import type { Parameter } from '../parameter.ts';
import { because, int, long, no, oneOf, refused, text, warned, yes } from './shapes.ts';

const NEVER_PARTIAL = 'a search is limited by steps, and fails instead of returning a part';
const ALL_PREFIXES = 'a prefix matches all words and tags that begin with it';

/** The parameters of Redis's search module. */
export const SEARCH_PARAMETERS: readonly Parameter[] = [
  warned(int('search-default-dialect', 1, 1, 4), 'give DIALECT in the query'),
  warned(long('search-max-search-results', 1000000, -1), 'give LIMIT in the query'),
  warned(long('search-timeout', 500), NEVER_PARTIAL),
  warned(oneOf('search-on-timeout', 'fail return return_strict'), NEVER_PARTIAL),
  warned(oneOf('search-on-oom', 'ignore return fail'), NEVER_PARTIAL),
  warned(long('search-max-prefix-expansions|search-max-expansions', 200, 1), ALL_PREFIXES),
  warned(long('search-min-prefix', 2, 1), ALL_PREFIXES),
  warned(long('search-max-aggregate-results', -1, -1), 'give LIMIT in the aggregation'),
  refused(text('search-ext-load'), 'score the results in the client'),
  warned(long('search-min-stem-len', 4), 'words of four bytes or more are stemmed'),
  warned(long('search-multi-text-slop', 100), 'the elements of an array stand 100 words apart'),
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
