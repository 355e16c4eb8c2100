import { Fragment, h, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ClusterView, Permission, SessionView } from '../src/status/api-types.ts';
import { type ApiError, get, hasSession, logOut, usePolling } from './api.ts';
import { Charts } from './charts.tsx';
import { moment } from './format.ts';
import { consoleUrl } from './group.tsx';
import { Indexes } from './indexes/indexes.tsx';
import { Keys } from './keys.tsx';
import { readLink, type ViewParameters } from './links.ts';
import { Clients, Commands, Settings, SlowLog } from './listings.tsx';
import { shortener } from './names.ts';
import { Overview, type ViewProps } from './overview.tsx';
import { Prompt, type Transcript, useTranscript } from './prompt.tsx';
import { Timeline } from './timeline.tsx';
import { Users } from './users.tsx';
import { verdictOf } from './verdict.tsx';

/** Milliseconds between looks at the cluster; shorter during an election. */
const PAUSE = 1000;
const ELECTION_PAUSE = 250;

interface TabProps {
  /** Null: not loaded yet, or the user may not see the cluster. */
  readonly status: ViewProps | null;
  readonly transcript: Transcript;
  readonly parameters: ViewParameters;
}

type Tab = readonly [
  hash: string,
  title: string,
  needs: readonly Permission[],
  (props: TabProps) => VNode | null,
];

function clusterTab(
  hash: string,
  title: string,
  needs: Permission,
  View: (props: ViewProps) => VNode,
): Tab {
  return [hash, title, ['status', needs], ({ status }) => status && <View {...status} />];
}

const PROMPT: Tab = ['#prompt', 'Prompt', [], Prompt];
const TABS: readonly Tab[] = [
  clusterTab('#overview', 'Overview', 'status', Overview),
  ['#keys', 'Keys', ['keys'], ({ parameters: { key } }) => <Keys key={key} linked={key ?? null} />],
  ['#indexes', 'Indexes', ['indexes'], Indexes],
  PROMPT,
  clusterTab('#charts', 'Charts', 'status', Charts),
  clusterTab('#commands', 'Commands', 'status', Commands),
  clusterTab('#slowlog', 'Slow log', 'slowlog', SlowLog),
  clusterTab('#clients', 'Clients', 'clients', Clients),
  ['#users', 'Users', ['users'], Users],
  clusterTab('#timeline', 'Timeline', 'status', Timeline),
  clusterTab('#settings', 'Settings', 'config', Settings),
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
  const { view: hash, parameters } = readLink(useHash());
  const transcript = useTranscript();
  const seesStatus = permissions.includes('status');
  const { value: cluster, error } = usePolling<ClusterView | null>(
    '',
    async () => (seesStatus ? get('cluster') : null),
    (last) =>
      last?.isAvailable === false && last.failuresTolerated !== null ? ELECTION_PAUSE : PAUSE,
  );
  const tabs = TABS.filter(([, , needs]) => needs.every((one) => permissions.includes(one)));
  const [current, title, , View] = tabs.find(([own]) => own === hash) ?? tabs[0] ?? PROMPT;
  const health = cluster === null || error !== null ? null : verdictOf(cluster);
  const label = health?.label ?? 'Unknown';
  useEffect(() => {
    document.title = `${seesStatus ? `${label} · ` : ''}${title} · balsa`;
  }, [label, title]);
  return (
    <Fragment>
      <header class="top">
        <span class="brand">balsa</span>
        {seesStatus && <span class={`pill ${health?.level ?? ''}`}>{label}</span>}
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
        <View
          status={cluster && { cluster, permissions, isStale: error !== null }}
          transcript={transcript}
          parameters={parameters}
        />
      </main>
    </Fragment>
  );
}

function Unreachable({ error, last }: { error: ApiError; last: ClusterView | null }): VNode {
  const others = (last?.groups ?? [])
    .flatMap(({ nodes }) => nodes)
    .filter(
      (node) => last !== null && node.address !== last.node && consoleUrl(last, node) !== null,
    );
  return (
    <section class="card verdict critical" role="alert">
      <div>
        <h1>{error.message}</h1>
        {last !== null && <p>Below is what it reported at {moment(last.time)}.</p>}
        {last !== null && others.length > 0 && (
          <p class="links">
            Ask another node:
            {others.map((node) => (
              <a key={node.id} href={consoleUrl(last, node) ?? ''}>
                {shortener(last)(node.address)}
              </a>
            ))}
          </p>
        )}
      </div>
    </section>
  );
}
