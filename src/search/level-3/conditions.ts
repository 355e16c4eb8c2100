/** The conditions on one TAG, NUMERIC or GEO field. */

import { THIRD_LEVEL } from '../../base/feature-level.ts';
import { readCircle, readPosition } from '../../geo/geo-args.ts';
import { Args } from '../../resp/args.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { isError } from '../../resp/reply.ts';
import { excerpt, refuse, unsupported } from '../errors.ts';
import type { Filter, TermPattern } from '../query/syntax.ts';
import { type Field, type FieldType, type Schema, tagOf } from '../schema.ts';
import { unescaped } from '../terms.ts';
import type { Scanner } from './scanner.ts';

export function queriedField(schema: Schema, name: string, type?: FieldType): Field {
  const field = schema.fields.get(name) ?? refuse(`Unknown field \`${excerpt(name)}\``);
  if (field.flags.has('NOINDEX'))
    refuse(`Field \`${excerpt(name)}\` has NOINDEX, so it cannot be queried`);
  if (type !== undefined && field.type !== type)
    refuse(`Expected a ${type} field, but \`${excerpt(name)}\` is ${field.type}`);
  return field;
}

export function requireFlag({ flags, name }: Field, flag: 'INDEXEMPTY' | 'INDEXMISSING'): void {
  if (!flags.has(flag))
    refuse(`This query needs field \`${excerpt(name)}\` to be defined with ${flag}`);
}

/** After `{`. */
export function readTags(scanner: Scanner, field: Field): Filter {
  const patterns: TermPattern[] = [];
  do {
    if (scanner.sees(/w'/y)) unsupported("a wildcard pattern (w'...')");
    const anyStart = scanner.take('*');
    const text =
      scanner.parameter() ??
      unescaped(scanner.quoted() ?? (scanner.until('{}|*') || scanner.fail()));
    if (text === '') requireFlag(field, 'INDEXEMPTY');
    patterns.push({ text: tagOf(field, text, THIRD_LEVEL), anyStart, anyEnd: scanner.take('*') });
  } while (scanner.take('|'));
  scanner.expect('}');
  return { kind: 'terms', field, patterns };
}

export function numberIn(text: string): number {
  return (
    parseDouble(text) ?? refuse(`Syntax error: expected a number, but found \`${excerpt(text)}\``)
  );
}

/** A bound that begins with `(` is excluded. */
export function rangeFilter(field: Field, [low = '', high = low]: readonly string[]): Filter {
  const minOpen = low.startsWith('(');
  const maxOpen = high.startsWith('(');
  const min = numberIn(minOpen ? low.slice(1) : low);
  const max = numberIn(maxOpen ? high.slice(1) : high);
  return { kind: 'range', field, range: { min, max, minOpen, maxOpen } };
}

/** Longitude, latitude, radius and unit. */
export function circleFilter(field: Field, words: readonly string[]): Filter {
  const args = Args.of(words);
  const center = readPosition(args, 0);
  const extent = readCircle(args, 2);
  if (isError(center)) return refuse(center.text);
  if (isError(extent)) return refuse(extent.text);
  return { kind: 'circle', field, shape: { center, extent } };
}

function readNumber(scanner: Scanner): string {
  const sign = scanner.match(/[+-](?=\$)/y);
  return sign === '-' ? String(-numberIn(scanner.value())) : scanner.value();
}

/** After `[`. */
export function readBrackets(scanner: Scanner, schema: Schema, name: string): Filter {
  const words: string[] = [];
  do {
    words.push((scanner.take('(') ? '(' : '') + readNumber(scanner));
    scanner.take(',');
  } while (!scanner.take(']'));
  if (words.length === 4) return circleFilter(queriedField(schema, name, 'GEO'), words);
  return words.length > 2
    ? scanner.fail()
    : rangeFilter(queriedField(schema, name, 'NUMERIC'), words);
}

/** After an operator such as `>=`. */
export function readComparison(scanner: Scanner, field: Field, operator: string): Filter {
  const bound = (operator.endsWith('=') ? '' : '(') + readNumber(scanner);
  const part = rangeFilter(field, [
    operator[0] === '<' ? '-inf' : bound,
    operator[0] === '>' ? 'inf' : bound,
  ]);
  return operator === '!=' ? { kind: 'not', part } : part;
}
