import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { KeyView } from '../src/status/api-data-types.ts';
import { Confirm, fieldsOf } from './actions.tsx';
import { bytes, count, NO_VALUE, percent, plural, timeLeft } from './format.ts';
import { createKey, TypeBadge, typeOptions } from './key-actions.tsx';
import { type Filter, type KeyScan, PAGE_KEYS, useKeyScan } from './key-scan.ts';
import { KeyValue } from './key-value.tsx';
import { type Column, Pager, Table } from './table.tsx';
import { preview } from './value-text.tsx';

const ALL_KEYS: Filter = { db: '0', pattern: '', type: '', order: 'scan' };

export function Keys(): VNode {
  const [search, setSearch] = useState({ filter: ALL_KEYS, number: 0 });
  const [chosen, choose] = useState<string | null>(null);
  const [isCreating, setCreating] = useState(false);
  const start = (filter: Filter, key: string | null): void => {
    setSearch({ filter, number: search.number + 1 });
    choose(key);
  };
  const submit = (event: Event): void =>
    (event.currentTarget as HTMLInputElement).form?.requestSubmit();
  const { filter } = search;
  return (
    <Fragment>
      <form
        class="toolbar filters"
        onSubmit={(event) => start({ ...ALL_KEYS, ...fieldsOf(event) }, null)}
      >
        <h1>Keys</h1>
        <label class="pattern">
          Pattern
          <input
            type="search"
            name="pattern"
            placeholder="user:* or a whole name"
            spellcheck={false}
            autocapitalize="off"
          />
        </label>
        <label>
          Database
          <input type="number" name="db" min={0} defaultValue="0" required onChange={submit} />
        </label>
        <label>
          Type
          <select name="type" onChange={submit}>
            <option value="">all</option>
            {typeOptions()}
          </select>
        </label>
        <label>
          Show
          <select name="order" onChange={submit}>
            <option value="scan">All keys</option>
            <option value="biggest">Biggest keys</option>
          </select>
        </label>
        <button type="submit" class="primary">
          Search
        </button>
        <button type="button" onClick={() => setCreating(true)}>
          New key
        </button>
      </form>
      <Results key={search.number} filter={filter} chosen={chosen} choose={choose} />
      {isCreating && (
        <Confirm
          action={createKey(filter.db, (key) => start(filter, key))}
          closed={() => setCreating(false)}
        />
      )}
    </Fragment>
  );
}

interface ResultsProps {
  readonly filter: Filter;
  readonly chosen: string | null;
  readonly choose: (key: string | null) => void;
}

function columnsOf({ chosen, choose }: ResultsProps): Column<KeyView>[] {
  const name = ({ key, isTruncated }: KeyView): VNode => (
    <button
      type="button"
      class="link"
      disabled={isTruncated}
      aria-current={key === chosen}
      onClick={() => choose(key)}
    >
      <code class="value">{preview(key)}</code>
    </button>
  );
  return [
    { title: 'Key', kind: 'wide', cell: name },
    {
      title: 'Type',
      cell: ({ type }) => (type ? <TypeBadge type={type} /> : NO_VALUE),
    },
    {
      title: 'Length',
      kind: 'number',
      cell: ({ length }) => (length === null ? NO_VALUE : count(length)),
    },
    {
      title: 'Size',
      kind: 'number',
      cell: (row) => (row.bytes === null ? NO_VALUE : bytes(row.bytes)),
    },
    { title: 'TTL', kind: 'number', cell: ({ ttl }) => timeLeft(ttl) },
  ];
}

function Results(props: ResultsProps): VNode {
  const { filter, chosen, choose } = props;
  const [page, setPage] = useState(0);
  const end = (page + 1) * PAGE_KEYS;
  const scan = useKeyScan(filter, end + 1);
  const rows = scan.items.slice(end - PAGE_KEYS, end);
  return (
    <Fragment>
      <p class="error" role="alert">
        {scan.error}
      </p>
      <div class={chosen === null ? 'browser' : 'browser open'}>
        <section class="card">
          <Progress scan={scan} isBiggest={filter.order === 'biggest'} />
          {rows.length > 0 && (
            <Table label="Keys" columns={columnsOf(props)} rows={rows} keyOf={({ key }) => key} />
          )}
          {scan.items.length === 0 && scan.cursor === null && (
            <p class="empty">
              {filter.pattern === ''
                ? 'No keys.'
                : 'No key matches. In a pattern, * stands for any text.'}
            </p>
          )}
          <Pager
            label={`Page ${page + 1}`}
            previous={page > 0 && (() => setPage(page - 1))}
            next={scan.items.length > end && (() => setPage(page + 1))}
          />
        </section>
        {chosen !== null && (
          <KeyValue
            key={chosen}
            db={filter.db}
            name={chosen}
            loaded={scan.update}
            close={() => choose(null)}
          />
        )}
      </div>
    </Fragment>
  );
}

function Progress({
  scan,
  isBiggest,
}: {
  readonly scan: KeyScan;
  readonly isBiggest: boolean;
}): VNode {
  const { items, cursor, scanned, hidden, total, isRunning, isPaused } = scan;
  const isUnderWay = cursor !== null && (isRunning || isPaused);
  const facts = [
    total !== null && `${count(total)} in the database`,
    isUnderWay && `${total ? percent(Math.min(0.99, scanned / total)) : count(scanned)} scanned`,
    hidden > 0 && `${count(hidden)} hidden by your permissions`,
  ];
  return (
    <header>
      <h2>
        {plural(items.length, isBiggest ? 'biggest key' : 'key')}
        {cursor !== null && ' so far'}
      </h2>
      <span class="muted">
        {facts.filter(Boolean).join(' · ')}
        {isUnderWay && (
          <button type="button" class="link" onClick={() => scan.pause(isRunning)}>
            {isRunning ? 'Stop' : 'Continue'}
          </button>
        )}
      </span>
    </header>
  );
}
