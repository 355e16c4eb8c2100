import type { MetricFamily, MetricValue } from '../../world/http/http.ts';
import { BUCKETS, type Histogram } from './durations.ts';

type Labels = MetricValue['labels'];

/** One value, or one for each set of labels. Null: there is none now. */
type Values = number | boolean | null | readonly (readonly [Labels, number | boolean])[];

const NONE: Labels = {};

function family(type: MetricFamily['type'], name: string, help: string, of: Values): MetricFamily {
  if (typeof of !== 'object') return { name, help, type, values: [{ labels: NONE, value: +of }] };
  const values = of === null ? [] : of.map((row) => ({ labels: row[0], value: +row[1] }));
  return { name, help, type, values };
}

export function gauge(name: string, help: string, values: Values): MetricFamily {
  return family('gauge', name, help, values);
}

export function counter(name: string, help: string, values: Values): MetricFamily {
  return family('counter', name, help, values);
}

/** 1 for the current one of `all`, and 0 for the others. */
export function states(label: string, all: readonly string[], current: string | null): Values {
  return all.map((state) => [{ [label]: state }, state === current]);
}

export function histogram(name: string, help: string, of: Histogram): MetricFamily {
  let total = 0;
  const buckets = [...of.counts].map((count, i) => {
    total += count;
    return { metricName: `${name}_bucket`, labels: { le: BUCKETS[i] ?? '+Inf' }, value: total };
  });
  const sum = { metricName: `${name}_sum`, labels: {}, value: of.sum };
  const count = { metricName: `${name}_count`, labels: {}, value: of.count };
  return { name, help, type: 'histogram', values: [...buckets, sum, count] };
}
