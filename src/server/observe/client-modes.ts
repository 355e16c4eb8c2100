import { clientCaching, clientTracking } from '../../commands/connection/client-tracking.ts';
import { HIDES_OUTAGES, NO_LOOP, NO_TOUCH, STANDALONE, TRACK } from '../session/observation.ts';
import type { Session } from '../session/session.ts';

/** Returns the bits of `observation.ts` that the client's modes set for the command that it sends now. */
export function modesOf(session: Session): number {
  const { tracking, transaction, noTouch, remote } = session;
  if (remote !== null) return remote.observation;
  const lasting =
    (noTouch ? NO_TOUCH : 0) |
    (session.mode.isStandalone ? STANDALONE : 0) |
    (session.mode.hidesOutages ? HIDES_OUTAGES : 0);
  if (tracking === null && transaction === null) return lasting;
  const loop = tracking?.options.isNoLoop === true ? NO_LOOP : 0;
  return lasting | loop | (mayCache(session) ? TRACK : 0);
}

/** Whether to track the command's keys. A transaction is tracked whole: its CLIENT commands run after it. */
function mayCache({ tracking, transaction }: Session): boolean {
  let remembers = tracking?.remembers() ?? false;
  if (transaction === null) return remembers;
  for (const { command, args } of transaction.commands) {
    if (command === clientCaching) remembers = args.is(2, 'YES');
    else if (command === clientTracking) remembers = args.is(2, 'ON');
    else if (remembers && command.kind !== 'local') return true;
  }
  return false;
}
