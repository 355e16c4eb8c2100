/** The Gregorian calendar in UTC, with the names of C's default locale. */

export const DAY = 86_400;
const MAX_SECONDS = 9e15;

export const WEEKDAYS: readonly string[] =
  'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
export const MONTHS: readonly string[] =
  'January February March April May June July August September October November December'.split(
    ' ',
  );

/** The conversions of `strftime` and `strptime` that stand for several others. */
export const COMPOSITES: Readonly<Record<string, string>> = {
  c: '%a %b %e %H:%M:%S %Y',
  D: '%m/%d/%y',
  F: '%Y-%m-%d',
  r: '%I:%M:%S %p',
  R: '%H:%M',
  T: '%H:%M:%S',
  x: '%m/%d/%y',
  X: '%H:%M:%S',
};

/** The days of a common year before each month. */
const DAYS_BEFORE: readonly number[] = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334];

export interface CalendarTime {
  /** The whole seconds since 1970. */
  readonly unix: number;
  readonly year: number;
  /** January is 0. */
  readonly month: number;
  /** The first of a month is 1, and the first of a year has the `yearDay` 0. */
  readonly day: number;
  readonly yearDay: number;
  /** Sunday is 0. */
  readonly weekday: number;
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
}

function leapYearsUpTo(year: number): number {
  return Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400);
}

/** Returns the days from 1970 to a date. A day beyond its month runs on into the next. */
export function daysTo(year: number, month: number, day: number): number {
  const leapDays = leapYearsUpTo(month < 2 ? year - 1 : year) - leapYearsUpTo(1969);
  return 365 * (year - 1970) + leapDays + (DAYS_BEFORE[month] ?? 0) + day - 1;
}

/** 1 January 1970 was a Thursday. */
export function weekdayOf(days: number): number {
  return (((days + 4) % 7) + 7) % 7;
}

export function calendarTime(unix: number): CalendarTime {
  const clock = ((unix % DAY) + DAY) % DAY;
  const days = (unix - clock) / DAY;
  // The estimate is never too early.
  let year = 1971 + Math.floor(days / 365.2425);
  while (daysTo(year, 0, 1) > days) year--;
  const yearDay = days - daysTo(year, 0, 1);
  let month = Math.min(11, Math.floor(yearDay / 29));
  while (daysTo(year, month, 1) > days) month--;
  return {
    unix,
    year,
    month,
    day: days - daysTo(year, month, 0),
    yearDay,
    weekday: weekdayOf(days),
    hour: Math.floor(clock / 3600),
    minute: Math.floor(clock / 60) % 60,
    second: clock % 60,
  };
}

/** Returns null for a Unix time that is NaN, or too large to count seconds exactly. */
export function dateAt(seconds: number): CalendarTime | null {
  return Math.abs(seconds) < MAX_SECONDS ? calendarTime(Math.trunc(seconds)) : null;
}
