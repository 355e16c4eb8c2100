import { h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { GatewayList, GatewayStatus } from '../src/status/types.ts';
import { age, count, plural } from './format.ts';
import { type Column, Pager, Table } from './table.tsx';

const PAGE_SIZE = 20;

const COLUMNS: readonly Column<GatewayStatus>[] = [
  { title: 'Gateway', cell: ({ address }) => <b>{address}</b> },
  { title: 'Release', cell: ({ version }) => version },
  { title: 'User', kind: 'wide', cell: ({ user }) => user },
  { title: 'Clients', kind: 'number', cell: ({ clients }) => count(clients) },
  { title: 'Connected for', kind: 'number', cell: ({ connectedSeconds }) => age(connectedSeconds) },
];

/** The card is shown only while there is a gateway. */
export function Gateways({ total, items }: GatewayList): VNode | null {
  const [wanted, setPage] = useState(0);
  if (items.length === 0) return null;
  const lastPage = Math.ceil(items.length / PAGE_SIZE) - 1;
  const page = Math.min(wanted, lastPage);
  const first = page * PAGE_SIZE;
  // They arrive in the order of their numbers of clients, which keep changing.
  const rows = items
    .toSorted((a, b) => a.address.localeCompare(b.address, 'en', { numeric: true }))
    .slice(first, first + PAGE_SIZE);
  return (
    <section class="card">
      <header>
        <h2>Gateways</h2>
        <span class="muted">
          {plural(total, 'gateway')}
          {total > items.length &&
            `, of which the ${items.length} with the most clients are listed`}
        </span>
      </header>
      {/* Gateways behind one address translator may have the same address. */}
      <Table label="Gateways" columns={COLUMNS} rows={rows} keyOf={(row) => rows.indexOf(row)} />
      <Pager
        label={`${first + 1} to ${first + rows.length}`}
        previous={page > 0 && (() => setPage(page - 1))}
        next={page < lastPage && (() => setPage(page + 1))}
      />
    </section>
  );
}
