import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type {
  ConsumerGroupView,
  ConsumerView,
  PendingPage,
  PendingView,
} from '../../src/status/api-data-types.ts';
import type { Listing } from '../../src/status/api-types.ts';
import { type Polled, post, usePolling } from '../api.ts';
import { age, count, NO_VALUE } from '../format.ts';
import { type Column, Pager, RowButton, Table } from '../table.tsx';
import { preview } from '../value-text.tsx';

const PAUSE = 2000;

interface StreamProps {
  readonly stream: { readonly db: string; readonly key: string };
  /** Shows the stream's entries from this id on. */
  readonly showEntry: (id: string) => void;
}

interface GroupProps extends StreamProps {
  readonly name: string;
}

function useRoute<T>(route: string, body: object): Polled<T> {
  return usePolling(
    JSON.stringify(body),
    () => post<T>(`keys/${route}`, body),
    () => PAUSE,
  );
}

const PENDING: Column<{ readonly pending: number }> = {
  title: 'Pending',
  kind: 'number',
  cell: ({ pending }) => count(pending),
};
const IDLE: Column<{ readonly idle: number }> = {
  title: 'Idle',
  kind: 'number',
  cell: ({ idle }) => age(idle / 1000),
};

interface PartProps<T> {
  readonly title: string;
  readonly polled: Polled<{ readonly items: readonly T[]; readonly total?: number }>;
  readonly columns: readonly Column<T>[];
  readonly keyOf: (row: T) => string;
  readonly empty: string;
}

function Part<T>({ title, polled: { value, error }, columns, keyOf, empty }: PartProps<T>): VNode {
  const { items = [], total = 0 } = value ?? {};
  return (
    <Fragment>
      <h3>{title}</h3>
      <p class="error" role="alert">
        {error?.message}
      </p>
      {items.length > 0 && <Table label={title} columns={columns} rows={items} keyOf={keyOf} />}
      {value?.items.length === 0 && <p class="empty">{empty}</p>}
      {total > items.length && (
        <p class="empty">
          {count(items.length)} of {count(total)} are shown.
        </p>
      )}
    </Fragment>
  );
}

/** Shows a stream's consumer groups, and the consumers and pending entries of the chosen one. */
export function StreamGroups(props: StreamProps): VNode {
  const polled = useRoute<Listing<ConsumerGroupView>>('groups', props.stream);
  const [wanted, choose] = useState<string | null>(null);
  const names = polled.value?.items.map(({ name }) => name) ?? [];
  const chosen = names.find((name) => name === wanted) ?? names[0] ?? null;
  const columns: Column<ConsumerGroupView>[] = [
    {
      title: 'Group',
      kind: 'wide',
      cell: ({ name }) => (
        <RowButton text={name} isCurrent={name === chosen} open={() => choose(name)} />
      ),
    },
    { title: 'Consumers', kind: 'number', cell: ({ consumers }) => count(consumers) },
    PENDING,
    { title: 'Lag', kind: 'number', cell: ({ lag }) => (lag === null ? NO_VALUE : count(lag)) },
    { title: 'Last delivered', kind: 'number', cell: (row) => <code>{row.lastDeliveredId}</code> },
  ];
  return (
    <div class="scroll consumers">
      <Part
        title="Groups"
        polled={polled}
        columns={columns}
        keyOf={({ name }) => name}
        empty="The stream has no consumer groups."
      />
      {chosen !== null && <Consumers key={chosen} {...props} name={chosen} />}
    </div>
  );
}

function Consumers(props: GroupProps): VNode {
  const { stream, name: group } = props;
  const polled = useRoute<Listing<ConsumerView>>('consumers', { ...stream, name: group });
  const [chosen, choose] = useState<string | null>(null);
  const columns: Column<ConsumerView>[] = [
    {
      title: 'Consumer',
      kind: 'wide',
      cell: ({ name }) => (
        <RowButton
          text={name}
          isCurrent={name === chosen}
          open={() => choose(name === chosen ? null : name)}
        />
      ),
    },
    PENDING,
    IDLE,
  ];
  return (
    <Fragment>
      <Part
        title={`Consumers of ${preview(group)}`}
        polled={polled}
        columns={columns}
        keyOf={({ name }) => name}
        empty="The group has no consumers."
      />
      <Pending key={chosen} {...props} consumer={chosen} />
    </Fragment>
  );
}

function Pending({
  stream,
  name,
  consumer,
  showEntry,
}: GroupProps & { readonly consumer: string | null }): VNode {
  const [cursors, setCursors] = useState(['0']);
  const polled = useRoute<PendingPage>('pending', {
    ...stream,
    name,
    cursor: cursors.at(-1),
    ...(consumer !== null && { consumer }),
  });
  const next = polled.value?.cursor ?? null;
  const columns: Column<PendingView>[] = [
    { title: 'ID', cell: ({ id }) => <RowButton text={id} open={() => showEntry(id)} /> },
    {
      title: 'Consumer',
      kind: 'wide',
      cell: (row) => <code class="value">{preview(row.consumer)}</code>,
    },
    IDLE,
    { title: 'Deliveries', kind: 'number', cell: ({ deliveries }) => count(deliveries) },
  ];
  return (
    <Fragment>
      <Part
        title={`Pending entries of ${preview(consumer ?? name)}`}
        polled={polled}
        columns={columns}
        keyOf={({ id }) => id}
        empty="No entries are pending."
      />
      <Pager
        label={`Page ${cursors.length}`}
        previous={cursors.length > 1 && (() => setCursors(cursors.slice(0, -1)))}
        next={next !== null && (() => next !== cursors.at(-1) && setCursors([...cursors, next]))}
      />
    </Fragment>
  );
}
