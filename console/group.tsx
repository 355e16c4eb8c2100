import { Fragment, h, type VNode } from 'preact';
import type {
  ClusterView,
  GroupView,
  NodeDetails,
  NodeView,
  Permission,
} from '../src/status/api-types.ts';
import { type Action, snapshotOf, transferTo } from './actions.tsx';
import { age, bytes, count, groupName, NO_VALUE, percent, plural } from './format.ts';
import { shortener } from './names.ts';
import { type Column, Table } from './table.tsx';

const STATE_LEVELS = {
  up: 'ok',
  loading: 'warning',
  silent: 'warning',
  down: 'critical',
  unknown: 'warning',
} as const;

/**
 * Null: the node has no HTTP port, or this page came through a tunnel or a proxy, from where the nodes' own
 * addresses may lead nowhere.
 */
export function consoleUrl(cluster: ClusterView, node: NodeView): string | null {
  const hostOf = ({ address, details }: NodeView): string =>
    `${address.replace(/:\d+$/, '')}:${details?.httpPort}`;
  const own = [location.host, location.host.replace(/^localhost:/, '127.0.0.1:')];
  const isDirect = cluster.groups.some(({ nodes }) =>
    nodes.some((one) => own.includes(hostOf(one))),
  );
  return isDirect && node.details?.httpPort ? `${location.protocol}//${hostOf(node)}/` : null;
}

interface GroupProps {
  readonly cluster: ClusterView;
  readonly group: GroupView;
  readonly permissions: readonly Permission[];
  readonly ask: (action: Action) => void;
}

export function GroupCard(props: GroupProps): VNode {
  const { cluster, group, permissions } = props;
  const { id, term, voters, workingVoters, nodes } = group;
  const mayAct = permissions.includes('transfer') || permissions.includes('snapshot');
  const actions: Column<NodeView> = {
    title: 'Actions',
    kind: 'actions',
    cell: (node) => <Actions {...props} node={node} />,
  };
  return (
    <section class="card">
      <header>
        <h2 title={id}>
          <span class={`swatch series-${cluster.groups.indexOf(group) % 8}`} />
          {groupName(id)}
        </h2>
        <span class="muted">
          {group.hasAnswered
            ? `${workingVoters} of ${plural(voters, 'voter')} working · term ${term}`
            : 'no answer'}
          {group.leaderZone && ` · prefers zone ${group.leaderZone}`}
        </span>
      </header>
      <Table
        label={`Nodes of ${groupName(id)}`}
        columns={[...columnsOf(cluster), ...(mayAct ? [actions] : [])]}
        rows={nodes}
        keyOf={(node) => node.id}
      />
      {group.hasAnswered && <Contents {...props} />}
    </section>
  );
}

/** More databases are only counted. */
const MAX_DATABASES = 16;

function Contents({ cluster, group: { databases, nodes } }: GroupProps): VNode {
  const backupAt = Math.max(0, ...nodes.map(({ details }) => details?.lastBackupAt ?? 0));
  const more = databases.length - MAX_DATABASES;
  return (
    <ul class="legend contents">
      {databases.slice(0, MAX_DATABASES).map(({ index, keys, expiring }) => (
        <li key={index}>
          db{index}{' '}
          <span class="muted">
            {plural(keys, 'key')}
            {expiring > 0 && `, ${count(expiring)} with a TTL`}
          </span>
        </li>
      ))}
      {more > 0 && <li class="muted">{plural(more, 'more database')}</li>}
      <li>
        Last backup{' '}
        <span class="muted">
          {backupAt === 0
            ? 'none since the nodes started'
            : `${age((cluster.time - backupAt) / 1000)} ago`}
        </span>
      </li>
    </ul>
  );
}

function columnsOf(cluster: ClusterView): Column<NodeView>[] {
  const figure = (title: string, text: (of: NodeDetails) => string): Column<NodeView> => {
    return { title, kind: 'number', cell: ({ details }) => (details ? text(details) : NO_VALUE) };
  };
  const ago = (time: number | null): string =>
    time === null ? 'none' : `${age((cluster.time - time) / 1000)} ago`;
  const hasZones = cluster.groups.some(({ nodes }) => nodes.some(({ details }) => details?.zone));
  const zone: Column<NodeView> = {
    title: 'Zone',
    cell: ({ details }) => details?.zone || NO_VALUE,
  };
  return [
    { title: 'Node', cell: (node) => <Name node={node} cluster={cluster} /> },
    ...(hasZones ? [zone] : []),
    {
      title: 'Role',
      cell: ({ role, state }) =>
        (state === 'down' || state === 'unknown') && role === 'follower' ? (
          NO_VALUE
        ) : (
          <span class={`role ${role}`}>{role}</span>
        ),
    },
    {
      title: 'State',
      cell: ({ state }) => <span class={`dot ${STATE_LEVELS[state]}`}>{state}</span>,
    },
    { title: 'Lag', kind: 'number', cell: ({ lag }) => (lag === null ? NO_VALUE : count(lag)) },
    figure('Commands/s', ({ commandsPerSecond }) => count(commandsPerSecond)),
    figure('Keys', ({ keys }) => count(keys)),
    figure(
      'Memory',
      (of) => `${bytes(of.usedMemory)} (${percent(of.usedMemory / of.memoryLimit)})`,
    ),
    figure('Free disk', ({ freeDisk }) => (freeDisk === null ? NO_VALUE : bytes(freeDisk))),
    figure('Clients', ({ clients }) => count(clients)),
    figure('Snapshot', ({ snapshotAt }) => ago(snapshotAt)),
    figure('Uptime', ({ uptimeSeconds }) => age(uptimeSeconds)),
  ];
}

function Name({
  node,
  cluster,
}: {
  readonly node: NodeView;
  readonly cluster: ClusterView;
}): VNode {
  const isSelf = node.address === cluster.node;
  const name = shortener(cluster)(node.address);
  const url = isSelf ? null : consoleUrl(cluster, node);
  const facts = [`id ${node.id}`, node.details?.version, isSelf && 'this node'];
  return (
    <Fragment>
      {url === null ? (
        <b class="node" title={node.address}>
          {name}
        </b>
      ) : (
        <a class="node" title={node.address} href={url}>
          {name}
        </a>
      )}
      <small>{facts.filter(Boolean).join(' · ')}</small>
    </Fragment>
  );
}

function Actions({
  cluster,
  group,
  node,
  permissions,
  ask,
}: GroupProps & { node: NodeView }): VNode | null {
  if (node.state !== 'up' || node.role === 'witness') return null;
  const named = { ...node, address: shortener(cluster)(node.address) };
  const canLead = node.role === 'follower' && group.leaderId !== null;
  const button = (label: string, action: Action): VNode => (
    <button type="button" aria-label={`${label}: ${named.address}`} onClick={() => ask(action)}>
      {label}
    </button>
  );
  return (
    <Fragment>
      {canLead &&
        permissions.includes('transfer') &&
        button('Make leader', transferTo(group.id, named))}
      {permissions.includes('snapshot') && button('Snapshot', snapshotOf(group.id, named))}
    </Fragment>
  );
}
