import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ClusterView, Permission } from '../src/status/api-types.ts';
import { type Action, Confirm } from './actions.tsx';
import { Gateways } from './gateways.tsx';
import { GroupCard } from './group.tsx';
import { Replication } from './replication.tsx';
import { SlotMap } from './slots.tsx';
import { VerdictCard } from './verdict.tsx';

export interface ViewProps {
  readonly cluster: ClusterView;
  readonly permissions: readonly Permission[];
  /** The node does not answer, so `cluster` is from the past. */
  readonly isStale: boolean;
}

export function Overview({ cluster, permissions, isStale }: ViewProps): VNode {
  const [action, setAction] = useState<Action | null>(null);
  const [outcome, setOutcome] = useState<string | null>(null);
  const closed = (text: string | null): void => {
    setAction(null);
    setOutcome(text);
  };
  const groups = cluster.groups.filter(({ id }) => id !== '');
  const shared = { cluster, permissions: isStale ? [] : permissions, ask: setAction };
  return (
    <Fragment>
      {!isStale && <VerdictCard cluster={cluster} />}
      <p class="outcome" role="status">
        {outcome}
      </p>
      {groups.length > 1 && <SlotMap cluster={cluster} />}
      {groups.map((group) => (
        <GroupCard key={group.id} group={group} {...shared} />
      ))}
      <Replication cluster={cluster} />
      <Gateways {...cluster.gateways} />
      {groups.length === 1 && <SlotMap cluster={cluster} />}
      {action !== null && <Confirm action={action} closed={closed} />}
    </Fragment>
  );
}
