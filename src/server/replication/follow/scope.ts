/** Which keys a standby asks its source for, and whether what it is offered will do. */
import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Coverage, WantedScope } from '../../../commands/feed/local-replicas.ts';
import type { FollowState } from '../../../commands/follow/state.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { SourceError } from '../../../redis-files/source-protocol.ts';
import type { Replica } from '../../../replica/replica.ts';
import { formatRanges, without } from '../../../slots/ranges.ts';
import { restoredGroup } from '../cluster/coverage.ts';

/** Whether other groups have some of this cluster's keys. */
export function isOneOfSeveral({ slots }: Keyspace): boolean {
  return slots !== null && !slots.servesAll;
}

/**
 * What has followed one group with release 0.3 at either end goes on doing so until the next REPLICAOF, since
 * the other groups may be upgraded much later.
 */
export function wantedScope(
  keyspace: Keyspace,
  { generation, coverage, members, head }: FollowState,
): WantedScope {
  if (keyspace.level < FOURTH_LEVEL || keyspace.slots?.state.external !== undefined) return 'group';
  const hasOldSource = coverage === undefined ? members !== undefined : coverage.isChosen === true;
  if (coverage?.scope === 'cluster' || (generation !== undefined && !hasOldSource))
    return 'cluster';
  return isOneOfSeveral(keyspace) && head === undefined ? 'group' : 'same';
}

/** What a standby remembers of the source's answer to its request for the scope `wanted`. */
export function coverageToKeep(offer: Coverage, wanted: WantedScope): Coverage {
  return {
    scope: offer.scope,
    slots: offer.slots,
    groups: offer.groups.toSorted(),
    seized: offer.seized,
    clusters: offer.clusters,
    isChosen: (offer.scope === 'group' && wanted !== 'cluster') || undefined,
  };
}

/** Why following must halt before it deletes keys that no client has deleted; null: it would not. */
export function lostData(
  keyspace: Keyspace,
  had: Coverage | undefined,
  offered: Coverage | undefined,
): string | null {
  if (had === undefined || offered === undefined) return null;
  const disaster = had.scope === 'cluster' ? disasterBetween(had, offered) : null;
  if (disaster !== null && (keyspace.size > 0 || isOneOfSeveral(keyspace)))
    return (
      `${disaster}, and this copy is kept, because it may be the only one of the latest writes. Export it or ` +
      'promote it with FORCE. REPLICAOF with its address accepts the loss'
    );
  const lost = formatRanges(without(had.slots, offered.slots));
  if (lost === '') return null;
  return (
    `its slots ${lost.slice(0, 200)} have moved to another group, and this copy is kept. Once both sites are at ` +
    'feature level 4, REPLICAOF with its address follows all its groups'
  );
}

function disasterBetween(had: Coverage, offered: Coverage): string | null {
  if ((offered.seized ?? 0) > (had.seized ?? 0)) return 'it has given up the keys of a lost group';
  if (!offered.groups.some((group) => had.groups.includes(group)))
    return 'it has come back as another cluster, as after a restore or a restart without its files';
  const group = restoredGroup(had.clusters, offered.clusters);
  return group === undefined ? null : `it has restored or recovered its group ${group}`;
}

/** Throws if the source is this cluster's standby, since each would replace the other's data for ever. */
export function refuseCycle({ keyspace, clusterId }: Replica, offered: Coverage | undefined): void {
  if (offered?.follows?.includes(keyspace.slots?.state.self ?? clusterId) === true)
    throw new SourceError('it follows this cluster. Send REPLICAOF NO ONE to one of the two');
}
