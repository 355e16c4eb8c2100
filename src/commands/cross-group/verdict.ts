/**
 * A coordinator learns what has become of a part only from the status of an answer. A plain error tells it
 * nothing, so the server answers these commands as described here.
 */
import { replyBytes } from '../../resp/encoder.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { TwoPhaseCall } from '../command.ts';
import { answer, type Detail, isPing, PART_READ, type PartRequest, refusedWith } from './format.ts';

/** An answer without its replies keeps the copied values if they have at most this many bytes. */
const MAX_KEPT_BYTES: number = 64 * 1024;

export const PART_WRITE_CALL: TwoPhaseCall = {
  notRun: refusedWith,
  // A part goes back to its coordinator, which releases its other locks meanwhile. A chained one has none,
  // and must keep its place.
  inPause: ({ head }: PartRequest) =>
    head.isChained ? null : answer('busy', { reason: 'paused' }),
  tooLarge,
  steps: ({ steps }: PartRequest) => steps,
};
export const PART_READ_CALL: TwoPhaseCall = { isProbe: (request) => isPing(PART_READ, request) };
export const OUTCOME_CALL: TwoPhaseCall = { tooLarge, releasesLocks: true };

/**
 * Returns what is sent in place of a reply that is too large. A part still reports that it has succeeded.
 * That goes into the detail, because release 0.3 would take the error behind an `ok` for a step's reply.
 */
function tooLarge(reply: Reply, error: ErrorReply): Reply {
  if (!Array.isArray(reply)) return error;
  const [status, json, , ...values] = reply as [string, string, Reply, ...Reply[]];
  if (status !== 'ok') return answer('refused', { reason: 'oversized' });
  if (replyBytes(values) > MAX_KEPT_BYTES)
    return answer('unknown', { reason: 'oversized' }, [error]);
  const detail: Detail = json === '' ? {} : JSON.parse(json);
  return answer('unknown', { ...detail, reason: 'oversized', hasRun: true }, [error], values);
}
