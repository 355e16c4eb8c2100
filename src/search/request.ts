import { excerpt, refuse, unsupported } from './errors.ts';
import { MAX_FIELDS } from './schema.ts';
import { unknownArgument, Words } from './words.ts';

const MAX_RESULTS = 1_000_000;
const MAX_QUERY_BYTES: number = 1024 ** 2;
const FULL_TEXT =
  /^(WITHSCORES|EXPLAINSCORE|SCORER|WITHPAYLOADS|PAYLOAD|SUMMARIZE|HIGHLIGHT|SLOP|INORDER|LANGUAGE|EXPANDER)$/;

/** The arguments of FT.SEARCH. The query is parsed when it runs, because that needs the schema. */
export class SearchRequest {
  readonly index: string;
  readonly query: string;
  readonly parameters: Map<string, string> = new Map();
  readonly filters: { type: 'NUMERIC' | 'GEO'; name: string; words: readonly string[] }[] = [];
  inKeys: readonly string[] | null = null;
  inFields: readonly string[] | null = null;
  /** What to return, by its name in the reply. Null: the whole document. */
  returned: Map<string, string> | null = null;
  sortBy: string | null = null;
  isDescending = false;
  offset = 0;
  limit = 10;
  dialect = 1;
  /** Milliseconds that it may wait for its index to be built; 0: as long as any command waits. */
  timeout = 0;
  hasContent = true;
  hasSortKeys = false;
  keepsStopWords = false;

  constructor(given: readonly string[]) {
    const words = new Words(given);
    this.index = words.next('the index');
    this.query = words.next('the query');
    if (this.query.length > MAX_QUERY_BYTES)
      refuse(`ERR a query is limited to ${MAX_QUERY_BYTES} bytes`);
    while (words.left > 0) this.#readOption(words.next('FT.SEARCH').toUpperCase(), words);
  }

  #readOption(option: string, words: Words): void {
    switch (option) {
      case 'NOCONTENT':
        this.hasContent = false;
        break;
      case 'WITHSORTKEYS':
        this.hasSortKeys = true;
        break;
      case 'NOSTOPWORDS':
        this.keepsStopWords = true;
        break;
      case 'LIMIT':
        this.offset = words.integer(option, 0, MAX_RESULTS);
        this.limit = words.integer(option, 0, MAX_RESULTS);
        break;
      case 'SORTBY':
        this.sortBy = words.next(option).replace(/^@/, '');
        this.isDescending = words.option('ASC', 'DESC') === 'DESC';
        break;
      case 'RETURN':
        this.#readReturned(new Words(words.list(option, 3 * MAX_FIELDS)));
        break;
      case 'PARAMS':
        this.#readParameters(new Words(words.list(option)));
        break;
      case 'DIALECT':
        this.dialect = words.integer(option, 1, 4);
        break;
      case 'INKEYS':
        this.inKeys = words.list(option);
        break;
      case 'INFIELDS':
        this.inFields = words.list(option, MAX_FIELDS);
        break;
      case 'FILTER':
        this.filters.push({
          type: 'NUMERIC',
          name: words.next(option),
          words: words.take(option, 2),
        });
        break;
      case 'GEOFILTER':
        this.filters.push({ type: 'GEO', name: words.next(option), words: words.take(option, 4) });
        break;
      case 'TIMEOUT':
        this.timeout = words.integer(option);
        break;
      default:
        if (FULL_TEXT.test(option)) unsupported(`the full-text option ${option}`);
        // Words are never stemmed, and matches are always counted.
        if (!/^(VERBATIM|WITHCOUNT|WITHOUTCOUNT)$/.test(option)) unknownArgument(option);
    }
  }

  #readReturned(words: Words): void {
    this.returned ??= new Map();
    if (words.left === 0) this.hasContent = false;
    while (words.left > 0) {
      const source = words.next('RETURN');
      this.returned.set(words.option('AS') ? words.next('AS') : source, source);
    }
  }

  #readParameters(words: Words): void {
    while (words.left > 0) {
      const name = words.next('PARAMS');
      if (this.parameters.has(name)) refuse(`Duplicate parameter \`${excerpt(name)}\``);
      this.parameters.set(name, words.next('PARAMS'));
    }
  }
}
