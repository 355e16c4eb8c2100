import { type DelayCause, LONG_TURN_MS } from '../../base/delay-causes.ts';
import type { Delay, DelaysOfKind, LongTurnsOfCause } from '../observer.ts';
import { LONG_TURN_ADVICE } from './long-turn-advice.ts';

/** The latest delays that a graph has room for, and its rows. */
const MOST_COLUMNS = 80;
const ROWS = 4;
const UNITS: readonly (readonly [name: string, seconds: number])[] = [
  ['d', 86_400],
  ['h', 3600],
  ['m', 60],
];

/** What a kind of delay means, and what helps. */
const ADVICE: Readonly<Record<string, string>> = {
  command: LONG_TURN_ADVICE.command,
  'fast-command':
    'Fast commands ran slowly. Check the machine for CPU contention, swapping, or long garbage ' +
    'collections in a nearly full heap (INFO memory).',
};

/** A column for each delay, as high as it was long, and below it how long ago that was. */
export function delayGraph(name: string, { delays, longest }: DelaysOfKind, now: number): string {
  const shown = delays.slice(-MOST_COLUMNS);
  const high = Math.max(...shown.map(({ milliseconds }) => milliseconds));
  const low = Math.min(...shown.map(({ milliseconds }) => milliseconds));
  const lines = [
    `${name}: ${low} to ${high} ms, the longest ever ${longest} ms`,
    '-'.repeat(MOST_COLUMNS),
  ];
  for (let row = ROWS; row > 0; row--) {
    lines.push(shown.map((delay) => (rowsOf(delay, high) >= row ? '#' : ' ')).join(''));
  }
  const ages = shown.map(({ time }) => ageText(now - time));
  const length = Math.max(...ages.map((age) => age.length));
  lines.push('');
  for (let i = 0; i < length; i++) lines.push(ages.map((age) => age[i] ?? ' ').join(''));
  return `${lines.map((line) => line.trimEnd()).join('\n')}\n`;
}

function rowsOf({ milliseconds }: Delay, high: number): number {
  return Math.max(1, Math.ceil((milliseconds / high) * ROWS));
}

function ageText(seconds: number): string {
  for (const [name, size] of UNITS) {
    if (seconds >= size) return `${Math.floor(seconds / size)}${name}`;
  }
  return `${Math.max(0, seconds)}s`;
}

/** The first part of LATENCY DOCTOR: the causes that have cost most time come first. */
export function longTurnReport(
  causes: ReadonlyMap<DelayCause, LongTurnsOfCause>,
  wall: number,
): string {
  const what = `of ${LONG_TURN_MS} ms or more since this node's start or LATENCY RESET`;
  if (causes.size === 0) return `There were no delays ${what}.`;
  const findings = [...causes]
    .sort(([, a], [, b]) => b.total - a.total)
    .map(([cause, { count, total, longest, command, lastAt }]) => {
      const culprit = cause === 'command' ? ` (${command.toUpperCase().replace('|', ' ')})` : '';
      const facts = [
        count === 1 ? 'once' : `${count} times`,
        `${Math.round(total)} ms in all`,
        `${Math.round(longest)} ms at most${culprit}`,
        `last ${ageText(Math.floor((wall - lastAt) / 1000))} ago`,
      ];
      return ` * ${cause}: ${facts.join(', ')}. ${LONG_TURN_ADVICE[cause]}`;
    });
  return [`Delays ${what}, by cause:`, ...findings].join('\n\n');
}

/** The second part: what the latency monitor has recorded. */
export function delayAdvice(kinds: ReadonlyMap<string, DelaysOfKind>, threshold: number): string {
  if (threshold === 0 && kinds.size === 0) {
    return 'The latency monitor is disabled. For LATENCY HISTORY of slow commands, enable it with CONFIG SET latency-monitor-threshold <milliseconds>.';
  }
  if (kinds.size === 0) return `No command has taken ${threshold} ms or more on this node.`;
  const findings = [...kinds].map(([name, { delays, longest }]) => {
    const sum = delays.reduce((total, { milliseconds }) => total + milliseconds, 0);
    const average = Math.round(sum / delays.length);
    const facts = `in ${delays.length} seconds, ${average} ms on average, ${longest} ms at most`;
    return ` * ${name}: ${facts}. ${ADVICE[name] ?? ''}`.trimEnd();
  });
  return ['Commands that took long, by latency-monitor-threshold:', ...findings].join('\n\n');
}
