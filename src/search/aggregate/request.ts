import { excerpt, refuse, unsupported } from '../errors.ts';
import { QueryOptions } from '../query/options.ts';
import { Words } from '../words.ts';
import { Steps } from './steps.ts';

const DEFAULT_PAGE_ROWS = 1000;
const OF_SEARCH = /^(RETURN|SUMMARIZE|HIGHLIGHT)$/;
/** Redis takes these too, but its manual has them only for FT.SEARCH. */
const UNDOCUMENTED = /^(WITHSCORES|WITHSORTKEYS|WITHPAYLOADS|EXPLAINSCORE|NOCONTENT)$/;

export interface CursorOptions {
  /** The rows of a page. */
  count: number;
  /** The milliseconds for which it is kept without a read. The node's own limit applies too. */
  maxIdle: number;
}

/** The arguments of FT.AGGREGATE. Properties are resolved when it runs, because that needs the schema. */
export class AggregateRequest {
  readonly index: string;
  readonly query: QueryOptions;
  readonly steps: Steps = new Steps();
  addsScores = false;
  /** WITHCOUNT: the total leaves out the rows that FILTER drops. */
  countsFiltered = false;
  cursor: CursorOptions | null = null;

  constructor(given: readonly string[]) {
    const words = new Words(given);
    this.index = words.next('the index');
    this.query = new QueryOptions(words.next('the query'));
    while (words.left > 0) {
      const position = given.length - words.left - 1;
      const word = words.next('FT.AGGREGATE');
      if (!this.#read(word.toUpperCase(), words))
        refuse(`Unknown argument \`${excerpt(word)}\` at position ${position} for <main>`);
    }
  }

  #read(option: string, words: Words): boolean {
    if (option === 'ADDSCORES') this.addsScores = true;
    else if (/^WITH(OUT)?COUNT$/.test(option)) this.countsFiltered = option === 'WITHCOUNT';
    else if (option === 'WITHCURSOR') this.#readCursor(words);
    else if (OF_SEARCH.test(option)) refuse(`${option} is not supported on FT.AGGREGATE`);
    else if (UNDOCUMENTED.test(option)) unsupported(`FT.AGGREGATE with ${option}`);
    else return this.steps.read(option, words) || this.query.read(option, words);
    return true;
  }

  #readCursor(words: Words): void {
    this.cursor ??= { count: DEFAULT_PAGE_ROWS, maxIdle: Number.POSITIVE_INFINITY };
    for (;;) {
      const option = words.option('COUNT', 'MAXIDLE');
      if (option === undefined) return;
      this.cursor[option === 'COUNT' ? 'count' : 'maxIdle'] = words.integer(option, 1);
    }
  }
}
