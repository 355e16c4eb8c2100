import type { Replica } from '../../replica/replica.ts';
import { NOT_RUN_HERE } from '../errors.ts';
import type { ProxyClient } from '../proxy/client.ts';
import type { Clients } from '../session/clients.ts';
import type { PendingReply } from '../session/session.ts';
import { slotOf } from './reads.ts';
import { redirect } from './routing.ts';

interface MoveHost {
  readonly clients: Clients;
  readonly proxy: ProxyClient;
}

/** Sends an unanswered read to the next leader, or redirects its client there. */
export function moveRead(host: MoveHost, replica: Replica, pending: PendingReply): void {
  const { session } = pending;
  if (session.transport.kind === 'proxy') session.finish(pending, NOT_RUN_HERE);
  else if (host.clients.get(session.id)?.isSentAway === true) session.drop(pending);
  else if (pending.sent !== null) host.proxy.forward(pending, pending.sent);
  else session.finish(pending, redirect(replica, session.isSecure, slotOf(pending)));
}
