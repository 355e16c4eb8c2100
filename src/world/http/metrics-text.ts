import type { Metric } from 'prom-client';
import type { MetricFamily } from './http.ts';
import type { PackedMetrics } from './metrics-packer.ts';

export const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** The text of `/metrics`. prom-client writes each layout once, and later scrapes fill in their values. */
export class MetricsText {
  /** What stands before each value, and after the last. */
  #pieces: Promise<readonly string[]> = Promise.resolve(['']);

  /** Must get every scrape of its packer, in order. */
  async of({ layout, values }: PackedMetrics): Promise<string> {
    if (layout !== null) this.#pieces = piecesOf(layout);
    const pieces = await this.#pieces;
    let text = '';
    for (let i = 0; i < values.length; i++) {
      const value = values[i] as number;
      text += pieces[i] + (Number.isFinite(value) ? `${value}` : special(value));
    }
    return text + pieces[values.length];
  }
}

function special(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  return value > 0 ? '+Inf' : '-Inf';
}

async function piecesOf(layout: readonly MetricFamily[]): Promise<string[]> {
  // Loading it takes a fifth of a start, and many nodes are never scraped.
  const { Registry } = await import('prom-client');
  const registry = new Registry();
  for (const family of layout) {
    const blank = { ...family, values: family.values.map((row) => ({ ...row, value: 0 })) };
    registry.registerMetric({ name: family.name, get: () => blank } as unknown as Metric);
  }
  const pieces = [''];
  for (const line of (await registry.metrics()).split(/(?<=\n)/)) {
    const isSample = line !== '\n' && !line.startsWith('#');
    pieces.push(pieces.pop() + (isSample ? line.slice(0, -'0\n'.length) : line));
    if (isSample) pieces.push('\n');
  }
  return pieces;
}
