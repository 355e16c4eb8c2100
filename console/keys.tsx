import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { KeyView, PrefixView } from '../src/status/api-data-types.ts';
import { Confirm, fieldsOf } from './actions.tsx';
import { bytes, count, NO_VALUE, percent, plural, timeLeft } from './format.ts';
import { createKey, TypeBadge, typeOptions } from './key-actions.tsx';
import { type Filter, type KeyScan, PAGE_KEYS, useKeyScan } from './key-scan.ts';
import { KeyValue } from './key-value.tsx';
import { keysIn, literalPattern, prefixesOf, rowsOf } from './prefixes/levels.ts';
import { Trail } from './prefixes/trail.tsx';
import { type Column, Pager, RowButton, Table } from './table.tsx';

const ALL_KEYS: Filter = {
  db: '0',
  pattern: '',
  type: '',
  order: 'prefixes',
  separator: ':',
  trail: [],
};

/** A search begins at the level that its pattern names. */
function filterOf(fields: Partial<Filter>): Filter {
  const filter = { ...ALL_KEYS, ...fields };
  return { ...filter, trail: prefixesOf(filter.pattern, filter.separator) };
}

/** `linked` is the key that a link has led to. */
export function Keys({ linked }: { readonly linked: string | null }): VNode {
  const [search, setSearch] = useState({
    filter: filterOf({ pattern: literalPattern(linked ?? '') }),
    number: 0,
    takesFocus: false,
  });
  const [chosen, choose] = useState(linked);
  const [isCreating, setCreating] = useState(false);
  const start = (filter: Filter, key: string | null, takesFocus = false): void => {
    setSearch({ filter, number: search.number + 1, takesFocus });
    choose(key);
  };
  const { filter } = search;
  return (
    <Fragment>
      <Filters
        filter={filter}
        start={(next) => start(next, null)}
        create={() => setCreating(true)}
      />
      <Results
        key={search.number}
        filter={filter}
        chosen={chosen}
        choose={choose}
        takesFocus={search.takesFocus}
        go={(trail) => start({ ...filter, trail }, null, true)}
      />
      {isCreating && (
        <Confirm
          action={createKey(filter.db, (key) => start(filter, key))}
          closed={() => setCreating(false)}
        />
      )}
    </Fragment>
  );
}

interface FiltersProps {
  readonly filter: Filter;
  readonly start: (filter: Filter) => void;
  readonly create: () => void;
}

function Filters({ filter, start, create }: FiltersProps): VNode {
  const submit = (event: Event): void =>
    (event.currentTarget as HTMLInputElement).form?.requestSubmit();
  return (
    <form class="toolbar filters" onSubmit={(event) => start(filterOf(fieldsOf(event)))}>
      <h1>Keys</h1>
      <label class="pattern">
        Pattern
        <input
          type="search"
          name="pattern"
          defaultValue={filter.pattern}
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
          <option value="prefixes">By prefix</option>
          <option value="scan">All keys</option>
          <option value="biggest">Biggest keys</option>
        </select>
      </label>
      {filter.order === 'prefixes' && (
        <label>
          Separator
          <input name="separator" defaultValue=":" required spellcheck={false} />
        </label>
      )}
      <button type="submit" class="primary">
        Search
      </button>
      <button type="button" onClick={create}>
        New key
      </button>
    </form>
  );
}

interface ResultsProps {
  readonly filter: Filter;
  readonly chosen: string | null;
  readonly choose: (key: string | null) => void;
  readonly takesFocus: boolean;
  readonly go: (trail: readonly string[]) => void;
}

type Row = KeyView | PrefixView;

function columnsOf(
  { filter, chosen, choose, go }: ResultsProps,
  isComplete: boolean,
): Column<Row>[] {
  const name = (row: Row): VNode =>
    'prefix' in row ? (
      <b>
        <RowButton text={`${row.prefix}*`} open={() => go([...filter.trail, row.prefix])} />
      </b>
    ) : (
      <RowButton
        text={row.key}
        isDisabled={row.isTruncated}
        isCurrent={row.key === chosen}
        open={() => choose(row.key)}
      />
    );
  const type = (row: Row): VNode | string => {
    if ('prefix' in row)
      return (
        <span class="muted">
          {count(row.keys)}
          {isComplete ? '' : '+'} keys
        </span>
      );
    return row.type ? <TypeBadge type={row.type} /> : NO_VALUE;
  };
  const figure = (title: string, text: (view: KeyView) => string): Column<Row> => ({
    title,
    kind: 'number',
    cell: (row) => ('prefix' in row ? null : text(row)),
  });
  return [
    { title: 'Key', kind: 'wide', cell: name },
    { title: 'Type', cell: type },
    figure('Length', ({ length }) => (length === null ? NO_VALUE : count(length))),
    figure('Size', (view) => (view.bytes === null ? NO_VALUE : bytes(view.bytes))),
    figure('TTL', ({ ttl }) => timeLeft(ttl)),
  ];
}

const idOf = (row: Row): string => ('prefix' in row ? `prefix ${row.prefix}` : `key ${row.key}`);

function Results(props: ResultsProps): VNode {
  const { filter, chosen, choose, takesFocus, go } = props;
  const [page, setPage] = useState(0);
  const end = (page + 1) * PAGE_KEYS;
  const scan = useKeyScan(filter, end + 1);
  const isGrouped = filter.order === 'prefixes';
  const all: readonly Row[] = isGrouped ? rowsOf(scan) : scan.items;
  const rows = all.slice(end - PAGE_KEYS, end);
  return (
    <Fragment>
      <p class="error" role="alert">
        {scan.error}
      </p>
      <div class={chosen === null ? 'browser' : 'browser open'}>
        <section class="card">
          <Progress scan={scan} isBiggest={filter.order === 'biggest'} />
          {isGrouped && (filter.trail.length > 0 || takesFocus) && (
            <Trail trail={filter.trail} takesFocus={takesFocus} go={go} />
          )}
          {rows.length > 0 && (
            <Table
              label="Keys"
              columns={columnsOf(props, scan.cursor === null)}
              rows={rows}
              keyOf={idOf}
            />
          )}
          {all.length === 0 && scan.cursor === null && (
            <p class="empty">
              {filter.pattern === ''
                ? 'No keys.'
                : 'No key matches. In a pattern, * stands for any text.'}
            </p>
          )}
          <Pager
            label={`Page ${page + 1}`}
            previous={page > 0 && (() => setPage(page - 1))}
            next={all.length > end && (() => setPage(page + 1))}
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
  const { cursor, scanned, hidden, total, isRunning, isPaused } = scan;
  const isUnderWay = cursor !== null && (isRunning || isPaused);
  const facts = [
    total !== null && `${count(total)} in the database`,
    isUnderWay && `${total ? percent(Math.min(0.99, scanned / total)) : count(scanned)} scanned`,
    hidden > 0 && `${count(hidden)} hidden by your permissions`,
  ];
  return (
    <header>
      <h2>
        {plural(keysIn(scan), isBiggest ? 'biggest key' : 'key')}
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
