import {
  type FeatureLevel,
  FIFTH_LEVEL,
  FOURTH_LEVEL,
  NEWEST_LEVEL,
} from '../base/feature-level.ts';
import { charsOf } from '../budget/budget.ts';
import { JsonError } from '../keyspace/json/error.ts';
import { type JsonPath, parsePath, parseRootedPath } from '../keyspace/json/path.ts';
import { type PathRules, pathRulesAt } from '../keyspace/json/path-rules.ts';
import { parseExpression } from './aggregate/expression/parser.ts';
import { excerpt, refuse, unsupported } from './errors.ts';
import { DEFAULT_STOP_WORDS, folded } from './terms.ts';
import { type Language, languageNamed, MISSING_LANGUAGES } from './text/stemmers.ts';
import { readVector, type VectorField } from './vector-fields.ts';
import { badArguments, unknownArgument, Words } from './words.ts';

export const MAX_FIELDS = 1024;
const MAX_PREFIXES = 1024;
const MAX_LIFETIME_SECONDS: number = 2 ** 40;
const MAX_DEFINITION_BYTES: number = 256 * 1024;

const FIELD_TYPES = ['TAG', 'NUMERIC', 'TEXT', 'GEO', 'VECTOR'] as const;
const COMMON_FLAGS = ['SORTABLE', 'UNF', 'NOINDEX', 'INDEXMISSING'] as const;
const FLAGS: Readonly<Record<FieldType, readonly FieldFlag[]>> = {
  TAG: ['CASESENSITIVE', ...COMMON_FLAGS, 'INDEXEMPTY', 'WITHSUFFIXTRIE'],
  TEXT: [...COMMON_FLAGS, 'INDEXEMPTY', 'NOSTEM', 'WITHSUFFIXTRIE'],
  NUMERIC: COMMON_FLAGS,
  GEO: COMMON_FLAGS,
  VECTOR: ['INDEXMISSING'],
};
/** But for NOFREQS, they save memory in Redis, or allow what is allowed anyway. */
const INDEX_OPTIONS = ['NOOFFSETS', 'NOHL', 'NOFREQS', 'MAXTEXTFIELDS'];
const UNSUPPORTED = /^(PAYLOAD_FIELD|NOFIELDS)$/;
const NEW_AT_LEVEL_4 = /^(LANGUAGE|(LANGUAGE|SCORE)_FIELD|INDEXALL)$/;
const NEW_AT_LEVEL_5 = /^(FILTER|TEMPORARY|SKIPINITIALSCAN)$/;

export type FieldType = (typeof FIELD_TYPES)[number];
export type FieldFlag =
  | (typeof COMMON_FLAGS)[number]
  | 'INDEXEMPTY'
  | 'CASESENSITIVE'
  | 'NOSTEM'
  | 'WITHSUFFIXTRIE';

/** Where a value is in a document. */
export interface Source {
  /** The field of a hash, or the text of the path. */
  readonly identifier: string;
  /** Null for hashes. */
  readonly path: JsonPath | null;
  /** Absent: those of the newest feature level. */
  readonly rules?: PathRules;
}

export interface Field extends Source {
  /** What queries call it. */
  readonly name: string;
  readonly type: FieldType;
  readonly flags: ReadonlySet<FieldFlag>;
  /** Between tags; empty: a value is one tag. */
  readonly separator: string;
  /** Of a text: how many times an occurrence of a word counts. */
  readonly weight: number;
  readonly vector: VectorField | null;
}

export interface Schema {
  /** The feature level that it was read at, whose rules its paths and terms follow. */
  readonly level: FeatureLevel;
  readonly on: 'HASH' | 'JSON';
  /** At least one, which may be empty. */
  readonly prefixes: readonly string[];
  readonly options: readonly string[];
  readonly stopWords: ReadonlySet<string>;
  readonly hasOwnStopWords: boolean;
  /** The language and score of a document, unless it has its own in these fields. */
  readonly language: Language;
  readonly languageField: Source | null;
  readonly score: number;
  readonly scoreField: Source | null;
  /** False: a word counts once in a document, however often it is there. */
  readonly hasFrequencies: boolean;
  readonly indexesAll: boolean;
  /** The expression that a document must satisfy. */
  readonly filter: string | null;
  /** TEMPORARY: the milliseconds without a use after which the index and its documents are deleted. */
  readonly lifetime: number | null;
  /** The places of SKIPINITIALSCAN among the words of the definition. */
  readonly skipsAt: readonly number[];
  /** False: it was read at feature level 3, where the words of a text are indexed like tags. */
  readonly hasFullText: boolean;
  readonly fields: ReadonlyMap<string, Field>;
}

/** The options of FT.CREATE that have a value. */
interface Settings {
  on: Schema['on'];
  prefixes: string[];
  stopWords?: string[];
  language: Language;
  languageField?: string;
  score: number;
  scoreField?: string;
  indexesAll: boolean;
  filter: string | null;
  lifetime: number | null;
}

/** Reads the arguments of FT.CREATE that follow the name. */
export function readSchema(
  definition: readonly string[],
  level: FeatureLevel = NEWEST_LEVEL,
): Schema {
  if (charsOf(definition) + definition.length > MAX_DEFINITION_BYTES)
    refuse(`ERR the definition of an index is limited to ${MAX_DEFINITION_BYTES} bytes`);
  const words = new Words(definition);
  const options: string[] = [];
  const skipsAt: number[] = [];
  const given: Settings = {
    on: 'HASH',
    prefixes: [],
    language: 'english',
    score: 1,
    indexesAll: false,
    filter: null,
    lifetime: null,
  };
  while (!words.option('SCHEMA')) {
    const word = words.next('SCHEMA');
    const option = word.toUpperCase();
    if (isUnsupported(option, level)) unsupported(`FT.CREATE with ${option}`);
    if (INDEX_OPTIONS.includes(option)) options.push(option);
    else if (option === 'SKIPINITIALSCAN') skipsAt.push(definition.length - words.left - 1);
    else if (!readSetting(given, option, words, level)) unknownArgument(word);
  }
  const { on, prefixes, stopWords, languageField, scoreField } = given;
  const sourceAt = (identifier: string | undefined): Source | null =>
    identifier === undefined ? null : sourceOf(identifier, on, level);
  return {
    ...given,
    level,
    prefixes: prefixes.length === 0 ? [''] : prefixes,
    options,
    skipsAt,
    stopWords: new Set(stopWords ?? DEFAULT_STOP_WORDS.split(' ')),
    hasOwnStopWords: stopWords !== undefined,
    languageField: sourceAt(languageField),
    scoreField: sourceAt(scoreField),
    hasFrequencies: !options.includes('NOFREQS'),
    hasFullText: level >= FOURTH_LEVEL,
    fields: readFields(words, on, level),
  };
}

function isUnsupported(option: string, level: FeatureLevel): boolean {
  return (
    UNSUPPORTED.test(option) ||
    (level < FOURTH_LEVEL && NEW_AT_LEVEL_4.test(option)) ||
    (level < FIFTH_LEVEL && NEW_AT_LEVEL_5.test(option))
  );
}

/** Returns false if the option is unknown. */
function readSetting(to: Settings, option: string, words: Words, level: FeatureLevel): boolean {
  if (option === 'ON') to.on = words.choice(option, ['HASH', 'JSON']);
  else if (option === 'PREFIX') to.prefixes = words.list(option, MAX_PREFIXES);
  else if (option === 'STOPWORDS')
    to.stopWords = words.list(option).map((word) => folded(word, level));
  else if (option === 'LANGUAGE') to.language = readLanguage(words, 'Invalid language');
  else if (option === 'LANGUAGE_FIELD') to.languageField = words.next(option);
  else if (option === 'SCORE') to.score = readWeight(words, option, level, 1);
  else if (option === 'SCORE_FIELD') to.scoreField = words.next(option);
  else if (option === 'INDEXALL')
    to.indexesAll = words.choice(option, ['ENABLE', 'DISABLE']) === 'ENABLE';
  else if (option === 'FILTER') to.filter = readFilter(words);
  else if (option === 'TEMPORARY')
    to.lifetime = 1000 * words.integer(option, 0, MAX_LIFETIME_SECONDS);
  else return false;
  return true;
}

function readFilter(words: Words): string {
  const text = words.next('FILTER');
  parseExpression(text);
  return text;
}

/** `unknown` begins the error for a name that Redis does not know either. */
export function readLanguage(words: Words, unknown: string): Language {
  const name = words.next('LANGUAGE');
  if (MISSING_LANGUAGES.includes(name.toLowerCase())) unsupported(`the language ${name}`);
  return languageNamed(name) ?? refuse(`${unknown} \`${excerpt(name)}\``);
}

export function sourceOf(identifier: string, on: Schema['on'], level: FeatureLevel): Source {
  return {
    identifier,
    path: on === 'JSON' ? readPath(identifier, level) : null,
    rules: pathRulesAt(level),
  };
}

function readFields(words: Words, on: Schema['on'], level: FeatureLevel): Map<string, Field> {
  const fields = new Map<string, Field>();
  do {
    const field = readField(words, on, level);
    if (fields.has(field.name)) refuse(`Duplicate field in schema - ${excerpt(field.name)}`);
    if (fields.size === MAX_FIELDS) refuse(`Schema is limited to ${MAX_FIELDS} fields`);
    fields.set(field.name, field);
  } while (words.left > 0);
  return fields;
}

function readField(words: Words, on: Schema['on'], level: FeatureLevel): Field {
  const identifier = words.next('SCHEMA');
  const name = words.option('AS') ? words.next('AS') : identifier;
  if (words.option('GEOSHAPE')) unsupported('GEOSHAPE');
  const type =
    words.option(...FIELD_TYPES) ?? refuse(`Invalid field type for field \`${excerpt(name)}\``);
  const vector = type === 'VECTOR' ? readVector(words, level) : null;
  const flags = new Set<FieldFlag>(type === 'TEXT' && level < FOURTH_LEVEL ? ['NOSTEM'] : []);
  const known = FLAGS[type].filter((flag) => level >= FOURTH_LEVEL || flag !== 'WITHSUFFIXTRIE');
  let separator = on === 'HASH' ? ',' : '';
  let weight = 1;
  for (;;) {
    const flag = words.option<FieldFlag>(...known);
    if (flag !== undefined) flags.add(flag);
    else if (type === 'TAG' && words.option('SEPARATOR')) separator = readSeparator(words);
    else if (type === 'TEXT' && words.option('WEIGHT')) weight = readWeight(words, 'WEIGHT', level);
    else break;
  }
  if (flags.has('SORTABLE') && (type === 'NUMERIC' || on === 'JSON')) flags.add('UNF');
  const refused = words.option('PHONETIC', 'WITHSUFFIXTRIE');
  if (refused !== undefined) unsupported(refused);
  const ordered = new Set(known.filter((flag) => flags.has(flag)));
  return {
    ...sourceOf(identifier, on, level),
    name,
    type,
    flags: ordered,
    separator,
    weight,
    vector,
  };
}

function readSeparator(words: Words): string {
  const separator = words.next('SEPARATOR');
  return separator.length === 1 ? separator : badArguments('SEPARATOR', 'expected one character');
}

/** At feature level 3 it must be the default, which some clients always send. */
function readWeight(
  words: Words,
  what: string,
  level: FeatureLevel,
  most = Number.MAX_VALUE,
): number {
  const weight = words.number(what);
  if (weight !== 1 && level < FOURTH_LEVEL)
    unsupported(`full-text scoring (a ${what} other than 1)`);
  if (weight >= 0 && weight <= most) return weight;
  return badArguments(what, `expected a number from 0 ${most === 1 ? 'to 1' : 'on'}`);
}

/**
 * In the JSON commands, `$city` is a legacy path to a member of that name. Search has no such reading of a
 * `$`, so from feature level 5 on it is `$.city`.
 */
export function readPath(text: string, level: FeatureLevel = NEWEST_LEVEL): JsonPath {
  try {
    return level >= FIFTH_LEVEL ? parseRootedPath(text) : parsePath(text);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    return refuse(`Invalid JSONPath '${excerpt(text)}': ${error.message}`);
  }
}

/** A tag as it is stored and compared. */
export function tagOf({ flags }: Field, text: string, level: FeatureLevel = NEWEST_LEVEL): string {
  return flags.has('CASESENSITIVE') ? text : folded(text, level);
}

/** As in Redis, a reply with all fields of a hash leaves out those that hold its score and language. */
export function isRuleField({ languageField, scoreField }: Schema, name: string): boolean {
  return name === languageField?.identifier || name === scoreField?.identifier;
}
