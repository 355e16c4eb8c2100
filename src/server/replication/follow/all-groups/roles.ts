/** REPLICAOF for all groups of a standby at once. */
import { ALREADY } from '../../../../commands/follow/follow-entry.ts';
import { NEW_ATTEMPT } from '../../../../commands/follow/group-part.ts';
import { sourceName } from '../../../../commands/follow/state.ts';
import { isError } from '../../../../resp/reply.ts';
import type { Address } from '../../../../world/world.ts';
import { NOTHING } from '../../../groups/cross-group/result.ts';
import type { Done } from '../../../groups/host.ts';
import type { FollowHost } from '../follow-host.ts';
import { type Divide, exchange, refusal } from './exchange.ts';
import { areInStep } from './standing.ts';

export const FORCE_HINT = 'REPLICAOF NO ONE FORCE takes writes all the same';

/** Makes all groups follow one source of any kind, in one transaction. */
export function followAll(host: FollowHost, source: Address, done: Done): void {
  const { crossGroup } = host.groups;
  let isFollowed = false;
  const divide: Divide = (groups) => {
    const states = [...groups.values()].map(({ state }) => state);
    const common = areInStep(states) ? states[0] : null;
    const runs = groups.has(common?.head ?? '') && states.every((state) => state?.halt === null);
    isFollowed = runs && common != null && sourceName(common) === sourceName(source);
    if (isFollowed) return NOTHING;
    const { self } = crossGroup.view.state;
    const state = {
      ...source,
      attempt: NEW_ATTEMPT,
      position: common?.position ?? null,
      halt: null,
      generation: 1 + Math.max(...states.map((one) => one?.generation ?? 0)),
      head: groups.has(self) ? self : [...groups.keys()][0],
      batch: crossGroup.newId(),
      isForAll: true,
    };
    return () => ({ state, steps: [] });
  };
  crossGroup.transact(
    (transaction) => exchange(host, transaction, [], divide),
    (reply) => done(isFollowed && !isError(reply) ? ALREADY : reply),
  );
}

/** Lets all groups take writes, in one transaction. */
export function promoteAll(host: FollowHost, isForced: boolean, done: Done): void {
  const divide: Divide = (groups) => {
    for (const [group, { state, isLoading }] of groups) {
      if (state === null) continue;
      if (state.head === undefined)
        return refusal(
          `group ${group} follows ${sourceName(state)} on its own. Send REPLICAOF NO ONE to its main port first`,
        );
      const why = state.halt ?? (isLoading ? 'the dataset is only partly loaded' : null);
      if (why !== null && !isForced)
        return refusal(`group ${group} has no whole copy: ${why}. ${FORCE_HINT}`);
    }
    const step = { kind: 'promote', isForced, dropsEmptied: true } as const;
    return (group) => ({ state: groups.get(group)?.state ?? null, steps: [{ step }] });
  };
  host.groups.crossGroup.transact((transaction) => exchange(host, transaction, [], divide), done);
}

/** Passes REPLICAOF NO ONE to the leader of the head, which knows whether all writes have arrived. */
export function askHead({ groups: { calls } }: FollowHost, head: string, done: Done): void {
  const options = { timeout: calls.timeout, isSlow: true, callee: head };
  calls.once(() => calls.addresses(head), ['RAFT.SLOTS', 'PROMOTE', head], options, done);
}
