import type { SearchLimits } from '../../keyspace/limits.ts';
import { excerpt, refuse, unsupported } from '../errors.ts';
import { MAX_FIELDS, readLanguage } from '../schema.ts';
import type { Language } from '../text/stemmers.ts';
import { badArguments, Words } from '../words.ts';
import { isScorer, type ScorerName } from './scorers.ts';
import type { Statistics } from './statistics.ts';

const MAX_QUERY_BYTES: number = 1024 ** 2;
const MAX_SLOP: number = 2 ** 31 - 1;
const MAX_TANH_FACTOR = 10_000;

/** A query, and the options that all searching commands have. It is parsed later, with the schema. */
export class QueryOptions {
  readonly text: string;
  readonly parameters: Map<string, string> = new Map();
  readonly filters: { type: 'NUMERIC' | 'GEO'; name: string; words: readonly string[] }[] = [];
  inKeys: readonly string[] | null = null;
  inFields: readonly string[] | null = null;
  dialect = 1;
  hasOwnDialect = false;
  /** A pattern with fewer bytes besides its `*` finds nothing. */
  minPrefix = 1;
  /** Milliseconds that it may wait for its index to be built; 0: as long as any command waits. */
  timeout = 0;
  /** Null: that of the index. */
  language: Language | null = null;
  scorer: ScorerName = 'BM25STD';
  tanhFactor = 4;
  /** Below 0: words may stand anywhere. */
  slop = -1;
  isInOrder = false;
  isVerbatim = false;
  keepsStopWords = false;
  /** In FT.HYBRID, tags add nothing to a score, and the order of writing decides among equal distances. */
  isHybrid = false;
  /**
   * Set by the command: whether the reply has the scores, only follows their order, or does not depend on
   * them. Across groups, that decides which statistics are gathered.
   */
  scores: 'shown' | 'order' | 'unused' = 'unused';
  /** Those of all groups, which scores are computed from. Null: the index's own. */
  statistics: Statistics | null = null;

  constructor(text: string) {
    if (text.length > MAX_QUERY_BYTES) refuse(`ERR a query is limited to ${MAX_QUERY_BYTES} bytes`);
    this.text = text;
  }

  /** Reads the values of an option, which is in upper case. Returns false if it is none of these. */
  read(option: string, words: Words): boolean {
    if (option === 'PARAMS') this.#readParameters(new Words(words.list(option)));
    else if (option === 'DIALECT') this.#readDialect(words);
    else if (option === 'TIMEOUT') this.timeout = words.integer(option);
    else if (option === 'INKEYS') this.inKeys = words.list(option);
    else if (option === 'INFIELDS') this.inFields = words.list(option, MAX_FIELDS);
    else if (option === 'LANGUAGE') this.language = readLanguage(words, 'No such language');
    else if (option === 'SCORER') this.scorer = readScorer(words.next(option));
    else if (option === 'BM25STD_TANH_FACTOR')
      this.tanhFactor = words.integer(option, 1, MAX_TANH_FACTOR);
    else if (option === 'SLOP') this.slop = slopIn(words.next(option)) ?? badSlop();
    else if (option === 'INORDER') this.isInOrder = true;
    else if (option === 'VERBATIM') this.isVerbatim = true;
    else if (option === 'NOSTOPWORDS') this.keepsStopWords = true;
    else if (option === 'EXPANDER') this.#readExpander(words.next(option));
    else return false;
    return true;
  }

  configure({ searchDefaultDialect, searchMinPrefix }: SearchLimits): void {
    if (!this.hasOwnDialect) this.dialect = searchDefaultDialect;
    this.minPrefix = searchMinPrefix;
  }

  #readDialect(words: Words): void {
    this.dialect = words.integer('DIALECT', 1, 4);
    this.hasOwnDialect = true;
  }

  #readParameters(words: Words): void {
    while (words.left > 0) {
      const name = words.next('PARAMS');
      if (this.parameters.has(name)) refuse(`Duplicate parameter \`${excerpt(name)}\``);
      this.parameters.set(name, words.next('PARAMS'));
    }
  }

  /** Both stem words, as a query does anyway. */
  #readExpander(name: string): void {
    if (name !== 'DEFAULT' && name !== 'SBSTEM') unsupported(`the expander ${excerpt(name)}`);
  }
}

function readScorer(name: string): ScorerName {
  if (isScorer(name)) return name;
  if (name === 'HAMMING' || name === 'BM25STD.NORM') unsupported(`the scorer ${name}`);
  return refuse(`No such scorer ${excerpt(name)}`);
}

export function slopIn(text: string): number | undefined {
  return /^(-1|\d+)$/.test(text) ? Math.min(Number(text), MAX_SLOP) : undefined;
}

function badSlop(): never {
  return badArguments('SLOP', 'expected an integer from -1 on');
}
