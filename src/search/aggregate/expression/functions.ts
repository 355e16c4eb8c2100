/** The table of the functions that expressions can call. */

import { assert } from '../../../base/assert.ts';
import { type Position, positionOf } from '../../../geo/geohash.ts';
import { distanceBetween } from '../../../geo/shape.ts';
import { excerpt, refuse } from '../../errors.ts';
import { exponential, logarithm } from '../../text/logarithm.ts';
import type { RowMeter } from '../row-meter.ts';
import { isList, numberOf, textOf, type Value } from '../values.ts';
import { type CalendarTime, DAY, dateAt } from './calendar.ts';
import { formatTime } from './format-time.ts';
import { parseTime } from './parse-time.ts';
import { binaryLogarithm, POWER_STEPS } from './power.ts';
import { format, occurrences, recased, split, stringAt, substring } from './strings.ts';

const MAX_ARGUMENTS = 65_535;
const MAX_MATCHED_TERMS = 100;
const MAX_POSITION_CHARS = 128;
const CALL_STEPS = 150;
const DATE_STEPS = 600;

type Call = (args: readonly Value[], meter: RowMeter) => Value;

interface Builtin {
  readonly arity: readonly [least: number, most: number];
  /** What a call costs besides the work that depends on the length of its arguments. */
  readonly steps: number;
  readonly call: Call;
}

function builtin(least: number, most: number, call: Call, steps: number = CALL_STEPS): Builtin {
  return { arity: [least, most], steps, call };
}

/** The result is NaN for a value that is not a number. */
function numeric(result: (x: number) => number, steps?: number): Builtin {
  return builtin(1, 1, ([x]) => result(numberOf(x) ?? Number.NaN), steps);
}

/** The result is null for a value that is not a time from 1970 on. */
function dated(result: (date: CalendarTime, seconds: number) => number): Builtin {
  const call: Call = ([time]) => {
    const seconds = numberOf(time) ?? -1;
    const date = seconds < 0 ? null : dateAt(seconds);
    return date && result(date, Math.floor(seconds));
  };
  return builtin(1, 1, call, DATE_STEPS);
}

function toNumber([value]: readonly Value[]): number {
  const text = typeof value === 'string' ? value : '(null)';
  return numberOf(value) ?? refuse(`to_number: cannot convert string '${excerpt(text)}'`);
}

/** The evaluator passes the terms ahead of the written argument. */
function matchedTerms([terms, most]: readonly Value[]): Value {
  const count = numberOf(most) ?? 0;
  if (!isList(terms) || terms.length === 0) return null;
  return terms.slice(0, count >= 1 ? Math.min(count, MAX_MATCHED_TERMS) : MAX_MATCHED_TERMS);
}

function positionAt(longitude: Value | undefined, latitude: Value | undefined): Position | null {
  const [x, y] = [numberOf(longitude), numberOf(latitude)];
  return x === undefined || y === undefined ? null : { longitude: x, latitude: y };
}

/** A position in one value is `longitude,latitude`, or a geohash as a number. */
function positionIn(value: Value | undefined): Position | null {
  if (typeof value === 'number') return positionOf(value);
  if (typeof value !== 'string') return null;
  if (value.length > MAX_POSITION_CHARS)
    refuse(`Geo string cannot be longer than ${MAX_POSITION_CHARS} bytes`);
  const [, longitude, latitude] = /^([^ ,]*)[ ,](.*)$/s.exec(value) ?? [];
  return positionAt(longitude, latitude) ?? refuse('Invalid geo string');
}

/** Returns metres, rounded to centimetres. */
function geoDistance(args: readonly Value[]): number {
  const [a, b] = args;
  const startsWithPair = args.length === 4 || (args.length === 3 && numberOf(a) !== undefined);
  const from = startsWithPair ? positionAt(a, b) : positionIn(a);
  const rest = args.slice(startsWithPair ? 2 : 1);
  const to = from && (rest.length === 2 ? positionAt(rest[0], rest[1]) : positionIn(rest[0]));
  return from && to ? Math.round(distanceBetween(from, to) * 100) / 100 : Number.NaN;
}

function timeText(args: readonly Value[], meter: RowMeter): Value {
  const pattern = args.length === 2 ? stringAt(args, 1, 'timefmt') : '%FT%TZ';
  const date = dateAt(numberOf(args[0]) ?? Number.NaN);
  return date && formatTime(date, pattern, meter);
}

function twoStrings(
  name: string,
  result: (a: string, b: string, meter: RowMeter) => Value,
): Builtin {
  return builtin(2, 2, (args, meter) =>
    result(stringAt(args, 0, name), stringAt(args, 1, name), meter),
  );
}

const FUNCTIONS: ReadonlyMap<string, Builtin> = new Map(
  Object.entries({
    abs: numeric(Math.abs),
    ceil: numeric(Math.ceil),
    floor: numeric(Math.floor),
    sqrt: numeric(Math.sqrt),
    exp: numeric(exponential, DATE_STEPS),
    log: numeric(logarithm, DATE_STEPS),
    log2: numeric(binaryLogarithm, POWER_STEPS),

    lower: builtin(1, 1, ([text], meter) => recased(text, 'A', meter)),
    upper: builtin(1, 1, ([text], meter) => recased(text, 'a', meter)),
    strlen: builtin(1, 1, (args) => stringAt(args, 0, 'strlen').length),
    startswith: twoStrings('startswith', (text, prefix) => Number(text.startsWith(prefix))),
    contains: twoStrings('contains', occurrences),
    substr: builtin(3, 3, substring),
    format: builtin(1, MAX_ARGUMENTS, format),
    split: builtin(1, 3, split),
    to_number: builtin(1, 1, toNumber),
    to_str: builtin(1, 1, ([value = null]) => textOf(value), 2 * DATE_STEPS),
    matched_terms: builtin(0, 1, matchedTerms),
    // The evaluator answers for a property, which alone can be missing.
    exists: builtin(1, 1, () => 1),

    timefmt: builtin(1, 2, timeText, DATE_STEPS),
    parsetime: twoStrings('parsetime', parseTime),
    minute: dated((_, seconds) => seconds - (seconds % 60)),
    hour: dated((_, seconds) => seconds - (seconds % 3600)),
    day: dated((_, seconds) => seconds - (seconds % DAY)),
    month: dated((date, seconds) => seconds - (seconds % DAY) - (date.day - 1) * DAY),
    year: dated((date) => date.year),
    monthofyear: dated((date) => date.month),
    dayofmonth: dated((date) => date.day),
    dayofweek: dated((date) => date.weekday),
    dayofyear: dated((date) => date.yearDay),

    geodistance: builtin(2, 4, geoDistance, POWER_STEPS),
  }),
);

/** Returns undefined for an unknown name. The evaluator runs `case`, which skips an argument. */
export function arityOf(name: string): Builtin['arity'] | undefined {
  return name === 'case' ? [3, 3] : FUNCTIONS.get(name)?.arity;
}

export function functionNamed(name: string): Builtin {
  const found = FUNCTIONS.get(name);
  assert(found !== undefined, 'the parser has checked the name of the function');
  return found;
}
