/** How long a proxied command waits for a leader that takes it. */
import { NO_NODE } from '../../base/ids.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { NOT_SENT } from '../errors.ts';
import type { ProxiedCommand } from './client-queue.ts';
import type { MemberLink, MemberLinkHost } from './member-link.ts';

interface Routes {
  readonly member: MemberLink;
  readonly routing:
    | { readonly policy: { timeoutOf(command: ProxiedCommand): ErrorReply | null } }
    | undefined;
}

/** Whether the command's client waits out outages, and its time is not over. */
export function mayWaitOn({ pending, waitsSince }: ProxiedCommand, now: number): boolean {
  return now - waitsSince < pending.session.outageHold;
}

/** Returns the command's error once it has waited long enough, and until then null. */
export function timeoutOf(
  host: MemberLinkHost,
  { member, routing }: Routes,
  command: ProxiedCommand,
): ErrorReply | null {
  const { node, settings } = host;
  const { waitsSince, pending, refusedAt } = command;
  // The policy also asks the other groups for a better route meanwhile.
  const bySlot = command.isBySlot ? (routing?.policy.timeoutOf(command) ?? null) : null;
  if (mayWaitOn(command, host.now())) return null;
  if (command.isBySlot) return bySlot;
  // Catching up with a leader is no election, so `raft.election-hold` does not limit it.
  const waitsLonger = pending.isPatient || (refusedAt !== null && node.replica?.leader !== NO_NODE);
  if (waitsLonger && host.now() - waitsSince < settings.raftProxyResponseTimeout) return null;
  return member.holdHasEnded(waitsSince) ? NOT_SENT : null;
}
