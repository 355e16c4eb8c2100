import { h, type VNode } from 'preact';
import type { ClusterView, GroupView, Level } from '../src/status/api-types.ts';
import type { ReplicationStatus } from '../src/status/types.ts';
import { age, bytes, count, groupName, NO_VALUE } from './format.ts';
import { shortener } from './names.ts';
import { type Column, Table } from './table.tsx';

/** A server that a group follows, or that follows one of its nodes. */
interface Link {
  readonly key: string;
  readonly address: string;
  readonly relation: string;
  readonly level: Level;
  readonly state: string;
  readonly problem: string | null;
  readonly offset: number | null;
  readonly lagBytes: number | null;
  readonly cutAgeSeconds: number | null;
  readonly silentSeconds: number | null;
}

/** Replicas acknowledge every second. */
const MAX_SILENT_SECONDS = 10;

const shown = (value: number | null, format: (value: number) => string): string =>
  value === null ? NO_VALUE : format(value);

const COLUMNS: readonly Column<Link>[] = [
  {
    title: 'Server',
    cell: ({ address, relation }) => (
      <div>
        <b>{address}</b>
        <small>{relation}</small>
      </div>
    ),
  },
  {
    title: 'State',
    kind: 'wide',
    cell: ({ level, state, problem }) => (
      <div>
        <span class={`dot ${level}`}>{state}</span>
        {problem !== null && <small>{problem}</small>}
      </div>
    ),
  },
  { title: 'Offset', kind: 'number', cell: ({ offset }) => shown(offset, count) },
  { title: 'Behind', kind: 'number', cell: ({ lagBytes }) => shown(lagBytes, bytes) },
  { title: 'Last cut', kind: 'number', cell: ({ cutAgeSeconds }) => shown(cutAgeSeconds, age) },
  { title: 'Silent for', kind: 'number', cell: ({ silentSeconds }) => shown(silentSeconds, age) },
];

function addressOf({ host, port }: { readonly host: string; readonly port: number }): string {
  if (port === 0) return host;
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

function sourceLink(id: string, source: ReplicationStatus): Link {
  const { state, link, problem, offset } = source;
  const isDown = state === 'following' && link?.isUp !== true;
  const running = state === 'following' && !isDown ? 'ok' : 'warning';
  return {
    key: id,
    address: addressOf(source),
    relation: `source of ${groupName(id)}`,
    level: state === 'halted' ? 'critical' : running,
    state: isDown ? 'link down' : state,
    problem,
    offset,
    lagBytes: null,
    cutAgeSeconds: source.cutAgeSeconds ?? null,
    silentSeconds: link?.silentSeconds ?? null,
  };
}

function linksOf({ id, source, replicas }: GroupView): Link[] {
  const links = replicas.map(({ node, offset, lagBytes, silentSeconds, ...replica }, i): Link => {
    const online = silentSeconds > MAX_SILENT_SECONDS ? 'silent' : 'online';
    const state = replica.state === 'online' ? online : 'getting the dataset';
    return {
      key: `${id} ${i}`,
      address: addressOf(replica),
      relation: `replica of ${node}`,
      level: state === 'online' ? 'ok' : 'warning',
      state,
      problem: null,
      offset,
      lagBytes,
      cutAgeSeconds: replica.cutAgeSeconds ?? null,
      silentSeconds,
    };
  });
  // They arrive in the order of their lag, which keeps changing.
  links.sort((a, b) => a.address.localeCompare(b.address));
  return source === null ? links : [sourceLink(id, source), ...links];
}

/** Shown only while there is a source or a replica. */
export function Replication({ cluster }: { readonly cluster: ClusterView }): VNode | null {
  const links = cluster.groups
    .flatMap(linksOf)
    .map((link) => ({ ...link, relation: shortener(cluster)(link.relation) }));
  if (links.length === 0) return null;
  return (
    <section class="card">
      <header>
        <h2>Replication</h2>
        <span class="muted">Asynchronous: these servers have no vote</span>
      </header>
      <Table label="Replication" columns={COLUMNS} rows={links} keyOf={({ key }) => key} />
    </section>
  );
}
