import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { CommandView } from '../src/status/api-data-types.ts';
import type { ClientView, Listing, SettingView, SlowCommandView } from '../src/status/api-types.ts';
import { get, usePolling } from './api.ts';
import { age, bytes, count, latency, moment, NO_VALUE } from './format.ts';
import { shortener } from './names.ts';
import type { ViewProps } from './overview.tsx';
import { type Column, Table } from './table.tsx';

const PAUSE = 2000;

interface ListingProps<T> extends ViewProps {
  readonly title: string;
  readonly path: string;
  /** What to say when there is nothing. */
  readonly empty: string;
  readonly columns: readonly Column<T>[];
  readonly keyOf: (row: T) => string | number;
  /** At first it shows this group's leader, not the asked node. */
  readonly prefersLeader?: boolean;
}

/** A table of one node of the cluster, which that node searches. */
function NodeListing<T>(props: ListingProps<T>): VNode {
  const { cluster, title, path, empty, columns, keyOf, prefersLeader } = props;
  const nodes = cluster.groups.flatMap(({ id, isOwn, nodes }) =>
    nodes
      .filter(({ role }) => role !== 'witness')
      .map((one) => ({ ...one, isOwn, query: `node=${one.id}${isOwn ? '' : `&group=${id}`}` })),
  );
  const leader = nodes.find(({ isOwn, role }) => prefersLeader && isOwn && role === 'leader');
  const [node, setNode] = useState(
    (leader ?? nodes.find((one) => one.address === cluster.node))?.query ?? '',
  );
  const [search, setSearch] = useState('');
  const target = `${path}?${new URLSearchParams({ search })}&${node}`;
  const { value, error } = usePolling(
    target,
    () => get<Listing<T>>(target),
    () => PAUSE,
  );
  const rows = value?.items ?? [];
  return (
    <Fragment>
      <div class="toolbar">
        <h1>{title}</h1>
        <label>
          Node
          <select value={node} onChange={(event) => setNode(event.currentTarget.value)}>
            {nodes.map(({ query, address, role }) => (
              <option key={query} value={query}>
                {shortener(cluster)(role === 'leader' ? `${address} (leader)` : address)}
              </option>
            ))}
          </select>
        </label>
        <label>
          Search
          <input type="search" onInput={(event) => setSearch(event.currentTarget.value)} />
        </label>
      </div>
      <p class="error" role="alert">
        {error?.message}
      </p>
      {value !== null && (
        <section class="card">
          {rows.length > 0 && <Table label={title} columns={columns} rows={rows} keyOf={keyOf} />}
          {rows.length === 0 && <p class="empty">{search === '' ? empty : 'Nothing matches.'}</p>}
          {value.total > rows.length && (
            <p class="empty">
              {count(rows.length)} of {count(value.total)} shown. Search for the others.
            </p>
          )}
        </section>
      )}
    </Fragment>
  );
}

/** As redis-cli would take it, so that the borders of arguments show. */
const quoted = (word: string): string => (/^[^\s"]+$/.test(word) ? word : `"${word}"`);

const SLOW_COLUMNS: readonly Column<SlowCommandView>[] = [
  { title: 'Time', cell: ({ time }) => moment(time) },
  { title: 'Duration', kind: 'number', cell: ({ microseconds }) => latency(microseconds / 1e6) },
  {
    title: 'Command',
    kind: 'wide',
    cell: ({ words }) => <code>{words.map(quoted).join(' ')}</code>,
  },
  { title: 'Client', cell: ({ client }) => (client === '?:0' ? 'of another node' : client) },
  { title: 'Name', cell: ({ clientName }) => <span class="name">{clientName || NO_VALUE}</span> },
];

export function SlowLog(props: ViewProps): VNode {
  const empty = 'No command has taken longer than slowlog-log-slower-than.';
  const own = { title: 'Slow log', path: 'slowlog', empty, columns: SLOW_COLUMNS };
  return <NodeListing {...props} {...own} keyOf={({ id }) => id} />;
}

const duration = (microseconds: number | null): string =>
  microseconds === null ? NO_VALUE : latency(microseconds / 1e6);

/** A node does not tell longer durations apart. */
const percentile = (microseconds: number | null): string =>
  (microseconds ?? 0) > 1e6 ? '> 1 s' : duration(microseconds);

const COMMAND_COLUMNS: readonly Column<CommandView>[] = [
  { title: 'Command', cell: ({ name }) => <code>{name.replace('|', ' ').toUpperCase()}</code> },
  { title: 'Calls', kind: 'number', cell: ({ calls }) => count(calls) },
  { title: 'Total time', kind: 'number', cell: ({ microseconds }) => duration(microseconds) },
  {
    title: 'Mean',
    kind: 'number',
    cell: ({ calls, microseconds }) => duration(calls ? microseconds / calls : null),
  },
  { title: 'p50', kind: 'number', cell: ({ p50 }) => percentile(p50) },
  { title: 'p99', kind: 'number', cell: ({ p99 }) => percentile(p99) },
  { title: 'Failed', kind: 'number', cell: ({ failed }) => (failed ? count(failed) : NO_VALUE) },
  {
    title: 'Rejected',
    kind: 'number',
    cell: ({ rejected }) => (rejected ? count(rejected) : NO_VALUE),
  },
];

export function Commands(props: ViewProps): VNode {
  const empty = 'No command has run on this node.';
  const own = { title: 'Commands', path: 'commands', empty, columns: COMMAND_COLUMNS };
  return <NodeListing {...props} {...own} prefersLeader keyOf={({ name }) => name} />;
}

const CLIENT_COLUMNS: readonly Column<ClientView>[] = [
  { title: 'Address', cell: ({ address }) => address },
  { title: 'Name', kind: 'wide', cell: ({ name }) => name || NO_VALUE },
  { title: 'User', cell: ({ user }) => <span class="name">{user}</span> },
  { title: 'Library', cell: ({ library }) => <span class="name">{library || NO_VALUE}</span> },
  { title: 'Last command', cell: ({ lastCommand }) => <code>{lastCommand}</code> },
  { title: 'Flags', cell: ({ flags }) => <code>{flags}</code> },
  { title: 'Db', kind: 'number', cell: ({ db }) => db },
  { title: 'Commands', kind: 'number', cell: ({ commands }) => count(commands) },
  { title: 'Buffers', kind: 'number', cell: ({ bufferBytes }) => bytes(bufferBytes) },
  { title: 'Idle', kind: 'number', cell: ({ idleSeconds }) => age(idleSeconds) },
  { title: 'Age', kind: 'number', cell: ({ ageSeconds }) => age(ageSeconds) },
];

export function Clients(props: ViewProps): VNode {
  const empty = 'No client is connected to this node.';
  const own = { title: 'Clients', path: 'clients', empty, columns: CLIENT_COLUMNS };
  return <NodeListing {...props} {...own} keyOf={({ id }) => id} />;
}

const SETTING_COLUMNS: readonly Column<SettingView>[] = [
  { title: 'Parameter', cell: ({ name }) => <code>{name}</code> },
  { title: 'Value', kind: 'wide', cell: ({ value }) => <code>{value || '""'}</code> },
  { title: 'Source', cell: ({ isChosen }) => (isChosen ? <b>set</b> : 'default') },
];

export function Settings(props: ViewProps): VNode {
  const own = { title: 'Settings', path: 'config', empty: '', columns: SETTING_COLUMNS };
  return <NodeListing {...props} {...own} keyOf={({ name }) => name} />;
}
