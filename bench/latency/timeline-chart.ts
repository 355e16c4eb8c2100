import { line, svg, text } from '../kit/svg.ts';
import { PHASES, type Series } from './timeline.ts';

const WIDTH = 820;
const LEFT = 76;
const RIGHT: number = WIDTH - 24;
const ROW = 22;
const PLOT_HEIGHT = 130;
const LEGEND_COLUMNS = 4;
/** The first is for Redis. All are readable on a light and on a dark background. */
const COLOURS = ['#8b949e', '#e07b1a', '#3b82d6', '#2da44e', '#bf5af2'];
const FIGURES = ['p50', 'p99', 'maximum'] as const;
/** The bottom of the logarithmic scale, as a power of ten of milliseconds. */
const LOWEST = -0.5;

function curve(path: string, index: number): string {
  const colour = COLOURS[index % COLOURS.length];
  return `<path d="M${path}" fill="none" stroke="${colour}" stroke-width="1.6" stroke-linejoin="round"/>`;
}

function drawLegend({ name }: Series, index: number): string[] {
  const x = LEFT + ((index % LEGEND_COLUMNS) * (RIGHT - LEFT)) / LEGEND_COLUMNS;
  const y = ROW * (0.5 + Math.floor(index / LEGEND_COLUMNS));
  return [curve(`${x} ${y + 11}h20`, index), text(x + 26, y, name)];
}

/** Draws one plot for each figure, all on the same scale. */
export function drawTimeline(all: readonly Series[], phaseSeconds: number): string {
  const seconds = Math.max(...all.map(({ points }) => points.length));
  const longest = Math.max(
    1000,
    ...all.flatMap(({ points }) => points.map(({ maximum }) => maximum)),
  );
  const highest = Math.log10(longest) + 0.1;
  const x = (second: number): number => Math.round(LEFT + ((RIGHT - LEFT) * second) / seconds);
  const starts = PHASES.map((_, i) =>
    PHASES.slice(0, i).reduce((sum, { length }) => sum + length * phaseSeconds, 0),
  );
  const parts = all.flatMap(drawLegend);
  let bottom = ROW * (1 + Math.ceil(all.length / LEGEND_COLUMNS));
  parts.push(
    ...PHASES.map(({ name }, i) => text(x(starts[i] ?? 0) + 3, bottom + 6, name, 'faint')),
  );
  for (const figure of FIGURES) {
    parts.push(text(8, bottom + 6, figure, 'heading'));
    bottom += ROW + 8 + PLOT_HEIGHT;
    const y = (power: number): number =>
      Math.round(bottom - (PLOT_HEIGHT * Math.max(0, power - LOWEST)) / (highest - LOWEST));
    for (let power = 0; power <= highest; power++) {
      const label = power < 3 ? `${10 ** power} ms` : `${10 ** (power - 3)} s`;
      parts.push(`<path d="M${LEFT} ${y(power)}H${RIGHT}" class="grid"/>`);
      parts.push(text(LEFT - 8, y(power) - 11, label, 'faint', 'end'));
    }
    parts.push(...starts.map((start) => line(x(start), bottom - PLOT_HEIGHT, bottom, 'grid')));
    for (const [index, { points }] of all.entries()) {
      const path = points.map((point, i) => `${x(i + 0.5)} ${y(Math.log10(point[figure]))}`);
      parts.push(curve(path.join(' '), index));
    }
  }
  parts.push(
    ...[...starts, seconds].map((at) => text(x(at), bottom, `${at} s`, 'faint', 'middle')),
  );
  const note =
    'Latency of the requests that were due in each second. Redis is neither killed nor restarted.';
  parts.push(text(LEFT, bottom + ROW + 4, note, 'faint'));
  return svg('The latency of balsa and Redis over time', WIDTH, bottom + 2.5 * ROW, parts);
}
