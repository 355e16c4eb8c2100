import { writeFileSync } from 'node:fs';
import { meetsBar, type Ratio, readRatios } from './compare/ratios.ts';
import { line, svg, text } from './kit/svg.ts';

/**
 * Draws ratios as an SVG chart: `node dist/bench/chart.js RATIOS.json CHART.svg`. The file is an array of
 * `{ label, ratio, bar?, better?, group? }`; benchmarks add to it with RATIOS=file. The scale is
 * logarithmic, so half and double are equally far from the peer. The chart has its own background, and
 * is readable where the page's theme is not the system's.
 */
const WIDTH = 820;
const MARGIN = 16;
const ROW = 22;
const CHAR_WIDTH = 7.2;
const NUMBERS_WIDTH = 170;
const MIN_PLOT_WIDTH = 300;
const MAX_TICKS = 9;

/** Where ratios lie: the plot spans the powers of two from `low` to `high`. */
interface Axis {
  readonly low: number;
  readonly high: number;
  readonly right: number;
  x(ratio: number): number;
}

function axisFor(rows: readonly Ratio[]): Axis {
  const powers = rows.flatMap(({ ratio, bar = 1 }) => [Math.log2(ratio), Math.log2(bar)]);
  const low = Math.floor(Math.min(-1, ...powers));
  const high = Math.ceil(Math.max(1, ...powers));
  const left = 3 * MARGIN + CHAR_WIDTH * Math.max(...rows.map(({ label }) => label.length));
  const right = Math.max(WIDTH - NUMBERS_WIDTH, left + MIN_PLOT_WIDTH);
  const x = (ratio: number): number =>
    Math.round(left + ((right - left) * (Math.log2(ratio) - low)) / (high - low));
  return { low, high, right: Math.round(right), x };
}

function drawRow(row: Ratio, y: number, { x, right }: Axis): string[] {
  const { label, ratio, bar, better } = row;
  const from = Math.min(x(1), x(ratio));
  const width = Math.max(2, Math.abs(x(ratio) - x(1)));
  const kind = meetsBar(row) ? 'met' : 'missed';
  const parts = [
    text(MARGIN, y, label),
    `<rect x="${from}" y="${y + 5}" width="${width}" height="12" class="${kind}"/>`,
    text(right + 46, y, ratio.toFixed(ratio < 1 ? 2 : 1), '', 'end'),
  ];
  if (bar === undefined) return parts;
  const goal = `${better === 'lower' ? '≤' : '≥'} ${bar}${meetsBar(row) ? '' : ' missed'}`;
  return [...parts, line(x(bar), y + 2, y + ROW - 2, 'bar'), text(right + 56, y, goal, 'faint')];
}

/** A heading, the rows, and the scale below them. */
function drawGroup(heading: string, rows: readonly Ratio[], top: number, axis: Axis): string[] {
  const parts = [text(MARGIN, top, heading, 'heading')];
  const bottom = top + ROW * (rows.length + 1);
  const step = Math.ceil((axis.high - axis.low) / MAX_TICKS);
  for (let power = Math.ceil(axis.low / step) * step; power <= axis.high; power += step) {
    const x = axis.x(2 ** power);
    const label = power < 0 ? `1/${2 ** -power}` : `${2 ** power}`;
    parts.push(line(x, top + ROW, bottom, power === 0 ? 'peer' : 'grid'));
    parts.push(text(x, bottom, label, 'faint', 'middle'));
  }
  return [...parts, ...rows.flatMap((row, i) => drawRow(row, top + ROW * (i + 1), axis))];
}

function headingOf({ group = 'balsa / peer', better = 'higher' }: Ratio): string {
  return `${group} (${better} is better)`;
}

function draw(rows: readonly Ratio[]): string {
  const axis = axisFor(rows);
  const parts: string[] = [];
  let y = MARGIN;
  for (const heading of new Set(rows.map(headingOf))) {
    const members = rows.filter((row) => headingOf(row) === heading);
    parts.push(...drawGroup(heading, members, y, axis));
    y += ROW * (members.length + 2) + MARGIN / 2;
  }
  parts.push(text(MARGIN, y, 'The peer is at 1. An upright stroke marks the goal.', 'faint'));
  const [width, height] = [axis.right + NUMBERS_WIDTH, y + ROW + MARGIN];
  return svg('The speed of balsa, as a multiple of that of its peers', width, height, parts);
}

try {
  const [from, to] = process.argv.slice(2);
  if (from === undefined || to === undefined) throw new Error('Usage: chart RATIOS.json CHART.svg');
  const rows = readRatios(from);
  if (rows.length === 0)
    throw new Error(`${from} has no rows. Run a benchmark with RATIOS=${from}`);
  writeFileSync(to, draw(rows));
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
