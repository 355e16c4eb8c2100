/**
 * A coordinator learns what has become of a part only from the status of an answer. A plain error tells it
 * nothing, so whoever knows more must say so with these functions.
 */
import { replyBytes } from '../../resp/encoder.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import type { Command } from '../command.ts';
import {
  answer,
  type Detail,
  OUTCOME,
  PART_WRITE,
  type PartRequest,
  refusedWith,
} from './format.ts';

/** An answer without its replies keeps the copied values if they have at most this many bytes. */
const MAX_KEPT_BYTES: number = 64 * 1024;

/** Returns the reply for a command that has not run, and never will. */
export function notRun({ name }: Command, reply: Reply): Reply {
  return name === PART_WRITE && isError(reply) ? refusedWith(reply) : reply;
}

/**
 * Returns the reply for a command that CLIENT PAUSE stops, or null if it is to wait. A part goes back to its
 * coordinator, which releases its other locks meanwhile. A chained one has none, and must keep its place.
 */
export function replyInPause({ name }: Command, request: unknown): Reply {
  const waits = name !== PART_WRITE || isError(request) || (request as PartRequest).head.isChained;
  return waits ? null : answer('busy', { reason: 'paused' });
}

/**
 * Returns what is sent in place of a reply that is too large. A part still reports that it has succeeded.
 * That goes into the detail, because release 0.3 would take the error behind an `ok` for a step's reply.
 */
export function withoutReplies({ name }: Command, reply: Reply, error: ErrorReply): Reply {
  if ((name !== PART_WRITE && name !== OUTCOME) || !Array.isArray(reply)) return error;
  const [status, json, , ...values] = reply as [string, string, Reply, ...Reply[]];
  if (status !== 'ok') return answer('refused', { reason: 'oversized' });
  if (replyBytes(values) > MAX_KEPT_BYTES)
    return answer('unknown', { reason: 'oversized' }, [error]);
  const detail: Detail = json === '' ? {} : JSON.parse(json);
  return answer('unknown', { ...detail, reason: 'oversized', hasRun: true }, [error], values);
}
