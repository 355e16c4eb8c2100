/** Takes the values of an index's fields out of a hash or a JSON document. */

import { HashValue } from '../../../keyspace/hash/value.ts';
import { JsonDocument } from '../../../keyspace/json/document.ts';
import { JsonError } from '../../../keyspace/json/error.ts';
import { elementsOf, unquote } from '../../../keyspace/json/values.ts';
import type { Value } from '../../../keyspace/value.ts';
import { parseDouble } from '../../../resp/numbers.ts';
import { Budget, charsOf, DEFAULT_ENTRY_BYTES, Overspent } from '../../budget.ts';
import { MAX_LATITUDE, MAX_LONGITUDE, scoreAt } from '../../geo/geohash.ts';
import { type Field, type Schema, type Source, tagOf } from '../schema.ts';
import { folded, trimmed, wordsIn } from '../terms.ts';
import { type VectorShape, vectorIn } from '../vectors.ts';

/** A document is indexed in one go, so one that takes more fails: about 16 MB of values in its fields. */
const MAX_STEPS_PER_DOCUMENT = 1_000_000_000;
const STEPS_PER_CHAR = 60;

export type Document = HashValue | JsonDocument;

export interface FieldValues {
  /** The index has the values already. */
  readonly isUnchanged?: boolean;
  readonly isMissing?: boolean;
  readonly terms?: readonly string[];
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
    return JSON.parse(document.text()) !== undefined;
  } catch {
    return false;
  }
}

/** The value of a hash's field, or the JSON texts that a path finds. */
export function textsAt(
  document: Document,
  { identifier, path }: Source,
  budget: Budget,
): string[] {
  if (document instanceof JsonDocument) return path === null ? [] : document.select(path, budget);
  const text = document.get(identifier);
  return text === undefined ? [] : [text];
}

/** In the order of the schema. Null: a value does not fit its field, which keeps the whole document out. */
export function extractAll(
  schema: Schema,
  document: Document,
  read: typeof extract = extract,
): FieldValues[] | null {
  const budget = new Budget(DEFAULT_ENTRY_BYTES, undefined, MAX_STEPS_PER_DOCUMENT);
  const all: FieldValues[] = [];
  try {
    for (const field of schema.fields.values()) {
      const isUnused = field.flags.has('NOINDEX') && !field.flags.has('SORTABLE');
      const values = isUnused ? {} : read(schema, field, document, budget);
      if (values === null) return null;
      all.push(values);
    }
  } catch (error) {
    if (error instanceof Overspent || error instanceof JsonError) return null;
    throw error;
  }
  return all;
}

export function extract(
  schema: Schema,
  field: Field,
  document: Document,
  budget: Budget,
): FieldValues | null {
  const found = textsAt(document, field, budget);
  if (found.length === 0) return { isMissing: true };
  budget.spendSteps(charsOf(found) * STEPS_PER_CHAR);
  const { type, vector, flags, path } = field;
  if (vector !== null) {
    const vectors =
      path === null ? everyOf(found, (blob) => vectorIn(blob, vector)) : jsonVectors(found, vector);
    return vectors && { vectors };
  }
  const texts = path === null ? found : jsonScalars(found, field);
  if (texts === null) return null;
  if (type === 'NUMERIC' || type === 'GEO') {
    const numbers = everyOf(texts, type === 'GEO' ? geohashIn : parseDouble);
    return numbers && { numbers };
  }
  const terms = new Set<string>();
  for (const text of texts) for (const term of termsIn(schema, field, text)) terms.add(term);
  if (!flags.has('INDEXEMPTY')) terms.delete('');
  const [first] = texts;
  const keepsCase = !flags.has('SORTABLE') || flags.has('UNF') || flags.has('CASESENSITIVE');
  return { terms: [...terms], sortText: keepsCase || first === undefined ? first : folded(first) };
}

function termsIn({ stopWords }: Schema, field: Field, text: string): string[] {
  if (text === '') return [''];
  if (field.type === 'TEXT') return wordsIn(text).filter((word) => !stopWords.has(word));
  if (field.separator === '') return [tagOf(field, text)];
  return text.split(field.separator).map((tag) => tagOf(field, trimmed(tag)));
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
function jsonScalars(found: readonly string[], { type }: Field): string[] | null {
  const texts = found.some((text) => text[0] === '[')
    ? found.flatMap((text) => (text[0] === '[' ? elementsOf(text) : text))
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

function jsonVectors(
  found: readonly string[],
  { dimensions, element }: VectorShape,
): number[][] | null {
  const fits = (x: unknown): boolean =>
    typeof x === 'number' && Number.isFinite(element === 'FLOAT64' ? x : Math.fround(x));
  return everyOf(
    found.filter((text) => text !== 'null'),
    (text) => {
      const vector: unknown = JSON.parse(text);
      return Array.isArray(vector) && vector.length === dimensions && vector.every(fits)
        ? vector
        : null;
    },
  );
}

/** `longitude,latitude`. */
function geohashIn(text: string): number | null {
  const [longitude, latitude, more] = everyOf(trimmed(text).split(/[ ,]+/), parseDouble) ?? [];
  if (longitude === undefined || latitude === undefined || more !== undefined) return null;
  const isOnMap = Math.abs(longitude) <= MAX_LONGITUDE && Math.abs(latitude) <= MAX_LATITUDE;
  return isOnMap ? scoreAt({ longitude, latitude }) : null;
}
