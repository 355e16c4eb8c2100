import {
  type FeatureLevel,
  FIFTH_LEVEL,
  FOURTH_LEVEL,
  NEWEST_LEVEL,
} from '../base/feature-level.ts';
import type { SearchLimits } from '../keyspace/limits.ts';
import { unsupported } from './errors.ts';
import { QueryOptions } from './query/options.ts';
import { MAX_FIELDS } from './schema.ts';
import { limitedCount, MOST_RESULTS, maximum } from './settings.ts';
import { unknownArgument, Words } from './words.ts';

/** Below feature level 5, where no setting says it. */
const MAX_RESULTS = 1_000_000;
const DEFAULT_COUNT = 10;
/** With this option a node lists the documents to delete, whatever `search-max-search-results` is. */
export const UNRESTRICTED = '_UNRESTRICTED';
const UNSUPPORTED = /^(EXPLAINSCORE|WITHPAYLOADS|PAYLOAD|SUMMARIZE)$/;
const NEW_AT_LEVEL_4 = /^(WITHSCORES|SCORER|HIGHLIGHT|SLOP|INORDER|LANGUAGE|EXPANDER)$/;

export interface Highlight {
  /** By their names in the schema. Null: all TEXT fields. */
  readonly fields: readonly string[] | null;
  readonly open: string;
  readonly close: string;
}

/** The arguments of FT.SEARCH. */
export class SearchRequest {
  readonly index: string;
  readonly options: QueryOptions;
  /** What to return, by its name in the reply. Null: the whole document. */
  returned: Map<string, string> | null = null;
  highlight: Highlight | null = null;
  sortBy: string | null = null;
  isDescending = false;
  offset = 0;
  limit: number = DEFAULT_COUNT;
  /** The count of LIMIT, as it is written. */
  #count: number | null = null;
  #isRestricted = true;
  hasContent = true;
  hasScores = false;
  hasSortKeys = false;
  /** As at feature level 3: keys break ties, and scores do not count. */
  isByKey: boolean;

  constructor(given: readonly string[], level: FeatureLevel = NEWEST_LEVEL) {
    const words = new Words(given);
    this.index = words.next('the index');
    this.options = new QueryOptions(words.next('the query'));
    this.isByKey = level < FOURTH_LEVEL;
    while (words.left > 0) {
      const option = words.next('FT.SEARCH').toUpperCase();
      if (UNSUPPORTED.test(option) || (this.isByKey && NEW_AT_LEVEL_4.test(option)))
        unsupported(`the full-text option ${option}`);
      if (this.isByKey && option === 'BM25STD_TANH_FACTOR') unknownArgument(option);
      if (!this.options.read(option, words)) this.#readOption(option, words, level);
    }
    const isRanked = this.sortBy === null && !/=>\s*\[\s*KNN\b/i.test(this.options.text);
    if (this.limit > 0 && (this.hasScores || isRanked))
      this.options.scores = this.hasScores ? 'shown' : 'order';
  }

  configure(settings: SearchLimits): void {
    this.options.configure(settings);
    if (!this.#isRestricted) return;
    const page = { offset: this.offset, limit: this.#count ?? DEFAULT_COUNT };
    this.limit = limitedCount(
      page,
      this.#count !== null,
      maximum(settings.searchMaxSearchResults),
      settings,
    );
  }

  #readOption(option: string, words: Words, level: FeatureLevel): void {
    const { filters } = this.options;
    if (option === 'NOCONTENT') this.hasContent = false;
    else if (option === 'WITHSCORES') this.hasScores = true;
    else if (option === 'WITHSORTKEYS') this.hasSortKeys = true;
    else if (option === 'HIGHLIGHT') this.highlight = readHighlight(words);
    else if (option === 'RETURN') this.#readReturned(new Words(words.list(option, 3 * MAX_FIELDS)));
    else if (option === UNRESTRICTED && level >= FIFTH_LEVEL) this.#isRestricted = false;
    else if (option === 'LIMIT') {
      const most = level < FIFTH_LEVEL ? MAX_RESULTS : MOST_RESULTS;
      this.offset = words.integer(option, 0, most);
      this.limit = words.integer(option, 0, most);
      this.#count = this.limit;
    } else if (option === 'SORTBY') {
      this.sortBy = words.next(option).replace(/^@/, '');
      this.isDescending = words.option('ASC', 'DESC') === 'DESC';
    } else if (option === 'FILTER')
      filters.push({ type: 'NUMERIC', name: words.next(option), words: words.take(option, 2) });
    else if (option === 'GEOFILTER')
      filters.push({ type: 'GEO', name: words.next(option), words: words.take(option, 4) });
    // Matches are always counted.
    else if (option !== 'WITHCOUNT' && option !== 'WITHOUTCOUNT') unknownArgument(option);
  }

  #readReturned(words: Words): void {
    this.returned ??= new Map();
    if (words.left === 0) this.hasContent = false;
    while (words.left > 0) {
      const source = words.next('RETURN');
      this.returned.set(words.option('AS') ? words.next('AS') : source, source);
    }
  }
}

function readHighlight(words: Words): Highlight {
  const fields = words.option('FIELDS') ? words.list('FIELDS', MAX_FIELDS) : [];
  const [open = '<b>', close = '</b>'] = words.option('TAGS') ? words.take('TAGS', 2) : [];
  return { fields: fields.length === 0 ? null : fields, open, close };
}
