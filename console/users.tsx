import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { DenialView, UsersView, UserView } from '../src/status/api-data-types.ts';
import { get, usePolling } from './api.ts';
import { count, moment, plural } from './format.ts';
import { type Column, Table } from './table.tsx';
import { ValueText } from './value-text.tsx';

const PAUSE = 5000;

const USER_COLUMNS: readonly Column<UserView>[] = [
  {
    title: 'User',
    cell: ({ name }) => (
      <b class="name" title={name}>
        {name}
      </b>
    ),
  },
  {
    title: 'State',
    cell: ({ isOn }) => <span class={isOn ? 'dot ok' : 'dot'}>{isOn ? 'on' : 'off'}</span>,
  },
  {
    title: 'Login',
    cell: ({ passwords }) =>
      passwords === null ? <span class="dot warning">nopass</span> : plural(passwords, 'password'),
  },
  {
    title: 'Permissions',
    kind: 'wide',
    cell: ({ rules }) => <ValueText text={rules} omitted={0} />,
  },
];

const DENIAL_COLUMNS: readonly Column<DenialView>[] = [
  { title: 'Time', cell: ({ time }) => moment(time) },
  { title: 'User', cell: ({ user }) => <span class="name">{user}</span> },
  { title: 'Reason', cell: ({ reason }) => reason },
  { title: 'Count', kind: 'number', cell: (row) => count(row.count) },
  { title: 'Object', kind: 'wide', cell: ({ object }) => <ValueText text={object} omitted={0} /> },
  { title: 'Client', cell: ({ client }) => client },
];

export function Users(): VNode {
  const [search, setSearch] = useState('');
  const target = `users?${new URLSearchParams({ search })}`;
  const { value, error } = usePolling(
    target,
    () => get<UsersView>(target),
    () => PAUSE,
  );
  return (
    <Fragment>
      <div class="toolbar">
        <h1>Users</h1>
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
          <Table
            label="Users"
            columns={USER_COLUMNS}
            rows={value.items}
            keyOf={({ name }) => name}
          />
          <p class="empty">
            {value.total > value.items.length && `${count(value.items.length)} of `}
            {plural(value.total, 'user')}. Change them with <code>ACL SETUSER</code> at the prompt.
          </p>
        </section>
      )}
      {value?.denials && (
        <section class="card">
          <header>
            <h2>Recent denials</h2>
            <span class="muted">ACL LOG of this node</span>
          </header>
          {value.denials.length === 0 ? (
            <p class="empty">Nothing was denied.</p>
          ) : (
            <Table
              label="Denials"
              columns={DENIAL_COLUMNS}
              rows={value.denials}
              keyOf={({ id }) => id}
            />
          )}
        </section>
      )}
    </Fragment>
  );
}
