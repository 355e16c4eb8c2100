import type { Delay, DelaysOfKind } from '../observer.ts';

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
  command:
    'Slow commands block all other clients. Find them with SLOWLOG GET and split the work: ' +
    'SCAN instead of KEYS, UNLINK or LTRIM in batches.',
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

/** The text of LATENCY DOCTOR. */
export function delayAdvice(kinds: ReadonlyMap<string, DelaysOfKind>, threshold: number): string {
  if (threshold === 0 && kinds.size === 0) {
    return 'The latency monitor is disabled. Enable it with CONFIG SET latency-monitor-threshold <milliseconds>.';
  }
  if (kinds.size === 0) return `Nothing has taken ${threshold} ms or more on this node.`;
  const findings = [...kinds].map(([name, { delays, longest }]) => {
    const sum = delays.reduce((total, { milliseconds }) => total + milliseconds, 0);
    const average = Math.round(sum / delays.length);
    const facts = `in ${delays.length} seconds, ${average} ms on average, ${longest} ms at most`;
    return ` * ${name}: ${facts}. ${ADVICE[name] ?? ''}`.trimEnd();
  });
  return findings.join('\n\n');
}
