/** How an attempt at a command across groups ends, and what its client is told. */

import { groupUnavailableText, OUTAGE_TEXTS } from '../../../base/protocol-texts.ts';
import { KEEP_TOGETHER } from '../../../commands/cross-group/loans.ts';
import { SLOT_LOCKED } from '../../../commands/cross-group/scope.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import type { Attempt } from '../../../slots/commit/attempt.ts';
import { resolveLock } from '../../../slots/commit/recovery.ts';
import type { Plan } from './plan.ts';
import type { GroupAnswer, GroupPart, Steps } from './work.ts';

/** Only `done` and `unanswered` may have had an effect. */
export type Result =
  /** `check`: the replies are those of the checks in the group where one has failed. */
  | { readonly kind: 'done' | 'check'; readonly replies: readonly Reply[] }
  | { readonly kind: 'watch' }
  /** It has committed, or may have. The client gets the error that came in place of the replies. */
  | { readonly kind: 'unanswered'; readonly error: ErrorReply }
  /** `again`: at once. `later`: after a while. `paused`: that time does not count. */
  | { readonly kind: 'failed' | 'again' | 'later' | 'paused'; readonly error: ErrorReply };

/** The parts of a transaction, and how their replies are put together. */
export type Division = Pick<Plan, 'home' | 'parts' | 'replies'>;

/** Runs the steps that the client need not wait for. */
export type Detach = (rest: Steps<unknown>) => void;

const MOVING = new ErrorReply(
  `TRYAGAIN ${OUTAGE_TEXTS.slotMoving} is being moved, and is not served`,
);
export const ABORTED: ErrorReply = new ErrorReply(
  `TRYAGAIN ${OUTAGE_TEXTS.aborted} did not all answer in time`,
);
const UNKNOWN = new ErrorReply(`TIMEOUT ${OUTAGE_TEXTS.silentGroup} that decides the transaction`);
export const OVERSIZED: Result = {
  kind: 'failed',
  error: new ErrorReply(
    `ERR the command has not run: a group has too little memory to send its values to another. ${KEEP_TOGETHER}`,
  ),
};
const UNAPPLIED = new ErrorReply(
  `TIMEOUT ${OUTAGE_TEXTS.unapplied}, but one of its groups has not sent its replies`,
);

/** A blocked client has taken nothing. */
export const NOTHING: Result = { kind: 'done', replies: [] };
export const AGAIN: Result = { kind: 'again', error: SLOT_LOCKED };
export const BEHIND_STUCK_LOCK: Result = { kind: 'later', error: SLOT_LOCKED };
export const SLOT_IN_MOVE: Result = { kind: 'later', error: MOVING };

export function* aborted(attempt: Attempt<GroupPart, GroupAnswer>, result: Result): Steps<Result> {
  yield* attempt.abort();
  return result;
}

/** Lets an attempt be given up before each of its rounds, for as long as it has only read. */
export function* cancellable(
  steps: Steps<Result>,
  isCancelled: (isAboutToWrite: boolean) => boolean,
): Steps<Result> {
  let writes = false;
  let next = steps.next([]);
  while (!next.done) {
    if (!writes) {
      writes = next.value.some(({ kind }) => kind !== 'read');
      if (isCancelled(writes)) {
        steps.return(NOTHING);
        return NOTHING;
      }
    }
    next = steps.next(yield next.value);
  }
  return next.value;
}

export function* committed(
  attempt: Attempt<GroupPart, GroupAnswer>,
  plan: Division,
  decision: GroupAnswer,
  detach: Detach | null,
): Steps<Result> {
  const hasAllReplies = [...plan.parts].every(
    ([group, { steps }]) =>
      group === plan.home || attempt.prepared.get(group)?.replies.length === steps.length,
  );
  let applied: ReadonlyMap<string, GroupAnswer> | undefined;
  // The locks hide the old values until the groups have applied the commit.
  if (hasAllReplies && detach !== null) detach(attempt.commit(decision));
  else applied = yield* attempt.commit(decision);
  const oversized = [decision, ...attempt.prepared.values(), ...(applied?.values() ?? [])].find(
    isOversized,
  );
  if (oversized !== undefined) return unanswered(oversized, UNAPPLIED);
  const byGroup = new Map([[plan.home, decision.replies]]);
  for (const [group, { steps }] of plan.parts) {
    if (group === plan.home) continue;
    const late = applied?.get(group);
    const early = attempt.prepared.get(group)?.replies ?? [];
    const replies =
      early.length < steps.length && late?.status === 'ok' ? [...early, ...late.replies] : early;
    if (replies.length !== steps.length) return { kind: 'unanswered', error: UNAPPLIED };
    byGroup.set(group, replies);
  }
  return { kind: 'done', replies: plan.replies(byGroup) };
}

export function isOversized({ reason }: GroupAnswer): boolean {
  return reason === 'oversized';
}

/** Recovery begins at once, because other clients would wait for the timeout of the locks. */
export function inDoubt(
  attempt: Attempt<GroupPart, GroupAnswer>,
  answer: GroupAnswer,
  detach: Detach | null,
): Result {
  function* recover(): Steps<void> {
    for (const group of attempt.prepared.keys()) yield* resolveLock(group, attempt.name);
  }
  if (attempt.prepared.size > 0) detach?.(recover());
  return unanswered(answer, UNKNOWN);
}

function unanswered({ replies }: GroupAnswer, otherwise: ErrorReply): Result {
  return { kind: 'unanswered', error: replies.find(isError) ?? otherwise };
}

export function unavailable(group: string): ErrorReply {
  return new ErrorReply(`TRYAGAIN ${groupUnavailableText(group)}. See balsa-admin cluster status`);
}

export function notWithLoans(name: string): ErrorReply {
  return new ErrorReply(
    `ERR ${name.toUpperCase()} cannot share a transaction with a command that needs values of several groups. Send it alone`,
  );
}

export function tooManyReruns(runs: number): ErrorReply {
  return new ErrorReply(
    `ERR the script has used undeclared keys of other groups in each of ${runs} runs. ${KEEP_TOGETHER}`,
  );
}
