/** Which keys a standby asks its source for, and whether what it is offered will do. */
import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Coverage, WantedScope } from '../../../commands/feed/local-replicas.ts';
import { aliasOf, type FollowState, provenanceOf } from '../../../commands/follow/state.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { SourceError } from '../../../redis-files/source-protocol.ts';
import type { Replica } from '../../../replica/replica.ts';
import { formatRanges, without } from '../../../slots/ranges.ts';
import { keptCopy } from './loss.ts';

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
    roots: offer.roots,
    alias: offer.alias,
    isChosen: (offer.scope === 'group' && wanted !== 'cluster') || undefined,
  };
}

/** Why following must halt, because the source no longer offers all slots of the copy; null: it does. */
export function lostSlots(had: Coverage | undefined, offered: Coverage | undefined): string | null {
  if (had === undefined || offered === undefined) return null;
  if (had.scope === 'cluster' && (offered.seized ?? 0) > (had.seized ?? 0))
    return keptCopy('it has given up the keys of a lost group');
  const lost = formatRanges(without(had.slots, offered.slots));
  if (lost === '') return null;
  return (
    `its slots ${lost.slice(0, 200)} have moved to another group, and this copy is kept. Once both sites are at ` +
    'feature level 4, REPLICAOF with its address follows all its groups'
  );
}

/** Throws if the source is this cluster's standby, since each would replace the other's data for ever. */
export function refuseCycle(replica: Replica, offered: Coverage | undefined): void {
  if (offered?.follows?.includes(nameOf(replica)) === true)
    throw new SourceError('it follows this cluster. Send REPLICAOF NO ONE to one of the two');
}

/** Whether the source has this server's name, because one of them runs on a copy of the other's files. */
export function isNamesake(replica: Replica, offered: Coverage | undefined): boolean {
  return offered !== undefined && provenanceOf(offered).groups.includes(nameOf(replica));
}

function nameOf({ keyspace, clusterId }: Replica): string {
  return aliasOf(keyspace) ?? keyspace.slots?.state.self ?? clusterId;
}
