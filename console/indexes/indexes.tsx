import { Fragment, h, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { IndexView } from '../../src/status/api-data-types.ts';
import type { Listing } from '../../src/status/api-types.ts';
import { post, usePolling } from '../api.ts';
import { bytes, count, NO_VALUE } from '../format.ts';
import { linkTo, type ViewParameters } from '../links.ts';
import { type Column, Pager, Table } from '../table.tsx';
import { preview } from '../value-text.tsx';
import { Definition, prefixesText } from './definition.tsx';
import { Query } from './query.tsx';

const PAGE_INDEXES = 20;

/** Lists the indexes, or shows the one that the parameter `index` names. */
export function Indexes({ parameters }: { readonly parameters: ViewParameters }): VNode {
  const [reloads, setReloads] = useState(0);
  const { index } = parameters;
  return (
    <Fragment>
      <div class="toolbar">
        <h1>
          {index === undefined ? (
            'Indexes'
          ) : (
            <Fragment>
              <a href="#indexes">Indexes</a> › {preview(index)}
            </Fragment>
          )}
        </h1>
        <button type="button" onClick={() => setReloads(reloads + 1)}>
          Reload
        </button>
      </div>
      {index === undefined ? (
        <IndexList key={reloads} />
      ) : (
        <div class="index" key={`${reloads} ${index}`}>
          <Query index={index} parameters={parameters} />
          <Definition index={index} />
        </div>
      )}
    </Fragment>
  );
}

/** Holds each index's FT.INFO, or its error. They are asked in turn, since each may wait for a build. */
function useInfos(names: readonly string[]): ReadonlyMap<string, IndexView | Error> {
  const [infos, setInfos] = useState<ReadonlyMap<string, IndexView | Error>>(new Map());
  const index = names.find((name) => !infos.has(name));
  useEffect(() => {
    if (index === undefined) return;
    const take = (info: IndexView | Error): void =>
      setInfos((last) => new Map(last).set(index, info));
    post<IndexView>('indexes/read', { index }).then(take, take);
  }, [index]);
  return infos;
}

function columnsOf(infos: ReadonlyMap<string, IndexView | Error>): Column<string>[] {
  const figure = (title: string, cell: (info: IndexView) => VNode | string): Column<string> => ({
    title,
    kind: 'number',
    cell: (name) => {
      const info = infos.get(name);
      return info === undefined || info instanceof Error ? NO_VALUE : cell(info);
    },
  });
  const covers = (name: string): VNode | string => {
    const info = infos.get(name);
    if (info instanceof Error) return <span class="error">{info.message}</span>;
    return info === undefined ? (
      'Loading…'
    ) : (
      <code class="value">
        {info.keyType} {preview(prefixesText(info))}
      </code>
    );
  };
  return [
    {
      title: 'Index',
      cell: (index) => (
        <a class="name" href={linkTo('#indexes', { index })}>
          {preview(index)}
        </a>
      ),
    },
    { title: 'Keys', kind: 'wide', cell: covers },
    figure('Fields', ({ fields }) => count(fields.length)),
    figure('Documents', ({ documents }) => (documents === null ? NO_VALUE : count(documents))),
    figure('Memory', (info) => (info.bytes === null ? NO_VALUE : bytes(info.bytes))),
    figure('Failures', ({ failures }) =>
      failures ? <span class="dot warning">{count(failures)}</span> : `${failures ?? NO_VALUE}`,
    ),
  ];
}

function IndexList(): VNode {
  const { value, error } = usePolling(
    '',
    () => post<Listing<string>>('indexes/list', {}),
    () => null,
  );
  const [page, setPage] = useState(0);
  const end = (page + 1) * PAGE_INDEXES;
  const names = value?.items.slice(end - PAGE_INDEXES, end) ?? [];
  const infos = useInfos(names);
  return (
    <Fragment>
      <p class="error" role="alert">
        {error?.message}
      </p>
      {value !== null && (
        <section class="card">
          {names.length > 0 ? (
            <Table label="Indexes" columns={columnsOf(infos)} rows={names} keyOf={(name) => name} />
          ) : (
            <p class="empty">
              No indexes. Create one with <code>FT.CREATE</code> at the prompt.
            </p>
          )}
          <Pager
            label={`Page ${page + 1}`}
            previous={page > 0 && (() => setPage(page - 1))}
            next={value.items.length > end && (() => setPage(page + 1))}
          />
        </section>
      )}
    </Fragment>
  );
}
