import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ErrorReply, isError, NULL_ARRAY, type Reply } from '../../resp/reply.ts';
import { decoded } from './decoded.ts';
import type { PendingReply } from './session.ts';

/** Milliseconds beyond the timeout of a blocking pop for which its client is trusted to be still waiting. */
const GRACE = 3000;

export const OVERDUE_POP: ErrorReply = new ErrorReply(
  'TIMEOUT an element has come long after the timeout of the pop, and is put back',
);

/**
 * Whether an outage has held a blocking pop far beyond its timeout, and it has then got an element. Its
 * client may be giving up at this moment, and a reply that crossed the hang-up would lose the element.
 * A pop that is merely slow does not count, since it would be as slow again.
 */
export function isOverduePop(pending: PendingReply, reply: Reply): boolean {
  const { command, sent } = pending;
  const waited = pending.resumedAt - pending.arrivedAt;
  if (waited <= GRACE || sent === null) return false;
  if (command.kind !== 'write' || command.blocking?.putBack === undefined) return false;
  const args = new Args();
  parseCommand(sent, 0, sent.length, args);
  const request = command.parse(args);
  const timeout = isError(request) ? 0 : command.blocking.timeout(request);
  if (timeout === 0 || waited <= timeout + GRACE) return false;
  const taken = decoded(reply);
  return taken !== null && taken !== NULL_ARRAY && !isError(taken);
}
