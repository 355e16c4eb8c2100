/** `strftime`, with the flags and widths of the GNU C library. */

import type { RowMeter } from '../row-meter.ts';
import { type CalendarTime, COMPOSITES, calendarTime, DAY, MONTHS, WEEKDAYS } from './calendar.ts';

/** A result of this length is null, as is an empty one. */
const MAX_CHARS = 1024;
const CONVERSION_STEPS = 800;
const CONVERSION = /%([-_0^#]*)(\d*)[EO]?(.?)/gs;

type Field = string | readonly [value: number, width: number, padding?: string];

function weekFrom(date: CalendarTime, firstDay: number): number {
  return Math.floor((date.yearDay + 7 - ((date.weekday + 7 - firstDay) % 7)) / 7);
}

/** An ISO week belongs to the year of its Thursday. */
function thursdayOf(date: CalendarTime): CalendarTime {
  return calendarTime(date.unix + (3 - ((date.weekday + 6) % 7)) * DAY);
}

function inCentury(date: CalendarTime): number {
  return ((date.year % 100) + 100) % 100;
}

const weekday = (date: CalendarTime): string => WEEKDAYS[date.weekday] ?? '';
const month = (date: CalendarTime): string => MONTHS[date.month] ?? '';

const FIELDS: Readonly<Record<string, (date: CalendarTime) => Field>> = {
  a: (date) => weekday(date).slice(0, 3),
  A: weekday,
  b: (date) => month(date).slice(0, 3),
  B: month,
  C: (date) => [Math.floor(date.year / 100), 1],
  d: (date) => [date.day, 2],
  e: (date) => [date.day, 2, ' '],
  g: (date) => [inCentury(thursdayOf(date)), 2],
  G: (date) => [thursdayOf(date).year, 1],
  h: (date) => month(date).slice(0, 3),
  H: (date) => [date.hour, 2],
  I: (date) => [date.hour % 12 || 12, 2],
  j: (date) => [date.yearDay + 1, 3],
  k: (date) => [date.hour, 2, ' '],
  l: (date) => [date.hour % 12 || 12, 2, ' '],
  m: (date) => [date.month + 1, 2],
  M: (date) => [date.minute, 2],
  n: () => '\n',
  p: (date) => (date.hour < 12 ? 'AM' : 'PM'),
  P: (date) => (date.hour < 12 ? 'am' : 'pm'),
  s: (date) => [date.unix, 1, ' '],
  S: (date) => [date.second, 2],
  t: () => '\t',
  u: (date) => [date.weekday || 7, 1],
  U: (date) => [weekFrom(date, 0), 2],
  V: (date) => [Math.floor(thursdayOf(date).yearDay / 7) + 1, 2],
  w: (date) => [date.weekday, 1],
  W: (date) => [weekFrom(date, 1), 2],
  y: (date) => [inCentury(date), 2],
  Y: (date) => [date.year, 1],
  z: () => '+0000',
  Z: () => 'GMT',
  '%': () => '%',
};

function padded(field: Field, letter: string, flags: string, width: number): string {
  const flag = flags.replace(/[#^]/g, '').at(-1);
  if (typeof field === 'string') {
    let text = field;
    if (flags.includes('#') && /[pZ]/.test(letter)) text = text.toLowerCase();
    else if (
      letter !== 'P' &&
      (flags.includes('^') || (flags.includes('#') && /[abh]/i.test(letter)))
    )
      text = text.toUpperCase();
    return text.padStart(width, flag === '0' ? '0' : ' ');
  }
  const [value, usual, padding = '0'] = field;
  if (flag === '-') return String(value).padStart(width);
  const length = Math.max(usual, width);
  if (flag === '_' || (flag === undefined && padding === ' '))
    return String(value).padStart(length);
  return value < 0
    ? `-${String(-value).padStart(length - 1, '0')}`
    : String(value).padStart(length, '0');
}

export function formatTime(date: CalendarTime, pattern: string, meter: RowMeter): string | null {
  let text = '';
  let start = 0;
  for (const match of pattern.matchAll(CONVERSION)) {
    const [whole, flags = '', width, letter = ''] = match;
    meter.spendSteps(CONVERSION_STEPS + 30 * whole.length);
    const composite = COMPOSITES[letter];
    const field = composite ? formatTime(date, composite, meter) : FIELDS[letter]?.(date);
    text += pattern.slice(start, match.index);
    text += field ? padded(field, letter, flags, Math.min(Number(width), MAX_CHARS)) : whole;
    start = match.index + whole.length;
    if (text.length >= MAX_CHARS) return null;
  }
  text += pattern.slice(start);
  return text === '' || text.length >= MAX_CHARS ? null : text;
}
