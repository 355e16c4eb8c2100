import { Fragment, h, type VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { MatchPage, MatchView } from '../../src/status/api-data-types.ts';
import { Field, fieldsOf } from '../actions.tsx';
import { post, usePolling } from '../api.ts';
import { count } from '../format.ts';
import { linkTo, type ViewParameters } from '../links.ts';
import { type Column, Pager, Table } from '../table.tsx';
import { preview } from '../value-text.tsx';
import { containsJson, FieldList, JsonSwitch } from '../values/element-text.tsx';
import { KeyLink } from './key-link.tsx';

interface QueryProps {
  readonly index: string;
  readonly parameters: ViewParameters;
}

/** Runs FT.SEARCH. The query and its page are in the URL, so Back returns to them from a key. */
export function Query({ index, parameters }: QueryProps): VNode {
  const { query = '', options = '', cursor = '0' } = parameters;
  const form = useRef<HTMLFormElement>(null);
  const [runs, setRuns] = useState(0);
  const search = { index, query, options, cursor };
  const id = `${runs} ${linkTo('', search)}`;
  const { value, error } = usePolling(
    id,
    async () => ({
      id,
      cursor,
      page: await post<MatchPage>('indexes/search', { ...search, query: query.trim() || '*' }),
    }),
    () => null,
  );
  useEffect(() => form.current?.querySelector('input')?.focus(), []);
  // Back and Forward change the parameters, which are the inputs' default values.
  useLayoutEffect(() => form.current?.reset(), [query, options]);
  const go = (changes: ViewParameters): void => {
    const link = linkTo('#indexes', { ...search, ...changes });
    if (link === linkTo('#indexes', search)) setRuns(runs + 1);
    else location.hash = link;
  };
  return (
    <section class="card" aria-label="Search">
      <form ref={form} onSubmit={(event) => go({ ...fieldsOf(event), cursor: '0' })}>
        <Field label="Query" name="query" initial={query} hint="* or @field:{tag} or words" />
        <Field label="Options" name="options" initial={options} hint="SORTBY field DESC" />
        <button type="submit" class="primary">
          Search
        </button>
      </form>
      <p class="error" role="alert">
        {error?.message}
      </p>
      {value === null && error === null && <p class="empty">Searching…</p>}
      {value !== null && (
        <Matches
          page={value.page}
          offset={Number(value.cursor)}
          isStale={value.id !== id}
          go={(to) => go({ cursor: to })}
        />
      )}
    </section>
  );
}

interface MatchesProps {
  readonly page: MatchPage;
  readonly offset: number;
  /** These are the matches of the search before the one that is running. */
  readonly isStale: boolean;
  readonly go: (cursor: string) => void;
}

function Matches({
  page: { total, items, previous, cursor },
  offset,
  isStale,
  go,
}: MatchesProps): VNode {
  const [formatsJson, setFormatsJson] = useState(true);
  const fields = items.flatMap((match) => match.fields);
  const columns: (Column<MatchView> | false)[] = [
    {
      title: 'Key',
      cell: ({ key, isTruncated }) => (isTruncated ? preview(key) : <KeyLink name={key} />),
    },
    items.some(({ score }) => score !== null) && {
      title: 'Score',
      kind: 'number',
      cell: ({ score }) => score,
    },
    fields.length > 0 && {
      title: 'Fields',
      kind: 'wide',
      cell: (match) => <FieldList fields={match.fields} formatsJson={formatsJson} />,
    },
  ];
  return (
    <Fragment>
      <header>
        <h2 aria-live="polite">
          {isStale ? 'Searching…' : `${count(total)} ${total === 1 ? 'match' : 'matches'}`}
        </h2>
        {containsJson(fields) && <JsonSwitch formatsJson={formatsJson} change={setFormatsJson} />}
      </header>
      <Pager
        label={items.length > 0 && `${count(offset + 1)} to ${count(offset + items.length)}`}
        previous={previous !== null && (() => go(previous))}
        next={cursor !== null && (() => go(cursor))}
      />
      {items.length > 0 && (
        <Table
          label="Matches"
          columns={columns.filter((column) => column !== false)}
          rows={items}
          keyOf={({ key }) => key}
        />
      )}
    </Fragment>
  );
}
