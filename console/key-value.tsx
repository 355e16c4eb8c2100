import { Fragment, h, type VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ElementView, KeyView, ValuePage } from '../src/status/api-data-types.ts';
import { type Action, Confirm, fieldsOf } from './actions.tsx';
import { type ApiError, post } from './api.ts';
import { bytes, count, plural, timeLeft } from './format.ts';
import {
  addElement,
  deleteKey,
  expireKey,
  isText,
  removeElement,
  TYPES,
  TypeBadge,
  updateElement,
} from './key-actions.tsx';
import { type Column, Pager, Table } from './table.tsx';
import { preview, ValueText } from './value-text.tsx';
import {
  containsJson,
  ElementText,
  FieldList,
  type Formatting,
  JsonSwitch,
} from './values/element-text.tsx';
import { plainText } from './values/escapes.ts';
import { formattedDocument, formattedJson } from './values/json.ts';
import { StreamGroups } from './values/stream-groups.tsx';

/** What a cursor means, for the types in which one can go to a position. */
const POSITIONS: Readonly<Record<string, string>> = {
  string: 'byte',
  list: 'index',
  zset: 'rank',
  stream: 'ID',
};

interface KeyValueProps {
  readonly db: string;
  readonly name: string;
  readonly loaded: (key: string, view: KeyView | null) => void;
  readonly close: () => void;
}

/** One key, with its value in pages. */
export function KeyValue({ db, name, loaded, close }: KeyValueProps): VNode {
  const card = useRef<HTMLElement>(null);
  // Of the pages up to the one that is shown.
  const [cursors, setCursors] = useState(['0']);
  const [page, setPage] = useState<ValuePage | null>(null);
  const [error, setError] = useState('');
  const [action, setAction] = useState<Action | null>(null);
  const [outcome, setOutcome] = useState('');
  const go = (to: string[], done = ''): void => {
    setCursors([...to]);
    setOutcome(done);
  };
  useEffect(() => card.current?.focus(), []);
  useEffect(() => {
    let isOver = false;
    const show = (value: ValuePage | null, problem: string): void => {
      setPage(value);
      setError(problem);
      loaded(name, value);
    };
    post<ValuePage>('keys/read', { db, key: name, cursor: cursors.at(-1) }).then(
      (value) => isOver || show(value, ''),
      ({ status, message }: ApiError) =>
        isOver || (status === 404 ? show(null, outcome ? '' : message) : setError(message)),
    );
    return () => {
      isOver = true;
    };
  }, [cursors]);
  const closed = (done: string | null): void => {
    setAction(null);
    go(cursors, done ?? '');
  };
  return (
    <section class="card detail" aria-label="Key" ref={card} tabIndex={-1}>
      <header>
        <h2>
          <ValueText text={name} omitted={0} />
        </h2>
        <button type="button" class="link" onClick={() => go(error ? ['0'] : cursors)}>
          Reload
        </button>
        <button type="button" class="link" onClick={close}>
          Close
        </button>
      </header>
      {page !== null && <Summary db={db} page={page} ask={setAction} />}
      <p class="error" role="alert">
        {error}
      </p>
      <p class="outcome" role="status">
        {outcome}
      </p>
      {page !== null && <Value db={db} page={page} ask={setAction} cursors={cursors} go={go} />}
      {action !== null && <Confirm action={action} closed={closed} />}
    </section>
  );
}

interface PageProps {
  readonly db: string;
  readonly page: ValuePage;
  readonly ask: (action: Action) => void;
}

const isWholeString = ({ type, cursor, items }: ValuePage): boolean =>
  type === 'string' && cursor === null && items[0]?.name === '0';

function Summary({ db, page, ask }: PageProps): VNode {
  const {
    key,
    type,
    ttl,
    length,
    items: [first],
  } = page;
  const ref = { db, key, type };
  const facts = [
    length !== null && plural(length, TYPES[type].element),
    page.bytes !== null && `${bytes(page.bytes)} in memory`,
    ttl !== null && (ttl < 0 ? 'no TTL' : `expires in ${timeLeft(ttl)}`),
  ];
  const button = (label: string, action: Action): VNode => (
    <button type="button" onClick={() => ask(action)}>
      {label}
    </button>
  );
  return (
    <div class="summary">
      <p class="muted">
        <TypeBadge type={type} /> {facts.filter(Boolean).join(' · ')}
      </p>
      {first && isWholeString(page) && button('Edit', updateElement(ref, first))}
      {type === 'ReJSON-RL' &&
        first?.valueOmitted === 0 &&
        button('Edit', updateElement(ref, first))}
      {!isText(type) && button('Add', addElement(ref))}
      {button('Set TTL', expireKey(ref, ttl ?? -1))}
      {button('Delete', deleteKey(ref))}
    </div>
  );
}

interface ValueProps extends PageProps {
  readonly cursors: string[];
  readonly go: (to: string[]) => void;
}

function Value({ cursors, go, ...props }: ValueProps): VNode {
  const [formatsJson, setFormatsJson] = useState(true);
  const [showsGroups, setShowsGroups] = useState(false);
  const entriesButton = useRef<HTMLButtonElement>(null);
  const { db, page } = props;
  const isStream = page.type === 'stream';
  const isInGroups = isStream && showsGroups;
  const hasJson = !isInGroups && (page.type === 'ReJSON-RL' || containsJson(page.items));
  const shown = { ...props, formatsJson };
  const showEntry = (id: string): void => {
    setShowsGroups(false);
    go([...cursors, id]);
    entriesButton.current?.focus();
  };
  return (
    <Fragment>
      <div class="options">
        {isStream && (
          <Fragment>
            <button
              type="button"
              ref={entriesButton}
              aria-pressed={!showsGroups}
              onClick={() => setShowsGroups(false)}
            >
              Entries
            </button>
            <button type="button" aria-pressed={showsGroups} onClick={() => setShowsGroups(true)}>
              Consumer groups
            </button>
          </Fragment>
        )}
        {hasJson && <JsonSwitch formatsJson={formatsJson} change={setFormatsJson} />}
      </div>
      {page.type === 'string' && <StringPage {...shown} />}
      {page.type === 'ReJSON-RL' && <DocumentPage {...shown} />}
      {isInGroups && <StreamGroups stream={{ db, key: page.key }} showEntry={showEntry} />}
      {!isInGroups && !isText(page.type) && <Elements key={cursors.length} {...shown} />}
      {!isInGroups && <Pages page={page} cursors={cursors} go={go} />}
    </Fragment>
  );
}

function StringPage({ page, formatsJson }: PageProps & Formatting): VNode {
  const { name = '0', value = '' } = page.items[0] ?? {};
  const plain = (formatsJson ? formattedJson(value) : null) ?? plainText(value);
  const notes = [
    plain === null && 'Shown with escapes.',
    !isWholeString(page) &&
      `From byte ${count(Number(name))}. Too long to edit here; use SETRANGE at the prompt.`,
  ].filter(Boolean);
  return (
    <Fragment>
      <pre class="scroll" key={name}>
        {plain ?? value}
      </pre>
      {notes.length > 0 && <p class="empty">{notes.join(' ')}</p>}
    </Fragment>
  );
}

function DocumentPage({ page, formatsJson }: PageProps & Formatting): VNode {
  const { value = '', valueOmitted = 0 } = page.items[0] ?? {};
  const plain = formatsJson ? formattedDocument(value) : plainText(value);
  return (
    <Fragment>
      <pre class="scroll">{plain ?? value}</pre>
      {plain === null && <p class="empty">Shown with escapes.</p>}
      {valueOmitted > 0 && (
        <p class="empty">
          {bytes(valueOmitted)} more. Too long to edit here; use JSON.GET and JSON.SET with a path
          at the prompt.
        </p>
      )}
    </Fragment>
  );
}

function Elements({
  db,
  page: { key, type, items },
  ask,
  formatsJson,
}: PageProps & Formatting): VNode {
  const ref = { db, key, type };
  const actions = (row: ElementView): VNode | null => {
    const button = (label: string, action: Action): VNode => (
      <button
        type="button"
        class="link"
        aria-label={`${label} ${preview(row.name)}`}
        onClick={() => ask(action)}
      >
        {label}
      </button>
    );
    if (row.nameOmitted > 0) return null;
    const isWhole = row.valueOmitted === 0;
    return (
      <Fragment>
        {isWhole && type !== 'stream' && button('Edit', updateElement(ref, row))}
        {(isWhole || type !== 'list') && button('Remove', removeElement(ref, row))}
      </Fragment>
    );
  };
  const columns: Column<ElementView>[] = [
    {
      title: TYPES[type].name,
      cell: (row) => (
        <ElementText text={row.name} omitted={row.nameOmitted} formatsJson={formatsJson} />
      ),
    },
    {
      title: TYPES[type].value,
      cell: (row) =>
        row.fields ? (
          <FieldList fields={row.fields} formatsJson={formatsJson} />
        ) : (
          <ElementText text={row.value} omitted={row.valueOmitted} formatsJson={formatsJson} />
        ),
    },
    {
      title: items.some(({ ttl }) => ttl) ? 'TTL' : '',
      kind: 'number',
      cell: ({ ttl }) => timeLeft(ttl ?? null),
    },
    { title: type === 'MBbloom--' ? '' : 'Actions', kind: 'actions', cell: actions },
  ];
  return (
    <div class="scroll">
      <Table
        label="Elements"
        columns={columns.filter(({ title }) => title !== '')}
        rows={items}
        keyOf={({ name }) => name}
      />
    </div>
  );
}

function Pages({
  page: { type, cursor },
  cursors,
  go,
}: {
  page: ValuePage;
  cursors: string[];
  go: (to: string[]) => void;
}): VNode {
  const hint = `Go to ${POSITIONS[type]}`;
  const jump = (
    <form onSubmit={(event) => go([...cursors, fieldsOf(event)['to'] ?? '0'])}>
      <input name="to" aria-label={hint} placeholder={hint} required size={14} />
    </form>
  );
  return (
    <Pager
      label={type in POSITIONS ? jump : `Page ${cursors.length}`}
      previous={cursors.length > 1 && (() => go(cursors.slice(0, -1)))}
      next={cursor !== null && (() => cursor !== cursors.at(-1) && go([...cursors, cursor]))}
    />
  );
}
