/** Reads the values of LOAD from hashes and JSON documents. */

import type { FeatureLevel } from '../../base/feature-level.ts';
import { charsOf } from '../../budget/budget.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { elementsOf, unquote } from '../../keyspace/json/values.ts';
import { parseDouble } from '../../resp/numbers.ts';
import type { Document } from '../contents/extract.ts';
import { type Field, isRuleField, type Schema, type Source } from '../schema.ts';
import { foldedForSorting } from '../text/letter-case.ts';
import type { RowMeter } from './row-meter.ts';
import { type Cell, JsonMatches, type Scalar } from './values.ts';

const FIELD_STEPS = 400;
const FIELD_BYTES = 64;
/** Folding a text that is not ASCII is the slowest thing done here. */
const FOLD_STEPS = 30;
/** From this dialect on, a reply has all values that a JSONPath finds. */
const ALL_MATCHES = 3;

function charge(chars: number, meter: RowMeter): void {
  meter.spendSteps(FIELD_STEPS + chars);
  meter.spendBytes(FIELD_BYTES + chars);
}

/** Booleans are 1 and 0, and arrays and objects stay JSON. */
function scalarOf(json: string): Scalar {
  if (json === 'null') return null;
  if (json === 'true' || json === 'false') return Number(json === 'true');
  if (json[0] === '"') return unquote(json);
  return json[0] === '[' || json[0] === '{' ? json : Number(json);
}

function textsIn(
  document: Document,
  { identifier, path, rules = 'rfc-9535' }: Source,
  meter: RowMeter,
): string[] {
  let texts: string[] = [];
  if (document instanceof HashValue) {
    const text = document.get(identifier);
    if (text !== undefined) texts = [text];
  } else if (path !== null) texts = document.select(path, meter, meter, rules);
  charge(identifier.length + charsOf(texts), meter);
  return texts;
}

/** Of an array, steps see the first element. */
function firstOf([json]: readonly string[], meter: RowMeter): string | undefined {
  return json?.[0] === '[' ? elementsOf(json, meter)[0] : json;
}

function allMatches(texts: readonly string[], meter: RowMeter): Cell {
  const first = firstOf(texts, meter);
  return first === undefined ? first : new JsonMatches(scalarOf(first), `[${texts.join(',')}]`);
}

export function loadedValue(
  document: Document,
  { source, isNumeric }: { readonly source: Source; readonly isNumeric: boolean },
  dialect: number,
  meter: RowMeter,
): Cell {
  const texts = textsIn(document, source, meter);
  const [text] = texts;
  if (text === undefined) return undefined;
  if (document instanceof HashValue) return isNumeric ? (parseDouble(text) ?? text) : text;
  return dialect >= ALL_MATCHES ? allMatches(texts, meter) : scalarOf(text);
}

/** The text of a SORTABLE field is in lower case, unless the field is UNF or CASESENSITIVE. */
export function sortableValue(
  document: Document,
  field: Field,
  dialect: number,
  meter: RowMeter,
  level: FeatureLevel,
): Cell {
  const { type, flags } = field;
  if (document instanceof HashValue) {
    const value = loadedValue(document, { source: field, isNumeric: type === 'NUMERIC' }, 1, meter);
    if (typeof value !== 'string' || flags.has('UNF') || flags.has('CASESENSITIVE')) return value;
    meter.spendSteps(value.length * FOLD_STEPS);
    meter.spendBytes(/[\x80-\xff]/.test(value) ? value.length * FOLD_STEPS : value.length);
    // Of the full folding, feature level 4 has only ß, and only here.
    return foldedForSorting(value, level).replaceAll('\xc3\x9f', 'ss');
  }
  const texts = textsIn(document, field, meter);
  const first = firstOf(texts, meter);
  if (first === undefined || first === 'null') return undefined;
  if (dialect >= ALL_MATCHES) return allMatches(texts, meter);
  return first === 'true' || first === 'false' ? first : scalarOf(first);
}

/** Returns the names and values of a hash in one list. */
export function allFields(document: Document, schema: Schema, meter: RowMeter): string[] {
  const all: string[] = [];
  if (document instanceof HashValue)
    document.forEach((name, value) => {
      charge(name.length + value.length, meter);
      if (!isRuleField(schema, name)) all.push(name, value);
    });
  return all;
}
