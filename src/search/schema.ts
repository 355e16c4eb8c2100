import { charsOf } from '../budget/budget.ts';
import { JsonError } from '../keyspace/json/error.ts';
import { type JsonPath, parsePath } from '../keyspace/json/path.ts';
import { excerpt, refuse, unsupported } from './errors.ts';
import { DEFAULT_STOP_WORDS, folded } from './terms.ts';
import { ELEMENT_TYPES, METRICS, type VectorShape } from './vectors.ts';
import { badArguments, unknownArgument, Words } from './words.ts';

export const MAX_FIELDS = 1024;
const MAX_PREFIXES = 1024;
const MAX_DIMENSIONS = 32_768;
const MAX_DEFINITION_BYTES: number = 256 * 1024;

const FIELD_TYPES = ['TAG', 'NUMERIC', 'TEXT', 'GEO', 'VECTOR'] as const;
const COMMON_FLAGS = ['SORTABLE', 'UNF', 'NOINDEX', 'INDEXMISSING'] as const;
const FLAGS: Readonly<Record<FieldType, readonly FieldFlag[]>> = {
  TAG: ['CASESENSITIVE', ...COMMON_FLAGS, 'INDEXEMPTY'],
  TEXT: [...COMMON_FLAGS, 'INDEXEMPTY', 'NOSTEM'],
  NUMERIC: COMMON_FLAGS,
  GEO: COMMON_FLAGS,
  VECTOR: ['INDEXMISSING'],
};
/** They tune an approximate search. An exact one is at least as accurate as any of their values. */
const VECTOR_TUNING = [
  'INITIAL_CAP',
  'BLOCK_SIZE',
  'M',
  'EF_CONSTRUCTION',
  'EF_RUNTIME',
  'EPSILON',
];
/** They ask for what holds anyway. */
const INDEX_OPTIONS = ['NOOFFSETS', 'NOHL', 'NOFREQS', 'MAXTEXTFIELDS'];
const UNSUPPORTED =
  /^(FILTER|LANGUAGE|(LANGUAGE|SCORE|PAYLOAD)_FIELD|TEMPORARY|NOFIELDS|SKIPINITIALSCAN|INDEXALL)$/;

export type FieldType = (typeof FIELD_TYPES)[number];
type FieldFlag = (typeof COMMON_FLAGS)[number] | 'INDEXEMPTY' | 'CASESENSITIVE' | 'NOSTEM';

/** Where a value is in a document. */
export interface Source {
  /** The field of a hash, or the text of the path. */
  readonly identifier: string;
  /** Null for hashes. */
  readonly path: JsonPath | null;
}

export interface Field extends Source {
  /** What queries call it. */
  readonly name: string;
  readonly type: FieldType;
  readonly flags: ReadonlySet<FieldFlag>;
  /** Between tags; empty: a value is one tag. */
  readonly separator: string;
  readonly vector: (VectorShape & { readonly algorithm: string }) | null;
}

export interface Schema {
  readonly on: 'HASH' | 'JSON';
  /** At least one, which may be empty. */
  readonly prefixes: readonly string[];
  readonly options: readonly string[];
  readonly stopWords: ReadonlySet<string>;
  readonly fields: ReadonlyMap<string, Field>;
}

/** Reads the arguments of FT.CREATE that follow the name. */
export function readSchema(definition: readonly string[]): Schema {
  if (charsOf(definition) + definition.length > MAX_DEFINITION_BYTES)
    refuse(`ERR the definition of an index is limited to ${MAX_DEFINITION_BYTES} bytes`);
  const words = new Words(definition);
  const options: string[] = [];
  let on: Schema['on'] = 'HASH';
  let prefixes: string[] = [];
  let stopWords = DEFAULT_STOP_WORDS.split(' ');
  while (!words.option('SCHEMA')) {
    const word = words.next('SCHEMA');
    const option = word.toUpperCase();
    if (option === 'ON') on = words.choice(option, ['HASH', 'JSON']);
    else if (option === 'PREFIX') prefixes = words.list(option, MAX_PREFIXES);
    else if (option === 'STOPWORDS') stopWords = words.list(option).map(folded);
    else if (option === 'SCORE') readWeight(words, option);
    else if (INDEX_OPTIONS.includes(option)) options.push(option);
    else if (UNSUPPORTED.test(option)) unsupported(`FT.CREATE with ${option}`);
    else unknownArgument(word);
  }
  if (prefixes.length === 0) prefixes = [''];
  return { on, prefixes, options, stopWords: new Set(stopWords), fields: readFields(words, on) };
}

function readFields(words: Words, on: Schema['on']): Map<string, Field> {
  const fields = new Map<string, Field>();
  do {
    const field = readField(words, on);
    if (fields.has(field.name)) refuse(`Duplicate field in schema - ${excerpt(field.name)}`);
    if (fields.size === MAX_FIELDS) refuse(`Schema is limited to ${MAX_FIELDS} fields`);
    fields.set(field.name, field);
  } while (words.left > 0);
  return fields;
}

function readField(words: Words, on: Schema['on']): Field {
  const identifier = words.next('SCHEMA');
  const name = words.option('AS') ? words.next('AS') : identifier;
  if (words.option('GEOSHAPE')) unsupported('GEOSHAPE');
  const type =
    words.option(...FIELD_TYPES) ?? refuse(`Invalid field type for field \`${excerpt(name)}\``);
  const vector = type === 'VECTOR' ? readVector(words) : null;
  const flags = new Set<FieldFlag>(type === 'TEXT' ? ['NOSTEM'] : []);
  let separator = on === 'HASH' ? ',' : '';
  for (;;) {
    const flag = words.option<FieldFlag>(...FLAGS[type]);
    if (flag !== undefined) flags.add(flag);
    else if (type === 'TAG' && words.option('SEPARATOR')) separator = readSeparator(words);
    else if (type === 'TEXT' && words.option('WEIGHT')) readWeight(words, 'WEIGHT');
    else break;
  }
  if (flags.has('SORTABLE') && (type === 'NUMERIC' || on === 'JSON')) flags.add('UNF');
  const refused = words.option('PHONETIC', 'WITHSUFFIXTRIE');
  if (refused !== undefined) unsupported(refused);
  const ordered = new Set(FLAGS[type].filter((flag) => flags.has(flag)));
  const path = on === 'JSON' ? readPath(identifier) : null;
  return { identifier, path, name, type, flags: ordered, separator, vector };
}

function readSeparator(words: Words): string {
  const separator = words.next('SEPARATOR');
  return separator.length === 1 ? separator : badArguments('SEPARATOR', 'expected one character');
}

/** Some clients always send the default. */
function readWeight(words: Words, what: string): void {
  if (words.number(what) !== 1) unsupported(`full-text scoring (a ${what} other than 1)`);
}

function readVector(outer: Words): Field['vector'] {
  const algorithm = outer.choice('VECTOR', ['FLAT', 'HNSW']);
  const words = new Words(outer.list(algorithm));
  let element: VectorShape['element'] | undefined;
  let metric: VectorShape['metric'] | undefined;
  let dimensions: number | undefined;
  while (words.left > 0) {
    const option = words.choice(algorithm, ['TYPE', 'DIM', 'DISTANCE_METRIC', ...VECTOR_TUNING]);
    if (option === 'TYPE') element = words.choice(option, ELEMENT_TYPES);
    else if (option === 'DIM') dimensions = words.integer(option, 1, MAX_DIMENSIONS);
    else if (option === 'DISTANCE_METRIC') metric = words.choice(option, METRICS);
    else words.number(option);
  }
  if (element === undefined || metric === undefined || dimensions === undefined)
    return badArguments(algorithm, 'TYPE, DIM and DISTANCE_METRIC are required');
  return { algorithm, element, dimensions, metric };
}

export function readPath(text: string): JsonPath {
  try {
    return parsePath(text);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    return refuse(`Invalid JSONPath '${excerpt(text)}': ${error.message}`);
  }
}

/** A tag as it is stored and compared. */
export function tagOf({ flags }: Field, text: string): string {
  return flags.has('CASESENSITIVE') ? text : folded(text);
}
