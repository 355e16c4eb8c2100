/** Takes the values of an index's fields out of a hash or a JSON document. */

import type { FeatureLevel } from '../../base/feature-level.ts';
import { Budget, charsOf, DEFAULT_ENTRY_BYTES, Overspent } from '../../budget/budget.ts';
import { MAX_LATITUDE, MAX_LONGITUDE, scoreAt } from '../../geo/geohash.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { JsonDocument } from '../../keyspace/json/document.ts';
import { JsonError } from '../../keyspace/json/error.ts';
import type { Meter } from '../../keyspace/json/meter.ts';
import { UNMETERED } from '../../keyspace/json/meter.ts';
import { parseJson } from '../../keyspace/json/parse.ts';
import { elementsOf, unquote } from '../../keyspace/json/values.ts';
import { HIGHEST_LIMITS } from '../../keyspace/limits.ts';
import type { Value } from '../../keyspace/value.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { type Field, type Schema, type Source, tagOf } from '../schema.ts';
import { folded, forEachWord, trimmed, unescaped } from '../terms.ts';
import { foldedForSorting } from '../text/letter-case.ts';
import { type VectorShape, vectorIn } from '../vectors.ts';
import { UNLIMITED } from './limits.ts';

/** A document is indexed in one go, so one that takes more fails: about 16 MB of values in its fields. */
const MAX_STEPS_PER_DOCUMENT = 1_000_000_000;
const STEPS_PER_CHAR = 60;
/** Heap bytes while a document is indexed: per distinct term, per number, and per element of a vector. */
const TERM_BYTES = 100;
const NUMBER_BYTES = 24;
const ELEMENT_BYTES = 12;
/**
 * A replacement lists all its matches first. That counts for long texts with escapes or other letters
 * than ASCII.
 */
const LONG_CHARS: number = 64 * 1024;
const REPLACED_CHAR_BYTES = 24;
/** As if every word of a short text were new. */
const SHORT_TEXT_CHAR_BYTES = 16;
/** Bytes in the tables of an index: per value, and per term besides its text, which others may share. */
const POSTING_WEIGHT = 25;
const TERM_WEIGHT = 40;

/** What reading values is charged to. */
export interface Allowance {
  readonly budget: Budget;
  /** Gets the charges that entries below feature level 4 do not pay. */
  readonly memory: Meter;
  /** Set by {@link extractAll} when it returns null. */
  failure?: Failure;
}

/** Why a document is not indexed. */
export interface Failure {
  /** The place of the field in the schema. */
  readonly place: number;
  /** False: its value does not fit the field. */
  readonly isTooLarge: boolean;
}

export function documentAllowance(limit: number): Allowance {
  const budget = new Budget(
    Math.min(limit, DEFAULT_ENTRY_BYTES),
    undefined,
    MAX_STEPS_PER_DOCUMENT,
  );
  return { budget, memory: limit === UNLIMITED ? UNMETERED : budget };
}

export type Document = HashValue | JsonDocument;

export interface FieldValues {
  /** About what they take in an index. Unlike the real size, it is the same on every node. */
  readonly weight?: number;
  /** The index has the values already. */
  readonly isUnchanged?: boolean;
  readonly isMissing?: boolean;
  readonly terms?: readonly string[];
  /** Of a TEXT field, from feature level 4 on. */
  readonly texts?: readonly string[];
  readonly sortText?: string | undefined;
  readonly numbers?: readonly number[];
  readonly vectors?: readonly (readonly number[])[];
}

export function documentOf({ on }: Schema, value: Value | undefined): Document | undefined {
  if (on === 'JSON') return value instanceof JsonDocument ? value : undefined;
  return value instanceof HashValue && value.size > 0 ? value : undefined;
}

/** A large document that arrives from another group is not valid JSON before its last piece. */
export function isComplete(document: Document): boolean {
  if (document instanceof HashValue) return true;
  const { body, length } = document;
  // This saves most pieces a pass over all that has come.
  if (
    length === 0 ||
    /^(\{[^}]|\[[^\]]|"[^"])/.test(body.slice(0, 1) + body.slice(length - 1, length))
  )
    return false;
  try {
    parseJson(document.text(), HIGHEST_LIMITS.jsonMaxPathLimit, UNMETERED);
    return true;
  } catch {
    return false;
  }
}

/** The value of a hash's field, or the JSON texts that a path finds. */
export function textsAt(
  document: Document,
  { identifier, path, rules = 'rfc-9535' }: Source,
  { budget, memory }: Allowance,
): string[] {
  if (document instanceof JsonDocument)
    return path === null ? [] : document.select(path, budget, memory, rules);
  const text = document.get(identifier);
  return text === undefined ? [] : [text];
}

/** In the order of the schema. Null: a value does not fit its field, which keeps the whole document out. */
export function extractAll(
  schema: Schema,
  document: Document,
  allowance: Allowance,
  read: typeof extract = extract,
): FieldValues[] | null {
  const all: FieldValues[] = [];
  const failed = (isTooLarge: boolean): null => {
    allowance.failure = { place: all.length, isTooLarge };
    return null;
  };
  try {
    for (const field of schema.fields.values()) {
      const isUnused = field.flags.has('NOINDEX') && !field.flags.has('SORTABLE');
      const values = isUnused ? {} : read(schema, field, document, allowance);
      if (values === null) return failed(false);
      all.push(values);
    }
  } catch (error) {
    if (error instanceof Overspent || error instanceof JsonError) return failed(true);
    throw error;
  }
  return all;
}

export function extract(
  schema: Schema,
  field: Field,
  document: Document,
  allowance: Allowance,
): FieldValues | null {
  const { budget, memory } = allowance;
  const found = textsAt(document, field, allowance);
  if (found.length === 0) return { isMissing: true };
  const chars = charsOf(found);
  budget.spendSteps(chars * STEPS_PER_CHAR);
  memory.spendBytes(chars);
  const { type, vector, path } = field;
  if (vector !== null) {
    const present = path === null ? found : found.filter((text) => text !== 'null');
    memory.spendBytes(present.length * (TERM_BYTES + vector.dimensions * ELEMENT_BYTES));
    const vectors = everyOf(present, (text) =>
      (path === null ? vectorIn : jsonVector)(text, vector),
    );
    const each = POSTING_WEIGHT + vector.dimensions * (vector.element === 'FLOAT64' ? 8 : 4);
    return vectors && { vectors, weight: vectors.length * each };
  }
  const texts = path === null ? found : jsonScalars(found, field, memory);
  if (texts === null) return null;
  if (type === 'TEXT' && schema.hasFullText) return fullText(schema, field, texts, memory);
  if (type === 'TAG' || type === 'TEXT') return termsOf(schema, field, texts, memory);
  memory.spendBytes(texts.length * NUMBER_BYTES);
  const numbers = everyOf(texts, type === 'GEO' ? geohashIn : parseDouble);
  return numbers && { numbers, weight: numbers.length * POSTING_WEIGHT };
}

/** Only distinct terms are kept, so a long text of ordinary words takes little memory. */
function termsOf(
  { stopWords, level }: Schema,
  field: Field,
  texts: readonly string[],
  memory: Meter,
): FieldValues {
  const { type, flags, separator } = field;
  const terms = new Set<string>();
  let weight = 0;
  const add = (term: string): void => {
    if (terms.size === terms.add(term).size) return;
    memory.spendBytes(TERM_BYTES + term.length);
    weight += TERM_WEIGHT + term.length;
  };
  const addWord = (written: string): void => {
    const word = folded(unescaped(charged(written, memory)), level);
    if (!stopWords.has(word)) add(word);
  };
  const addTag = (tag: string): void => add(tagOf(field, charged(tag, memory), level));
  for (const text of texts) {
    if (text === '') add('');
    else if (type === 'TEXT') forEachWord(text, addWord);
    else if (separator === '') addTag(text);
    else forEachTag(text, separator, addTag);
  }
  if (!flags.has('INDEXEMPTY')) terms.delete('');
  const { sortText, weight: sortWeight } = sortTextOf(field, texts, memory, level);
  return { terms: [...terms], sortText, weight: weight + sortWeight };
}

/** The text index finds the words. A long text pays for them first, as it may have too many. */
function fullText(
  schema: Schema,
  field: Field,
  texts: readonly string[],
  memory: Meter,
): FieldValues {
  const chars = charsOf(texts);
  if (chars > LONG_CHARS) termsOf(schema, field, texts, memory);
  else memory.spendBytes(chars * SHORT_TEXT_CHAR_BYTES);
  const { sortText, weight } = sortTextOf(field, texts, memory, schema.level);
  return { texts, sortText, weight };
}

function sortTextOf(
  { flags }: Field,
  [first]: readonly string[],
  memory: Meter,
  level: FeatureLevel,
): { sortText: string | undefined; weight: number } {
  if (first === undefined || !flags.has('SORTABLE')) return { sortText: first, weight: 0 };
  const isAsWritten = flags.has('UNF') || flags.has('CASESENSITIVE');
  const sortText = isAsWritten ? first : foldedForSorting(charged(first, memory), level);
  return { sortText, weight: TERM_WEIGHT + sortText.length };
}

/** The first value at a source, as a hash would hold it. Undefined: none, or it costs too much to find. */
export function scalarAt(
  document: Document,
  source: Source,
  allowance: Allowance,
): string | undefined {
  try {
    const [text] = textsAt(document, source, allowance);
    return text?.[0] === '"' && source.path !== null ? unquote(text) : text;
  } catch (error) {
    if (error instanceof Overspent || error instanceof JsonError) return undefined;
    throw error;
  }
}

/** Pays for unescaping and folding a text, and returns it. */
function charged(text: string, memory: Meter): string {
  if (text.length > LONG_CHARS && /[\\\x80-\xff]/.test(text))
    memory.spendBytes(text.length * REPLACED_CHAR_BYTES);
  return text;
}

function forEachTag(text: string, separator: string, visit: (tag: string) => void): void {
  for (let start = 0; start <= text.length; ) {
    const next = text.indexOf(separator, start);
    const end = next === -1 ? text.length : next;
    visit(trimmed(text.slice(start, end)));
    start = end + separator.length;
  }
}

/** Null unless all can be read. */
function everyOf<T>(
  texts: readonly string[],
  read: (text: string) => T | null | undefined,
): T[] | null {
  const values: T[] = [];
  for (const text of texts) {
    const value = read(text);
    if (value === null || value === undefined) return null;
    values.push(value);
  }
  return values;
}

/** As a hash would hold them. An array stands for its elements, and null for nothing. */
function jsonScalars(found: readonly string[], { type }: Field, memory: Meter): string[] | null {
  const texts = found.some((text) => text[0] === '[')
    ? found.flatMap((text) => (text[0] === '[' ? elementsOf(text, memory) : text))
    : found;
  return everyOf(
    texts.filter((text) => text !== 'null'),
    (text) => {
      if (type === 'NUMERIC') return text;
      if (text[0] === '"') return unquote(text);
      return type === 'TAG' && (text === 'true' || text === 'false') ? text : null;
    },
  );
}

function jsonVector(text: string, { dimensions, element }: VectorShape): number[] | null {
  // Parsing any other value could take many times the memory of a vector.
  if (text.lastIndexOf('[') !== 0 || text.includes('{')) return null;
  if (text.length > LONG_CHARS && text.split(',', dimensions + 1).length > dimensions) return null;
  const vector: unknown[] = JSON.parse(text);
  const fits = (x: unknown): x is number =>
    typeof x === 'number' && Number.isFinite(element === 'FLOAT64' ? x : Math.fround(x));
  return vector.length === dimensions && vector.every(fits) ? vector : null;
}

/** `longitude,latitude`. */
function geohashIn(text: string): number | null {
  const [longitude, latitude, more] = everyOf(trimmed(text).split(/[ ,]+/, 3), parseDouble) ?? [];
  if (longitude === undefined || latitude === undefined || more !== undefined) return null;
  const isOnMap = Math.abs(longitude) <= MAX_LONGITUDE && Math.abs(latitude) <= MAX_LATITUDE;
  return isOnMap ? scoreAt({ longitude, latitude }) : null;
}
