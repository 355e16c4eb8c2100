/** Functions on values that are given as compact JSON text. */
import { kindOf } from './chars.ts';
import { type Meter, UNMETERED } from './meter.ts';
import { type JsonNode, JsonReader, ROOT } from './reader.ts';

/** Up to this length an integer is exact as a double, and beyond the other it does not fit 64 bits. */
const SAFE_CHARS = 15;
const INT64_CHARS = 20;

/** The JSON string for these bytes. */
export function quote(bytes: string): string {
  return JSON.stringify(bytes);
}

/** The bytes of a JSON string. */
export function unquote(string: string): string {
  return string.includes('\\') ? (JSON.parse(string) as string) : string.slice(1, -1);
}

/** Memory of a text in a list, besides its chars. */
export const LISTED_BYTES = 40;

export function elementsOf(array: string, memory: Meter): string[] {
  const reader = JsonReader.of(array, UNMETERED);
  const elements: string[] = [];
  reader.forEach(ROOT, (element) => {
    memory.spendBytes(LISTED_BYTES);
    elements.push(reader.text(element));
  });
  return elements;
}

/** Whether a number is written without a fraction or an exponent. */
export function isWhole(number: string): boolean {
  return !/[.eE]/.test(number);
}

/** The value of a number that is written as a signed 64-bit integer. */
export function integerOf(number: string): bigint | undefined {
  if (number.length > INT64_CHARS || !isWhole(number)) return undefined;
  const value = BigInt(number);
  return BigInt.asIntN(64, value) === value ? value : undefined;
}

/** The same, signed or not. */
export function wideIntegerOf(number: string): bigint | undefined {
  if (number.length > INT64_CHARS || !isWhole(number)) return undefined;
  const value = BigInt(number);
  return fits64Bits(value) ? value : undefined;
}

export function fits64Bits(value: bigint): boolean {
  return value >= -(2n ** 63n) && value < 2n ** 64n;
}

/** Exact for 64-bit integers, signed or not. */
function numberOf(number: string): number | bigint {
  const isLong = number.length > SAFE_CHARS && number.length <= INT64_CHARS;
  return isLong && isWhole(number) ? BigInt(number) : Number(number);
}

/** The shortest text that reads back as this double, and not as an integer. */
export function floatText(value: number): string {
  if (Math.abs(value) >= 1e16) return value.toExponential();
  if (Object.is(value, -0)) return '-0.0';
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** The sign of a - b for two numbers, strings or booleans; NaN for values that have no order. */
export function compare(a: string, b: string): number {
  const kind = kindOf(a.charCodeAt(0));
  if (kind !== kindOf(b.charCodeAt(0))) return Number.NaN;
  if (kind === 'number') return order(numberOf(a), numberOf(b));
  if (kind === 'string') return order(unquote(a), unquote(b));
  return kind === 'boolean' || kind === 'null' ? order(a, b) : Number.NaN;
}

function order<T>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Numbers are compared by value, and the order of an object's members does not matter. */
export function areEqual(a: string, b: string, meter: Meter = UNMETERED): boolean {
  if (a === b) return true;
  const kind = kindOf(a.charCodeAt(0));
  if (kind !== kindOf(b.charCodeAt(0)) || kind === 'string') return false;
  meter.spendSteps(a.length + b.length);
  if (kind !== 'array' && kind !== 'object') return compare(a, b) === 0;
  return areSame(JsonReader.of(a, meter), ROOT, JsonReader.of(b, meter), ROOT);
}

function areSame(left: JsonReader, a: JsonNode, right: JsonReader, b: JsonNode): boolean {
  const kind = left.kind(a);
  if (kind !== right.kind(b)) return false;
  if (kind !== 'array' && kind !== 'object') return areEqual(left.text(a), right.text(b));
  const count = left.count(a);
  if (count !== right.count(b)) return false;
  const find = kind === 'object' ? right.members(b, count) : undefined;
  let isEqual = true;
  let other: JsonNode | undefined;
  left.forEach(a, (child) => {
    if (!isEqual) return;
    if (find !== undefined) other = find(left.name(child));
    else other = other === undefined ? right.element(b, 0) : right.after(other, 1);
    isEqual = other !== undefined && areSame(left, child, right, other);
  });
  return isEqual;
}
