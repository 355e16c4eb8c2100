import type { MetricFamily, MetricValue } from './http.ts';

/** A scrape on its way to the main thread. */
export interface PackedMetrics {
  /** Null: names and labels are those of the scrape before. */
  readonly layout: readonly MetricFamily[] | null;
  readonly values: Float64Array;
}

/** Copying hundreds of objects to another thread is costly, and their layout seldom changes. */
export class MetricsPacker {
  #last: readonly MetricFamily[] = [];

  pack(families: readonly MetricFamily[]): PackedMetrics {
    const last = this.#last;
    const values: number[] = [];
    let isSame = families.length === last.length;
    for (let i = 0; i < families.length; i++) {
      const { name, values: rows } = families[i] as MetricFamily;
      const before = last[i];
      isSame &&= before?.name === name && before.values.length === rows.length;
      for (let j = 0; j < rows.length; j++) {
        const row = rows[j] as MetricValue;
        values.push(row.value);
        isSame &&= isSameSeries(row, before?.values[j] as MetricValue);
      }
    }
    if (!isSame) this.#last = families;
    return { layout: isSame ? null : families, values: new Float64Array(values) };
  }
}

/** The rows of a metric all have the same label names. */
function isSameSeries(row: MetricValue, before: MetricValue): boolean {
  for (const name in row.labels) if (row.labels[name] !== before.labels[name]) return false;
  return row.metricName === before.metricName;
}
