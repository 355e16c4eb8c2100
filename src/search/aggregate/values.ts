/** The values in the rows of an aggregation, and how they are converted and ordered. */

import { sha1 } from '../../base/sha1.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { formatSignificant } from '../../resp/significant.ts';
import { isSpace } from '../terms.ts';

/** Redis shows so many digits of a number that is not a 64-bit integer. */
const DIGITS = 12;
/** V8 hashes only the length of longer strings, which would make a `Map` of them slow. */
const HASHED_CHARS = 16_000;
const INT64_END: number = 2 * 0x4000_0000_0000_0000;

/** Strings are latin1, one char for each byte. */
export type Scalar = string | number | null;

/** What a JSONPath finds from dialect 3 on. Steps see the first value, and the reply has all as JSON. */
export class JsonMatches {
  readonly first: Scalar;
  readonly text: string;

  constructor(first: Scalar, text: string) {
    this.first = first;
    this.text = text;
  }
}

export type Value = Scalar | JsonMatches | readonly Value[];
/** A property of a row. A missing one is undefined, which differs from null. */
export type Cell = Value | undefined;

export function isList(value: Cell): value is readonly Value[] {
  return Array.isArray(value);
}

export function plain<T extends Cell>(value: T): Exclude<T, JsonMatches> | Scalar {
  return value instanceof JsonMatches ? value.first : (value as Exclude<T, JsonMatches>);
}

/** Returns undefined unless the value is a number, or a string that spells one. */
export function numberOf(cell: Cell): number | undefined {
  if (typeof cell === 'number') return cell;
  const value = plain(cell);
  if (typeof value !== 'string') return typeof value === 'number' ? value : undefined;
  let start = 0;
  while (isSpace(value.charCodeAt(start))) start++;
  const text = value.slice(start);
  if (/^[+-]?nan$/i.test(text)) return Number.NaN;
  return /x/i.test(text) ? undefined : parseDouble(text);
}

export function numberText(number: number): string {
  if (Number.isSafeInteger(number)) return String(number);
  if (Number.isNaN(number)) return 'nan';
  if (!Number.isFinite(number)) return number > 0 ? 'inf' : '-inf';
  const isInt64 = Number.isInteger(number) && number >= -INT64_END && number < INT64_END;
  return isInt64 ? BigInt(number).toString() : formatSignificant(number, DIGITS);
}

/** Null and lists have an empty text. */
export function textOf(cell: Value): string {
  const value = plain(cell);
  if (typeof value === 'number') return numberText(value);
  return typeof value === 'string' ? value : '';
}

export function isTrue(cell: Value): boolean {
  const value = plain(cell);
  if (typeof value === 'number') return value !== 0;
  return value !== null && value.length > 0;
}

/** A list is ordered by its first element. */
export function leading(cell: Value): Scalar {
  let value = plain(cell);
  while (isList(value)) value = plain(value[0] ?? null);
  return value;
}

function rank(value: Scalar): number {
  if (typeof value === 'number') return Number.isNaN(value) ? 1 : 2;
  return value === null ? 0 : 3;
}

/**
 * The order of sorting: null, NaN, numbers, and then strings. It is total, so a result does not depend on
 * the algorithm of a sort, or on how the rows are spread over groups.
 */
export function order(left: Value, right: Value): number {
  if (left === right) return 0;
  const a = typeof left === 'object' ? leading(left) : left;
  const b = typeof right === 'object' ? leading(right) : right;
  const byType = rank(a) - rank(b);
  if (byType !== 0 || a === null || b === null) return byType;
  return a < b ? -1 : Number(a > b);
}

/** Two values have the same identity if they are equal and of one type. It is a key for a `Map`. */
export function identity(cell: Value): Scalar {
  const value = plain(cell);
  if (typeof value === 'number' || value === null) return value;
  if (typeof value === 'string' && value[0] !== '\0' && value.length < HASHED_CHARS) return value;
  const text = isList(value) ? `\0[${value.map(identityText).join('')}` : `\0$${value}`;
  return text.length < HASHED_CHARS ? text : `\0#${sha1(text)}`;
}

/** The same as a text, which can be joined with others without ambiguity. */
export function identityText(cell: Value): string {
  const value = identity(cell);
  return typeof value === 'string' ? `${value.length}:${value}` : `${value};`;
}
