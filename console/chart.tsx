import { h, type VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { bytes, NO_VALUE } from './format.ts';

const HEIGHT = 170;
const BYTE_STEPS = Array.from({ length: 44 }, (_, power) => 2 ** power);

export interface Line {
  readonly label: string;
  /** Index into the palette. */
  readonly color: number;
  readonly values: readonly (number | null)[];
}

interface ChartProps {
  readonly title: string;
  readonly note: string;
  readonly format: (value: number) => string;
  /** Absent: the axis ends above the largest value. */
  readonly max?: number | undefined;
  readonly times: readonly number[];
  readonly lines: readonly Line[];
}

const latest = (values: ArrayLike<number | null | undefined>): number | null =>
  Array.from(values)
    .slice(-3)
    .findLast((value) => typeof value === 'number') ?? null;

/** Read at each redraw, so that a chart follows the color scheme. */
const color = (name: string) => (): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);

function optionsOf({ format, max, lines }: ChartProps, width: number): uPlot.Options {
  const axis = {
    stroke: color('muted'),
    grid: { stroke: color('line'), width: 1 },
    ticks: { show: false },
    font: '11px system-ui, sans-serif',
  };
  const text = (value: number | null): string => (value === null ? NO_VALUE : format(value));
  return {
    width,
    height: HEIGHT,
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { y: { range: (_plot, _least, most) => [0, max ?? (most * 1.1 || 1)] } },
    axes: [
      { ...axis, size: 24, space: 80, values: (plot, times) => times.map((at) => tick(plot, at)) },
      {
        ...axis,
        ...(format === bytes && { incrs: BYTE_STEPS }),
        size: 60,
        values: (_plot, values) => values.map(format),
      },
    ],
    series: [
      { class: 'time' },
      ...lines.map(
        (line): uPlot.Series => ({
          label: line.label,
          stroke: color(`series-${line.color % 8}`),
          width: 1.5,
          value: (plot, value, i, at) => text(at === null ? latest(plot.data[i] ?? []) : value),
        }),
      ),
    ],
  };
}

function tick({ scales }: uPlot, seconds: number): string {
  const span = (scales['x']?.max ?? 0) - (scales['x']?.min ?? 0);
  const date = new Date(seconds * 1000);
  if (span > 172_800) return date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });
  return date.toLocaleTimeString('en-GB', { timeStyle: span > 600 ? 'short' : 'medium' });
}

/** One line for each node. The legend has the newest values, or those under the pointer. */
export function Chart(props: ChartProps): VNode {
  const { title, note, times, lines } = props;
  const isEmpty =
    lines.length > 0 && lines.every(({ values }) => values.every((value) => value === null));
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  useEffect(() => {
    const element = box.current;
    if (element === null) return;
    const made = new uPlot(
      optionsOf(props, element.clientWidth),
      [[], ...lines.map(() => [])],
      element,
    );
    const resizes = new ResizeObserver(() =>
      made.setSize({ width: element.clientWidth, height: HEIGHT }),
    );
    resizes.observe(element);
    plot.current = made;
    return () => {
      resizes.disconnect();
      made.destroy();
    };
  }, [lines.map(({ label, color }) => `${label} ${color}`).join()]);
  useEffect(() => {
    plot.current?.setData([[...times], ...lines.map(({ values }) => [...values])]);
  }, [times, lines]);
  return (
    <section class="card chart" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span class="muted">{isEmpty ? 'Nothing to measure in this time' : note}</span>
      </header>
      <div ref={box} />
    </section>
  );
}
