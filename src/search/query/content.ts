import type { Budget } from '../../budget/budget.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { checkSyntax, pathRulesAt } from '../../keyspace/json/path-rules.ts';
import { unquote } from '../../keyspace/json/values.ts';
import { formatDouble } from '../../resp/numbers.ts';
import { numberText } from '../aggregate/values.ts';
import { type Allowance, type Document, documentAllowance, textsAt } from '../contents/extract.ts';
import { documentLimit, isUnlimited, UNLIMITED } from '../contents/limits.ts';
import type { SearchContext } from '../context.ts';
import { unsupported } from '../errors.ts';
import type { SearchRequest } from '../request.ts';
import type { Pair } from '../results.ts';
import { isRuleField, readPath, type Source } from '../schema.ts';
import { Highlighter } from './highlight.ts';
import type { Matches } from './matches.ts';

/** Memory of a hit or of a value, and of a row in both forms of the reply. */
export const HIT_BYTES = 160;
const ROW_BYTES = 600;
/** Feature level 3 rounds every distance to so many digits. */
const DISTANCE_DIGITS = 12;
/** The name of a document's key in RETURN and SORTBY. */
export const KEY = '__key';

/** A number is the place of a distance among those of the query. */
type Returned = Source | number | typeof KEY;

/** Reads what FT.SEARCH returns of a document. */
export class Content {
  readonly #matches: Matches;
  readonly #request: SearchRequest;
  readonly #context: SearchContext;
  readonly #budget: Budget;
  readonly #returned: readonly (readonly [name: string, Returned])[];
  readonly #highlighter: Highlighter | null;

  constructor(matches: Matches, request: SearchRequest, context: SearchContext) {
    const { on, fields } = matches.index.schema;
    const { sortBy, highlight, options } = request;
    this.#matches = matches;
    this.#request = request;
    this.#context = context;
    this.#budget = context.budget;
    const implied = [
      ...matches.query.distances.map(({ name }) => name),
      sortBy === KEY && !fields.has(KEY) ? null : sortBy,
      on === 'JSON' ? '$' : null,
    ];
    const returned =
      request.returned ?? new Map(implied.flatMap((name) => (name ? [[name, name]] : [])));
    this.#returned = Array.from(returned, ([name, source]) => [name, this.#source(source)]);
    if (highlight !== null && on === 'JSON' && (request.returned === null || options.dialect > 2))
      unsupported('HIGHLIGHT in JSON without RETURN, or with a DIALECT above 2');
    this.#highlighter = highlight && new Highlighter(matches, highlight, context.budget);
  }

  /** What reading one document takes is free again before the next. */
  allowance(): Allowance {
    const { keyspace, budget } = this.#context;
    const limit = isUnlimited(keyspace, budget) ? UNLIMITED : documentLimit(keyspace);
    return { budget, memory: documentAllowance(limit).memory };
  }

  /** `distances` are those of the query, and NaN where the document has none. */
  of(id: number, key: string, distances: readonly number[]): Pair[] {
    const content: Pair[] = [];
    this.#budget.put(1, ROW_BYTES);
    if (!this.#request.hasContent) return content;
    const document = this.#matches.index.document(key);
    const mark = this.#highlighter?.of(id);
    const add = (
      name: string,
      value: string | undefined,
      source?: Pick<Source, 'identifier'>,
    ): void => {
      this.#budget.put(1, HIT_BYTES + (value?.length ?? 0));
      if (value !== undefined) content.push([name, mark && source ? mark(source, value) : value]);
    };
    for (const [name, source] of this.#returned) {
      if (source === KEY) add(name, key);
      else if (typeof source === 'object') add(name, this.#valueAt(document, source), source);
      else if (!Number.isNaN(distances[source]))
        add(name, this.#distanceText(distances[source] as number));
    }
    if (this.#request.returned === null && document instanceof HashValue) {
      const { schema } = this.#matches.index;
      const present = content.map(([name]) => name);
      document.forEach((identifier, value) => {
        if (!present.includes(identifier) && !isRuleField(schema, identifier))
          add(identifier, value, { identifier });
      });
    }
    return content;
  }

  #distanceText(distance: number): string {
    if (!this.#request.isByKey) return numberText(distance);
    return formatDouble(Number(distance.toPrecision(DISTANCE_DIGITS)));
  }

  #valueAt(document: Document, source: Source): string | undefined {
    const texts = textsAt(document, source, this.allowance());
    const [first] = texts;
    if (first === undefined || source.path === null) return first;
    if (this.#request.options.dialect > 2) return `[${texts.join(',')}]`;
    return first[0] === '"' ? unquote(first) : first;
  }

  #source(name: string): Returned {
    const { fields, on } = this.#matches.index.schema;
    const distance = this.#matches.query.distances.findIndex((one) => one.name === name);
    if (distance !== -1) return distance;
    if (name === KEY && !fields.has(name) && !this.#request.isByKey) return KEY;
    const { level } = this.#context.keyspace;
    const path =
      on === 'JSON' && name[0] === '$' && !fields.has(name) ? readPath(name, level) : null;
    if (path !== null) checkSyntax(path, level);
    const rules = pathRulesAt(level);
    return fields.get(name) ?? { identifier: name, path, rules };
  }
}
