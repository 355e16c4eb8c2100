/** Groups that are restored one at a time must come from one backup set. See src/admin/SPEC.md. */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { setPolicy, storedPolicy } from '../policy/stored.ts';

/** In place of an id: the backup is that of a single group, or of a release up to 0.3. */
export const NO_SET = 'none';
export const MIXING_REMEDY: string =
  'Use the files of one backup. With restore --allow-mixed they are accepted, but transactions across ' +
  'groups may be half done';

export function setText(id: string): string {
  return id === NO_SET ? 'a backup without a set' : `backup set ${id}`;
}

/** The entry that a restore appends. It names the new cluster, so that it is void in a copy of that. */
export function restoredSetArgs(clusterId: string, id: string): Args {
  return Args.of([setPolicy.name, 'restored-set', `${clusterId} ${id}`]);
}

/** The set that this group was restored from, for as long as it has not met all other groups. */
export function awaitedSet(
  member: { readonly keyspace: Keyspace; readonly clusterId: string } | null,
): string | undefined {
  const state = member?.keyspace.slots?.state;
  if (member === null || state === undefined) return undefined;
  const [cluster, id] = storedPolicy(member.keyspace, 'restored-set').split(' ');
  const isWaiting =
    state.cluster !== cluster ||
    state.groups.some(({ status, nodes }) => status === 'active' && nodes.length === 0);
  return cluster === member.clusterId && isWaiting ? id : undefined;
}

/** Why two groups with these results of {@link awaitedSet} must not be linked, or null. */
export function setConflict(ours: string | undefined, theirs: string | undefined): string | null {
  if (ours === undefined || theirs === undefined || ours === theirs) return null;
  return `one group was restored from ${setText(theirs)}, and the other from ${setText(ours)}. ${MIXING_REMEDY}`;
}
