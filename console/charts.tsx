import { Fragment, h, type VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { ClusterStatsView, StatsPoint, StatsView } from '../src/status/api-types.ts';
import { get, usePolling } from './api.ts';
import { Chart } from './chart.tsx';
import { bytes, latency, percent, shortCount } from './format.ts';
import { useGroupPicker } from './group-picker.tsx';
import { shortener } from './names.ts';
import type { ViewProps } from './overview.tsx';

const RANGES = [
  { label: '5 minutes', interval: '1sec', step: 1, points: 300 },
  { label: '1 hour', interval: '10sec', step: 10, points: 360 },
  { label: '1 day', interval: '5min', step: 300, points: 288 },
  { label: '2 weeks', interval: '1hour', step: 3600, points: 336 },
] as const;
/** A young node's charts show a shorter time, but not less than this. */
const MIN_POINTS = 30;
type Range = (typeof RANGES)[number];

const CHARTS: readonly (readonly [keyof StatsPoint, string, string, (n: number) => string])[] = [
  ['commandsPerSecond', 'Commands per second', 'A leader counts proxied ones too', shortCount],
  ['commitSeconds', 'Write latency', 'Mean time until a majority has synced', latency],
  ['commandSeconds', 'Command time', 'Mean time that a command runs', latency],
  ['hitRatio', 'Hit ratio', 'Lookups that find their key', percent],
  ['usedMemory', 'Memory', 'Size of the dataset and its indexes', bytes],
  ['keys', 'Keys', 'Number of keys', shortCount],
  ['evictedPerSecond', 'Evictions', 'Keys per second that maxmemory removes', shortCount],
  ['expiredPerSecond', 'Expirations', 'Keys per second whose TTL ends', shortCount],
  ['clients', 'Clients', 'Open connections', shortCount],
];

const SCOPES = ['Nodes', 'Groups', 'Cluster', 'Databases'] as const;
type Scope = (typeof SCOPES)[number];

type Point = Partial<StatsPoint> & Pick<StatsPoint, 'time'>;
/** By the label of a line, then by time. */
type Points = ReadonlyMap<string, ReadonlyMap<number, Point>>;

const timesOf = (points: Points): number[] =>
  [...points.values()].flatMap((byTime) => [...byTime.keys()]);
const newest = (points: Points): number => Math.max(0, ...timesOf(points));

async function load(scope: Scope, query: string): Promise<[string, readonly Point[]][]> {
  if (scope === 'Nodes') {
    const { nodes } = await get<StatsView>(`stats?${query}`);
    return nodes.map(({ address, points }) => [address, points]);
  }
  const view = await get<ClusterStatsView>(`cluster/stats?${query}`);
  if (scope === 'Groups') return view.groups.map(({ id, points }) => [id.slice(0, 8), points]);
  const [missing] = view.missing;
  if (missing !== undefined) {
    throw new Error(`No total without group ${missing.id.slice(0, 8)}: ${missing.error}`);
  }
  if (scope === 'Cluster') return [['cluster', view.points]];
  return view.databases.map(({ id, points }) => [`db${id}`, points]);
}

/** Asks only for the last few points, and keeps those of a line that has ended. */
async function loadMore(
  scope: Scope,
  group: string,
  range: Range,
  known: Points | null,
): Promise<Points> {
  const from = known === null ? 0 : Math.max(0, newest(known) - 5 * range.step);
  const all = new Map(known);
  for (const [label, points] of await load(
    scope,
    `interval=${range.interval}&from=${from}&${group}`,
  )) {
    const added = points.map((point) => [point.time, point] as const);
    const both = new Map([...(all.get(label) ?? []), ...added]);
    all.set(label, new Map([...both].slice(-range.points)));
  }
  return all;
}

export function Charts({ cluster }: ViewProps): VNode {
  const [range, setRange] = useState<Range>(RANGES[0]);
  const [scope, setScope] = useState<Scope>(SCOPES[0]);
  const [group, picker] = useGroupPicker(cluster);
  const { value, error } = usePolling<Points>(
    `${scope} ${group} ${range.interval}`,
    (known) => loadMore(scope, scope === 'Nodes' ? group : '', range, known),
    () => Math.min(range.step, 10) * 1000,
  );
  const charts = useMemo(() => {
    const end = (value && newest(value)) || cluster.time / 1000;
    const known = (end - Math.min(end, ...timesOf(value ?? new Map()))) / range.step + 1;
    const length = Math.min(range.points, Math.max(MIN_POINTS, known));
    const times = Array.from({ length }, (_, i) => end - (length - 1 - i) * range.step);
    const nodes = [...(value ?? [])].sort(([a], [b]) => a.localeCompare(b));
    const shown = CHARTS.filter(([field]) => scope !== 'Databases' || field === 'keys');
    return shown.map(([field, title, note, format]) => {
      const lines = nodes.map(([label, byTime], color) => {
        return {
          label: shortener(cluster)(label),
          color,
          values: times.map((time) => byTime.get(time)?.[field] ?? null),
        };
      });
      const max = field === 'hitRatio' ? 1 : undefined;
      return (
        <Chart
          key={field}
          title={title}
          note={note}
          format={format}
          max={max}
          times={times}
          lines={lines}
        />
      );
    });
  }, [value]);
  return (
    <Fragment>
      <div class="toolbar">
        <h1>Charts</h1>
        {scope === 'Nodes' && picker}
        <label>
          Show
          <select
            onChange={(event) => setScope(SCOPES[event.currentTarget.selectedIndex] ?? scope)}
          >
            {SCOPES.map((label) => (
              <option key={label}>{label}</option>
            ))}
          </select>
        </label>
        <label>
          Last
          <select
            onChange={(event) => setRange(RANGES[event.currentTarget.selectedIndex] ?? range)}
          >
            {RANGES.map(({ label }) => (
              <option key={label}>{label}</option>
            ))}
          </select>
        </label>
      </div>
      <p class="error">{error?.message}</p>
      <div class="charts">{charts}</div>
    </Fragment>
  );
}
