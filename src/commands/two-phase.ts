/** Replies for a command that cannot have its own. A call of two-phase commit needs more than an error. */
import { type ErrorReply, isError, type Reply } from '../resp/reply.ts';
import type { Command } from './command.ts';

/** Returns the reply for a command that has not run, and never will. */
export function notRun({ twoPhase }: Command, reply: Reply): Reply {
  return (isError(reply) ? twoPhase?.notRun?.(reply) : null) ?? reply;
}

export function replyInPause({ twoPhase }: Command, request: unknown): Reply {
  return isError(request) ? null : (twoPhase?.inPause?.(request) ?? null);
}

/** Returns what is sent in place of a reply that is too large. */
export function withoutReplies({ twoPhase }: Command, reply: Reply, error: ErrorReply): Reply {
  return twoPhase?.tooLarge?.(reply, error) ?? error;
}
