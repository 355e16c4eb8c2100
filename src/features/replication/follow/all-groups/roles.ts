/** REPLICAOF for all groups of a standby at once. */
import { outcomeOf } from '../../../../client/errors.ts';
import { ALREADY, OUTDATED } from '../../../../commands/follow/follow-entry.ts';
import { type GroupFacts, NEW_ATTEMPT } from '../../../../commands/follow/group-part.ts';
import type { NewSource } from '../../../../commands/follow/local-following.ts';
import { inheritedBy, skipsUnsupported, sourceName } from '../../../../commands/follow/state.ts';
import { ErrorReply, isError, type Reply } from '../../../../resp/reply.ts';
import { NOTHING } from '../../../sharding/cross-group/result.ts';
import type { Done } from '../../../sharding/host.ts';
import type { ReplicationHost } from '../../host.ts';
import { type Divide, exchange, refusal } from './exchange.ts';
import { areInStep } from './standing.ts';

export const FORCE_HINT = 'REPLICAOF NO ONE FORCE takes writes all the same';

export interface Promotion {
  readonly isForced: boolean;
  /** On the head: the attempt in which it has checked that the source's writes have arrived. */
  readonly attempt?: number;
}

/** Makes all groups follow one source of any kind, in one transaction. */
export function followAll(host: ReplicationHost, order: NonNullable<NewSource>, done: Done): void {
  const { crossGroup } = host.groups;
  const { skips = false, ...source } = order;
  let isFollowed = false;
  const divide: Divide = (groups) => {
    const states = [...groups.values()].map(({ state }) => state);
    const isOnly = groups.size === 1;
    const common = isOnly || areInStep(states) ? states[0] : null;
    const hasHead = isOnly || groups.has(common?.head ?? '');
    const runs = hasHead && states.every((state) => state?.halt === null);
    isFollowed = runs && common != null && sourceName(common) === sourceName(source);
    isFollowed &&= !skips || skipsUnsupported(common);
    if (isFollowed) return NOTHING;
    const { self } = crossGroup.view.state;
    const state = {
      ...source,
      attempt: NEW_ATTEMPT,
      ...inheritedBy(common, skips),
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

/**
 * REPLICAOF NO ONE for all groups, from any node. Only the head knows whether all writes have arrived, so the
 * states under the locks tell which group to ask.
 */
export function cutOverAll(host: ReplicationHost, done: Done): void {
  const { calls } = host.groups;
  tryPromotion(host, { isForced: false }, (reply, head) => {
    if (head === null) return done(reply);
    // A head that is asked again after its promotion no longer knows whether that was verified.
    const options = { timeout: calls.timeout, isSlow: true, isOnce: true, callee: head };
    // The head may have gone its own way meanwhile, so its answer does not speak for the others.
    const answered: Done = (answer) =>
      isError(answer)
        ? done(answer)
        : promoteAll(host, { isForced: false }, (own) =>
            done(isError(own) ? inDoubt(own) : answer),
          );
    calls.once(() => calls.addresses(head), ['RAFT.SLOTS', 'PROMOTE', head], options, answered);
  });
}

/** The head takes writes by now, so the reply must not promise that nothing has changed. */
function inDoubt(error: ErrorReply): ErrorReply {
  if (outcomeOf(error) !== 'not-run') return error;
  return new ErrorReply(`TIMEOUT not all groups have confirmed the promotion: ${error.text}`);
}

/** Lets all groups take writes, in one transaction. */
export function promoteAll(host: ReplicationHost, how: Promotion, done: Done): void {
  tryPromotion(host, how, (reply, head) => done(head === null ? reply : OUTDATED));
}

/** `done` gets the head if that has to check the source first. Nothing has changed then. */
function tryPromotion(
  host: ReplicationHost,
  { isForced, attempt }: Promotion,
  done: (reply: Reply, head: string | null) => void,
): void {
  const { crossGroup } = host.groups;
  let unasked: string | null = null;
  const divide: Divide = (groups) => {
    const why = whyNoPromotion(groups, isForced);
    if (why !== null) return refusal(why);
    const head = isForced ? null : headOf(groups);
    const isChecked =
      head === crossGroup.view.state.self && groups.get(head)?.state?.attempt === attempt;
    unasked = isChecked ? null : head;
    if (unasked !== null) return NOTHING;
    const step = { kind: 'promote', isForced, dropsEmptied: true } as const;
    return (group) => ({ state: groups.get(group)?.state ?? null, steps: [{ step }] });
  };
  crossGroup.transact(
    (transaction) => exchange(host, transaction, [], divide),
    (reply) => done(reply, isError(reply) ? null : unasked),
  );
}

function whyNoPromotion(groups: ReadonlyMap<string, GroupFacts>, isForced: boolean): string | null {
  const areSeveral = groups.size > 1;
  for (const [group, { state, isLoading }] of groups) {
    if (state === null) continue;
    if (state.head === undefined && areSeveral)
      return `group ${group} follows ${sourceName(state)} on its own. Send REPLICAOF NO ONE to its main port first`;
    if (isForced) continue;
    if (state.halt !== null)
      return `following ${sourceName(state)} has halted: ${state.halt}. ${FORCE_HINT}`;
    if (isLoading)
      return `group ${group} has no whole copy: the dataset is only partly loaded. ${FORCE_HINT}`;
  }
  const states = [...groups.values()].map(({ state }) => state);
  const agree = !areSeveral || states.every((state) => state === null) || areInStep(states);
  if (isForced || agree) return null;
  return `the groups have not stopped at the same point of the source's writes. ${FORCE_HINT}`;
}

/** The group that the last REPLICAOF has made the head, or the only one; null: none follows. */
function headOf(groups: ReadonlyMap<string, GroupFacts>): string | null {
  const [latest] = [...groups]
    .flatMap(([group, { state }]) =>
      state === null ? [] : [{ head: state.head ?? group, generation: state.generation ?? 0 }],
    )
    .sort((a, b) => b.generation - a.generation || (b.head > a.head ? 1 : -1));
  return latest?.head ?? null;
}
