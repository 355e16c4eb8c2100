import { clientCaching, clientTracking } from '../../commands/connection/client-tracking.ts';
import { HIDES_OUTAGES, NO_LOOP, NO_TOUCH, STANDALONE, TRACK } from '../session/observation.ts';
import type { Session } from '../session/session.ts';

/** The observation bits that a client's own modes give to the command that it sends now. */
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

/** CLIENT commands in a transaction run after it, so it is tracked whole if any step must be. */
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
