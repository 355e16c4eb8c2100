/** `strptime`, followed by `timegm`. As there, a zone is read but does not move the time. */

import { isSpace } from '../../terms.ts';
import type { RowMeter } from '../row-meter.ts';
import {
  COMPOSITES,
  calendarTime,
  DAY,
  dateAt,
  daysTo,
  MONTHS,
  WEEKDAYS,
  weekdayOf,
} from './calendar.ts';

const CHAR_STEPS = 400;
const ZONE_OFFSET = /Z|[+-]\d\d(?::?[0-5]\d)?/y;
const DIGITS = /\d+/y;

/** The numeric conversions: the one whose value each sets, its range, and its most digits. */
const NUMBERS: Readonly<Record<string, readonly [string, number, number, number]>> = {
  C: ['C', 0, 99, 2],
  d: ['d', 1, 31, 2],
  e: ['d', 1, 31, 2],
  g: ['g', 0, 99, 2],
  G: ['G', 0, 9999, 4],
  H: ['H', 0, 23, 2],
  I: ['I', 1, 12, 2],
  j: ['j', 1, 366, 3],
  k: ['H', 0, 23, 2],
  l: ['I', 1, 12, 2],
  m: ['m', 1, 12, 2],
  M: ['M', 0, 59, 2],
  S: ['S', 0, 61, 2],
  u: ['w', 1, 7, 1],
  U: ['U', 0, 53, 2],
  V: ['V', 0, 53, 2],
  w: ['w', 0, 6, 1],
  W: ['W', 0, 53, 2],
  y: ['y', 0, 99, 2],
  Y: ['Y', 0, 9999, 4],
};
/** Of two conversions for the same thing, the later one counts. */
const RIVALS: Readonly<Record<string, string>> = { H: 'I', I: 'H', y: 'Y', Y: 'y' };

/** Returns a Unix time, or null if the text does not begin as the pattern says. */
export function parseTime(text: string, pattern: string, meter: RowMeter): number | null {
  meter.spendSteps(pattern.length * CHAR_STEPS);
  const reader = new TimeReader(text);
  return reader.read(pattern) ? unixTime(reader.found) : null;
}

class TimeReader {
  /** The values so far, by the letters of their conversions. */
  readonly found: Map<string, number> = new Map();
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  read(pattern: string): boolean {
    for (let at = 0; at < pattern.length; at++) {
      if (isSpace(pattern.charCodeAt(at))) this.#skip(true);
      else if (pattern[at] !== '%') {
        if (this.#text[this.#at++] !== pattern[at]) return false;
      } else {
        do at++;
        while (/[-_^#\dEO]/.test(pattern.charAt(at)));
        if (!this.#convert(pattern.charAt(at))) return false;
      }
    }
    return true;
  }

  #convert(letter: string): boolean {
    const composite = COMPOSITES[letter];
    if (composite !== undefined) return this.read(composite);
    const numeric = NUMBERS[letter];
    if (numeric !== undefined) return this.#number(...numeric);
    if (letter === '%') return this.#text[this.#at++] === '%';
    if (letter === 'a' || letter === 'A') return this.#name('w', WEEKDAYS, 0);
    if (/[bBh]/.test(letter)) return this.#name('m', MONTHS, 1);
    if (letter === 'p') return this.#name('p', ['AM', 'PM'], 0);
    if (letter === 's') return this.#seconds();
    if (!/[ntzZ]/.test(letter)) return false;
    this.#skip(true);
    if (letter === 'Z') this.#skip(false);
    return letter !== 'z' || this.#match(ZONE_OFFSET) !== undefined;
  }

  #skip(spaces: boolean): void {
    const text = this.#text;
    while (this.#at < text.length && isSpace(text.charCodeAt(this.#at)) === spaces) this.#at++;
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #set(letter: string, value: number): void {
    this.found.delete(RIVALS[letter] ?? '');
    this.found.set(letter, value);
  }

  /** Takes no further digit that must make the number too large. */
  #number(letter: string, least: number, most: number, digits: number): boolean {
    this.#skip(true);
    const start = this.#at;
    let value = 0;
    while (
      this.#at < start + digits &&
      value * 10 <= most &&
      /\d/.test(this.#text.charAt(this.#at))
    )
      value = value * 10 + Number(this.#text[this.#at++]);
    this.#set(letter, value);
    return this.#at > start && value >= least && value <= most;
  }

  /** Reads one of the names or its first three letters, in any case. */
  #name(letter: string, names: readonly string[], first: number): boolean {
    const ahead = this.#text.slice(this.#at, this.#at + 'September'.length).toLowerCase();
    const index = names.findIndex((name) => ahead.startsWith(name.slice(0, 3).toLowerCase()));
    const name = names[index]?.toLowerCase();
    if (name === undefined) return false;
    this.#at += ahead.startsWith(name) ? name.length : 3;
    this.#set(letter, first + index);
    return true;
  }

  #seconds(): boolean {
    const date = dateAt(Number(this.#match(DIGITS)));
    if (date === null) return false;
    this.#set('Y', date.year);
    this.#set('m', date.month + 1);
    this.#set('d', date.day);
    this.#set('H', date.hour);
    this.#set('M', date.minute);
    this.#set('S', date.second);
    return true;
  }
}

function yearIn(found: ReadonlyMap<string, number>): number {
  const [century, short] = [found.get('C'), found.get('y')];
  if (century !== undefined) return century * 100 + (short ?? 0);
  if (short === undefined) return found.get('Y') ?? 1900;
  return short + (short < 69 ? 2000 : 1900);
}

/** The day that the text gives by its number in the year, or by its week and weekday. */
function countedDay(found: ReadonlyMap<string, number>, year: number): number | undefined {
  const [day, week, weekday] = [found.get('j'), found.get('U') ?? found.get('W'), found.get('w')];
  if (day !== undefined)
    return [...'CyYmd'].some((letter) => found.has(letter)) ? daysTo(year, 0, day) : undefined;
  if (week === undefined || weekday === undefined) return undefined;
  const firstDay = found.has('U') ? 0 : 1;
  const firstWeek = (7 + firstDay - weekdayOf(daysTo(year, 0, 1))) % 7;
  return daysTo(year, 0, 1 + firstWeek + 7 * (week - 1) + ((weekday + 7 - firstDay) % 7));
}

/** What the text leaves out is taken from the day before 1 January 1900. */
function unixTime(found: ReadonlyMap<string, number>): number | null {
  const year = yearIn(found);
  const countedDays = countedDay(found, year);
  const counted = countedDays === undefined ? null : calendarTime(countedDays * DAY);
  const month = (found.get('m') ?? 1 + (counted?.month ?? 0)) - 1;
  const days = daysTo(year, month, found.get('d') ?? counted?.day ?? 0);
  const clock = found.get('I');
  const hour =
    clock === undefined ? (found.get('H') ?? 0) : (clock % 12) + 12 * (found.get('p') ?? 0);
  return days * DAY + hour * 3600 + (found.get('M') ?? 0) * 60 + (found.get('S') ?? 0);
}
