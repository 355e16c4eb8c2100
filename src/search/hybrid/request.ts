import { Steps } from '../aggregate/steps.ts';
import { excerpt, refuse, unsupported } from '../errors.ts';
import { QueryOptions } from '../query/options.ts';
import { badArguments, unknownArgument, Words } from '../words.ts';

/** The name by which the vector query yields its distances. */
const DISTANCE = '__hybrid_distance';
const MAX_WINDOW = 1_000_000;
const DEFAULT_WINDOW = 20;
const DEFAULT_NEAREST = 10;

export type Fusion =
  | { readonly method: 'RRF'; readonly constant: number }
  | { readonly method: 'LINEAR'; readonly alpha: number; readonly beta: number };

/** The arguments of FT.HYBRID. Its VSIM clause becomes a query of FT.SEARCH, so one parser serves both. */
export class HybridRequest {
  readonly index: string;
  readonly text: QueryOptions;
  readonly vector: QueryOptions;
  readonly vectorField: string;
  readonly steps: Steps = new Steps();
  /** The names that YIELD_SCORE_AS gives to the three scores. */
  readonly scoreNames: { text?: string; vector?: string; combined?: string } = {};
  fusion: Fusion = { method: 'RRF', constant: 60 };
  /** How many of its best documents each query contributes. */
  window: number = DEFAULT_WINDOW;
  #nearest: number = DEFAULT_NEAREST;
  #radius: number | null = null;

  constructor(given: readonly string[]) {
    const words = new Words(given);
    this.index = words.next('the index');
    // The number of queries may come first.
    words.option('2');
    if (!words.option('SEARCH')) refuse('SEARCH keyword is required');
    this.text = new QueryOptions(words.next('SEARCH'));
    this.#readTextOptions(words);
    const [field, parameter] = [words.next('VSIM'), words.next('VSIM')];
    if (field[0] !== '@') refuse('Missing @ prefix for vector field name');
    if (!/^\$\w+$/.test(parameter))
      refuse('Invalid vector argument, expected a parameter name starting with $');
    this.vectorField = field.slice(1);
    this.#readMethod(words);
    const filter = words.option('FILTER') ? readFilter(words) : '*';
    if (words.option('YIELD_SCORE_AS')) this.scoreNames.vector = words.next('YIELD_SCORE_AS');
    if (words.option('COMBINE')) this.#readFusion(words);
    this.vector = new QueryOptions(this.#vectorQuery(filter, parameter));
    for (const query of [this.text, this.vector]) query.isHybrid = true;
    this.#share('DIALECT', ['2']);
    this.#readTail(words);
  }

  /** How many documents the vector query contributes at most. */
  get vectorWindow(): number {
    return this.#radius === null ? Math.min(this.#nearest, this.window) : this.window;
  }

  #readTextOptions(words: Words): void {
    while (!words.option('VSIM')) {
      if (words.left === 0) refuse('VSIM argument is required');
      if (words.option('SCORER')) this.text.read('SCORER', words);
      else if (words.option('YIELD_SCORE_AS')) this.scoreNames.text = words.next('YIELD_SCORE_AS');
      else refuse(`Unknown argument \`${excerpt(words.next('SEARCH'))}\` in SEARCH`);
    }
  }

  /** EF_RUNTIME, EPSILON and SHARD_K_RATIO tune an approximate search, and an exact one is as good as any. */
  #readMethod(words: Words): void {
    const method = words.option('KNN', 'RANGE');
    if (method === undefined) return;
    const [required, ...tuning] =
      method === 'KNN' ? ['K', 'EF_RUNTIME', 'SHARD_K_RATIO'] : ['RADIUS', 'EPSILON'];
    const values = readPairs(words, method, [required ?? '', ...tuning]);
    const value = values.get(required ?? '') ?? refuse(`Missing required argument ${required}`);
    for (const name of tuning)
      if ((values.get(name)?.number(name) ?? 1) <= 0) refuse(`Invalid ${name} value`);
    if (method === 'KNN') this.#nearest = value.integer('K', 1);
    else this.#radius = value.number('RADIUS');
    if ((this.#radius ?? 0) < 0) refuse('Invalid RADIUS value');
  }

  #readFusion(words: Words): void {
    const method = words.choice('COMBINE', ['RRF', 'LINEAR']);
    const own = method === 'RRF' ? ['CONSTANT'] : ['ALPHA', 'BETA'];
    const values = readPairs(words, method, [...own, 'WINDOW', 'YIELD_SCORE_AS']);
    const number = (name: string, usual: number): number => values.get(name)?.number(name) ?? usual;
    if (values.has('ALPHA') !== values.has('BETA'))
      refuse(`Missing value for ${values.has('ALPHA') ? 'BETA' : 'ALPHA'}`);
    this.fusion =
      method === 'RRF'
        ? { method, constant: number('CONSTANT', 60) }
        : { method, alpha: number('ALPHA', 0.3), beta: number('BETA', 0.7) };
    this.window = values.get('WINDOW')?.integer('WINDOW', 1, MAX_WINDOW) ?? DEFAULT_WINDOW;
    const name = values.get('YIELD_SCORE_AS')?.next('YIELD_SCORE_AS');
    if (name !== undefined) this.scoreNames.combined = name;
  }

  #vectorQuery(filter: string, parameter: string): string {
    const field = `@${this.vectorField.replace(/[^\w\x80-\xff]/g, '\\$&')}`;
    const isFiltered = filter.trim() !== '*';
    if (this.#radius === null)
      return `${isFiltered ? `(${filter})` : '*'}=>[KNN ${this.vectorWindow} ${field} ${parameter} AS ${DISTANCE}]`;
    const radius = Math.min(this.#radius, Number.MAX_VALUE);
    const range = `${field}:[VECTOR_RANGE ${radius} ${parameter}]=>{$YIELD_DISTANCE_AS: ${DISTANCE}}`;
    return isFiltered ? `${range} (${filter})` : range;
  }

  #readTail(words: Words): void {
    let isSorted = true;
    while (words.left > 0) {
      const word = words.next('FT.HYBRID');
      const option = word.toUpperCase();
      if (option === 'NOSORT') isSorted = false;
      else if (option === 'PARAMS') {
        const pairs = words.list(option);
        this.#share(option, [`${pairs.length}`, ...pairs]);
      } else if (option === 'TIMEOUT') this.#share(option, [words.next(option)]);
      else if (/^(DIALECT|WITHCURSOR|EXPLAINSCORE|FORMAT)$/.test(option))
        unsupported(`FT.HYBRID with ${option}`);
      else if (!this.steps.read(option, words)) unknownArgument(word);
    }
    // This limits the reply to ten rows, unless LIMIT has said otherwise.
    if (isSorted) this.steps.arrangement();
    else if (this.steps.list.some((step) => step.kind === 'arrange' && step.keys !== null))
      refuse('NOSORT is not allowed with SORTBY');
  }

  #share(option: string, values: readonly string[]): void {
    for (const query of [this.text, this.vector]) query.read(option, new Words(values));
  }
}

/** Reads a count, and as many names and values. */
function readPairs(outer: Words, clause: string, names: readonly string[]): Map<string, Words> {
  const words = new Words(outer.list(clause));
  if (words.left % 2 === 1) badArguments(clause, 'expected pairs of a name and a value');
  const values = new Map<string, Words>();
  while (words.left > 0) {
    const name =
      words.option(...names) ??
      refuse(`Unknown argument \`${excerpt(words.next(clause))}\` in ${clause}`);
    if (values.has(name)) refuse(`Duplicate ${name} argument`);
    values.set(name, new Words(words.take(name, 1)));
  }
  return values;
}

/** A filter is a query, or a count and then a query with options that tune an approximate search. */
function readFilter(outer: Words): string {
  const first = outer.next('FILTER');
  if (!/^\d+$/.test(first)) return first;
  const words = new Words(outer.take('FILTER', Number(first)));
  const filter = words.next('FILTER');
  while (words.left > 0) {
    const option = words.choice('FILTER', ['POLICY', 'BATCH_SIZE']);
    if (option === 'POLICY') words.choice(option, ['ADHOC', 'BATCHES']);
    else words.integer(option, 1);
  }
  return filter;
}
