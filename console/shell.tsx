import { Fragment, h, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ClusterView, Permission, SessionView } from '../src/status/api-types.ts';
import { type ApiError, get, hasSession, logOut, usePolling } from './api.ts';
import { Charts } from './charts.tsx';
import { moment } from './format.ts';
import { consoleUrl } from './group.tsx';
import { Clients, Settings, SlowLog } from './listings.tsx';
import { Overview, type ViewProps } from './overview.tsx';
import { Timeline } from './timeline.tsx';
import { verdictOf } from './verdict.tsx';

/** Milliseconds between looks at the cluster; shorter during an election. */
const PAUSE = 1000;
const ELECTION_PAUSE = 250;

type Tab = readonly [hash: string, title: string, needs: Permission, (props: ViewProps) => VNode];

const OVERVIEW: Tab = ['#overview', 'Overview', 'status', Overview];
const TABS: readonly Tab[] = [
  OVERVIEW,
  ['#charts', 'Charts', 'status', Charts],
  ['#slowlog', 'Slow log', 'slowlog', SlowLog],
  ['#clients', 'Clients', 'clients', Clients],
  ['#timeline', 'Timeline', 'status', Timeline],
  ['#settings', 'Settings', 'config', Settings],
];

function useHash(): string {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const changed = (): void => setHash(location.hash);
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  return hash;
}

interface ShellProps {
  readonly session: SessionView;
  readonly switchUser: () => void;
}

/** The header and the chosen view. Every view shows the cluster's health. */
export function Shell({ session: { user, permissions }, switchUser }: ShellProps): VNode {
  const hash = useHash();
  const { value: cluster, error } = usePolling<ClusterView>(
    '',
    () => get('cluster'),
    (last) =>
      last?.isAvailable === false && last.failuresTolerated !== null ? ELECTION_PAUSE : PAUSE,
  );
  const tabs = TABS.filter(([, , needs]) => permissions.includes(needs));
  const [current, title, , View] = tabs.find(([own]) => own === hash) ?? OVERVIEW;
  const health = cluster === null || error !== null ? null : verdictOf(cluster);
  const label = health?.label ?? 'Unknown';
  useEffect(() => {
    document.title = `${label} · ${title} · balsa`;
  }, [label, title]);
  return (
    <Fragment>
      <header class="top">
        <span class="brand">balsa</span>
        <span class={`pill ${health?.level ?? ''}`}>{label}</span>
        <nav aria-label="Views">
          {tabs.map(([own, name]) => (
            <a key={own} href={own} aria-current={own === current ? 'page' : undefined}>
              {name}
            </a>
          ))}
        </nav>
        <span class="user muted">{user}</span>
        <button type="button" onClick={hasSession() ? logOut : switchUser}>
          {hasSession() ? 'Log out' : 'Log in'}
        </button>
      </header>
      <main class={error === null ? undefined : 'stale'}>
        {error !== null && <Unreachable error={error} last={cluster} />}
        {cluster !== null && (
          <View cluster={cluster} permissions={permissions} isStale={error !== null} />
        )}
      </main>
    </Fragment>
  );
}

function Unreachable({ error, last }: { error: ApiError; last: ClusterView | null }): VNode {
  const others = (last?.groups ?? [])
    .flatMap(({ nodes }) => nodes)
    .filter((node) => node.address !== last?.node && consoleUrl(node) !== null);
  return (
    <section class="card verdict critical" role="alert">
      <div>
        <h1>{error.message}</h1>
        {last !== null && <p>Below is what it reported at {moment(last.time)}.</p>}
        {others.length > 0 && (
          <p class="links">
            Ask another node:
            {others.map((node) => (
              <a key={node.id} href={consoleUrl(node) ?? ''}>
                {node.address}
              </a>
            ))}
          </p>
        )}
      </div>
    </section>
  );
}
