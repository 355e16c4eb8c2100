/** The functions of expressions that work on strings. They count bytes, and know only ASCII letters. */

import { refuse } from '../../errors.ts';
import type { RowMeter } from '../row-meter.ts';
import { textOf, type Value } from '../values.ts';

/** `split` drops the parts after so many. */
const MAX_PARTS = 1024;
const PART_BYTES = 48;
const PART_STEPS = 600;
const CHAR_STEPS = 10;
const CASE_BIT = 0x20;

function wrongType(index: number, name: string, type: string): never {
  return refuse(`Invalid type for argument ${index} in function '${name}': expected a ${type}`);
}

export function stringAt(args: readonly Value[], index: number, name: string): string {
  const value = args[index];
  return typeof value === 'string' ? value : wrongType(index, name, 'string');
}

/** Changes the case of the 26 letters that begin with `first`. */
export function recased(text: Value | undefined, first: 'a' | 'A', meter: RowMeter): Value {
  if (typeof text !== 'string') return null;
  meter.spendSteps(PART_STEPS);
  meter.spendBytes(2 * text.length);
  const bytes = Buffer.from(text, 'latin1');
  const low = first.charCodeAt(0);
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] as number;
    if (byte >= low && byte < low + 26) bytes[at] = byte ^ CASE_BIT;
  }
  return bytes.latin1Slice();
}

/** Counts overlapping occurrences too. */
export function occurrences(text: string, part: string, meter: RowMeter): number {
  if (part === '') return text.length + 1;
  // In the worst case the whole part is compared at every place.
  meter.spendSteps(Math.max(0, text.length - part.length + 1) * (CHAR_STEPS + part.length));
  let count = 0;
  for (let at = text.indexOf(part); at !== -1; at = text.indexOf(part, at + 1)) count++;
  return count;
}

/** A negative offset counts from the end, and a negative length leaves out so many bytes there. */
export function substring(args: readonly Value[]): string {
  const [offset = 0, length = 0] = [1, 2].map((index) => {
    const value = args[index];
    return typeof value === 'number' ? Math.trunc(value) : wrongType(index, 'substr', 'number');
  });
  const [text] = args;
  if (typeof text !== 'string') return refuse('Invalid type for substr. Expected string');
  const start = offset < 0 ? text.length + offset : offset;
  if (!(start >= 0)) return '';
  return text.slice(start, Math.max(start, length < 0 ? text.length + length : start + length));
}

export function format(args: readonly Value[], meter: RowMeter): string {
  const pattern = stringAt(args, 0, 'format');
  const parts: string[] = [];
  const add = (part: string): void => {
    meter.spendSteps(PART_STEPS);
    meter.spendBytes(PART_BYTES + part.length);
    parts.push(part);
  };
  let used = 1;
  let start = 0;
  for (let at = pattern.indexOf('%'); at !== -1; at = pattern.indexOf('%', start)) {
    const letter = pattern[at + 1] ?? refuse('Bad format string!');
    add(pattern.slice(start, letter === '%' ? at + 1 : at));
    start = at + 2;
    if (letter === '%') continue;
    const value = args[used++];
    if (value === undefined) return refuse('Not enough arguments for format');
    if (letter !== 's') refuse('Unknown format specifier passed');
    add(value === null ? '(null)' : textOf(value));
  }
  add(pattern.slice(start));
  return parts.join('');
}

/** Splits at each byte of the second argument, trims those of the third, and drops empty parts. */
export function split(args: readonly Value[], meter: RowMeter): string[] {
  const text = stringAt(args, 0, 'split');
  const separators = args.length > 1 ? stringAt(args, 1, 'split') : ',';
  const blanks = args.length > 2 ? stringAt(args, 2, 'split') : ' ';
  meter.spendSteps(text.length * (2 * CHAR_STEPS + separators.length + blanks.length));
  const parts: string[] = [];
  for (let next = 0; next < text.length && parts.length < MAX_PARTS; next++) {
    let start = next;
    while (next < text.length && !separators.includes(text.charAt(next))) next++;
    let end = next;
    while (start < end && blanks.includes(text.charAt(start))) start++;
    while (start < end && blanks.includes(text.charAt(end - 1))) end--;
    if (start < end) parts.push(text.slice(start, end));
  }
  meter.spendSteps(parts.length * PART_BYTES);
  meter.spendBytes(parts.length * PART_BYTES);
  return parts;
}
