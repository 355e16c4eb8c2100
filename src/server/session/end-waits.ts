import type { Clients } from './clients.ts';
import type { Session } from './session.ts';

export interface WaitsHost {
  readonly clients: Clients;
  /** `returning` is the number of popped elements that are being put back. */
  readonly sessions: { readonly returning: number; endBlocked(session: Session): void };
}

/**
 * Ends the waits of blocked clients through the log, and disconnects them. Otherwise an element could be
 * handed to one just as this node stops. Call it again until it returns true.
 */
export function endWaits(host: WaitsHost): boolean {
  let isDone = host.sessions.returning === 0;
  for (const { session } of host.clients.all()) {
    if (session.blockedOn?.isPatient !== true) continue;
    isDone = false;
    if (session.hasHungUp) continue;
    session.hasHungUp = true;
    host.sessions.endBlocked(session);
  }
  return isDone;
}
