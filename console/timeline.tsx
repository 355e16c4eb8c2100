import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ClusterEvent } from '../src/status/types.ts';
import { get, usePolling } from './api.ts';
import { moment } from './format.ts';
import { useGroupPicker } from './group-picker.tsx';
import { shortener } from './names.ts';
import type { ViewProps } from './overview.tsx';
import { type Column, Table } from './table.tsx';

const PAUSE = 2000;

const COLUMNS: readonly Column<ClusterEvent>[] = [
  { title: 'Time', cell: ({ time }) => moment(time) },
  {
    title: 'Kind',
    cell: ({ kind, isWarning }) => <span class={`dot ${isWarning ? 'warning' : ''}`}>{kind}</span>,
  },
  { title: 'Event', kind: 'wide', cell: (event) => <Description {...event} /> },
];

function Description({ kind, text, cause, author, node }: ClusterEvent): VNode {
  return (
    <Fragment>
      {kind === 'command' ? <code>{text}</code> : text}
      {cause !== null && <small>Cause: {cause}</small>}
      {author !== null && <small>{`User ${author}, on node ${node}`}</small>}
    </Fragment>
  );
}

export function Timeline({ cluster, permissions }: ViewProps): VNode {
  const [group, picker] = useGroupPicker(cluster);
  const [search, setSearch] = useState('');
  const { value, error } = usePolling(
    group,
    () => get<{ items: ClusterEvent[] }>(`events?${group}`),
    () => PAUSE,
  );
  const short = shortener(cluster);
  const events = (value?.items ?? []).map((event) => {
    const { kind, text, cause, node } = event;
    return {
      ...event,
      text: kind === 'command' ? text : short(text),
      cause: cause && short(cause),
      node: short(node),
    };
  });
  const rows = events.filter(({ kind, text, cause, author }) =>
    [kind, text, cause, author].join(' ').toLowerCase().includes(search.toLowerCase()),
  );
  return (
    <Fragment>
      <div class="toolbar">
        <h1>Timeline</h1>
        {picker}
        <label>
          Search
          <input type="search" onInput={(event) => setSearch(event.currentTarget.value)} />
        </label>
      </div>
      <p class="error" role="alert">
        {error?.message}
      </p>
      <section class="card">
        {rows.length > 0 && (
          <Table
            label="Timeline"
            columns={COLUMNS}
            rows={rows}
            keyOf={(row) => JSON.stringify(row)}
          />
        )}
        <p class="empty">
          What the members of this group have seen. They keep it in memory only.
          {!permissions.includes('audit') && ' Commands and logins need permission for ACL LOG.'}
        </p>
      </section>
    </Fragment>
  );
}
