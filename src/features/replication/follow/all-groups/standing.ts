import type { GroupFacts } from '../../../../commands/follow/group-part.ts';
import { type FollowState, sourceName } from '../../../../commands/follow/state.ts';

/** What the head may do, given the states of all groups. */
export type Standing =
  /** All groups get this state, and then their steps. */
  | { readonly kind: 'commit'; readonly state: FollowState }
  /** All groups halt. */
  | { readonly kind: 'halt'; readonly state: FollowState; readonly why: string }
  /** Another group has gone its own way, so only the head halts. */
  | { readonly kind: 'parted'; readonly why: string }
  /** The link ends, and the next one starts from the stored state. */
  | { readonly kind: 'outdated'; readonly why: string };

/** Whether all groups have committed the same batches, and nothing else. */
export function areInStep([first, ...others]: readonly (FollowState | null)[]): boolean {
  const isAlike = (one: FollowState | null): boolean =>
    one?.batch === first?.batch && one?.position?.offset === first?.position?.offset;
  return first?.batch !== undefined && others.every(isAlike);
}

/** `known`: the head's state as its link knows it. */
export function standingOf(
  head: string,
  known: Pick<FollowState, 'attempt' | 'batch'>,
  groups: ReadonlyMap<string, GroupFacts>,
): Standing {
  const own = groups.get(head);
  if (own === undefined)
    return { kind: 'parted', why: 'this group has no slots. Send REPLICAOF to one that has some' };
  const { state, isNew } = own;
  if (state?.attempt !== known.attempt || state.batch !== known.batch)
    return { kind: 'outdated', why: 'another link has changed the state of replication' };
  const all = [...groups].map(([group, facts]) => ({ group, other: facts.state }));
  for (const { group, other } of all) {
    if (other === null || (other.head ?? group) !== group) continue;
    const lead = (other.generation ?? 0) - (state.generation ?? 0);
    if (lead > 0 || (lead === 0 && group > head))
      return {
        kind: 'outdated',
        why: `group ${group} has been told to follow ${sourceName(other)}`,
      };
  }
  const apart = all.find(({ other }) => other?.batch === undefined || other.batch !== state.batch);
  const unlike = all.find(({ other }) => other?.position?.offset !== state.position?.offset);
  if (isNew || state.head === undefined)
    return { kind: 'commit', state: (apart ?? unlike) ? { ...state, position: null } : state };
  if (apart !== undefined && all.every(({ other }) => other?.head === head)) {
    const why =
      'the groups of this standby have stopped at different points, as after a rollback or a restore of ' +
      "one. REPLICAOF with the source's address copies everything again";
    return { kind: 'halt', state: { ...state, position: null }, why };
  }
  if (apart !== undefined) {
    const why = `group ${apart.group} no longer follows it. REPLICAOF with its address copies everything again`;
    return { kind: 'parted', why };
  }
  const why =
    all.find(({ other }) => other?.halt)?.other?.halt ??
    (unlike && `group ${unlike.group} has missed a write`);
  return why === undefined ? { kind: 'commit', state } : { kind: 'halt', state, why };
}
