import { Fragment, h, type VNode } from 'preact';
import type { IndexFieldView, IndexView } from '../../src/status/api-data-types.ts';
import { post, usePolling } from '../api.ts';
import { bytes, plural } from '../format.ts';
import { type Column, Table } from '../table.tsx';
import { ValueText } from '../value-text.tsx';
import { KeyLink } from './key-link.tsx';

const FIELD_COLUMNS: readonly Column<IndexFieldView>[] = [
  {
    title: 'Field',
    kind: 'wide',
    cell: ({ name, identifier }) => (
      <Fragment>
        <code class="value">@{name}</code>
        {identifier !== name && <small>{identifier}</small>}
      </Fragment>
    ),
  },
  {
    title: 'Type',
    kind: 'wide',
    cell: ({ type, options }) => (
      <Fragment>
        {type}
        <small>{options}</small>
      </Fragment>
    ),
  },
];

export function prefixesText({ prefixes }: IndexView): string {
  return prefixes.map((prefix) => `${prefix}*`).join(', ') || '*';
}

/** Shows what FT.INFO says about an index. */
export function Definition({ index }: { readonly index: string }): VNode {
  const { value, error } = usePolling(
    index,
    () => post<IndexView>('indexes/read', { index }),
    () => null,
  );
  return (
    <section class="card" aria-label="Definition">
      <header>
        <h2>Definition</h2>
      </header>
      <p class="error" role="alert">
        {error?.message}
      </p>
      {value === null && error === null && <p class="empty">Loading…</p>}
      {value !== null && <Facts info={value} />}
      {value !== null && (
        <Table
          label="Fields"
          columns={FIELD_COLUMNS}
          rows={value.fields}
          keyOf={({ name }) => name}
        />
      )}
    </section>
  );
}

function Facts({ info }: { readonly info: IndexView }): VNode {
  const { keyType, filter, documents, failures, lastFailure } = info;
  const sizes = [
    documents !== null && plural(documents, 'document'),
    info.bytes !== null && `${bytes(info.bytes)} in memory`,
  ];
  return (
    <ul class="facts">
      <li>
        {keyType} keys <ValueText text={prefixesText(info)} omitted={0} />
      </li>
      {filter !== null && (
        <li>
          Filter <ValueText text={filter} omitted={0} />
        </li>
      )}
      <li>{sizes.filter(Boolean).join(' · ')}</li>
      {failures !== null && (
        <li class={failures > 0 ? 'dot warning' : 'dot ok'}>
          {plural(failures, 'indexing failure')}
        </li>
      )}
      {lastFailure !== null && (
        <li>
          Last failure: <KeyLink name={lastFailure.key} />
          <small>{lastFailure.reason}</small>
        </li>
      )}
    </ul>
  );
}
