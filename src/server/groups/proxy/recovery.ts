import { EncodedReply, ErrorReply, isError } from '../../../resp/reply.ts';
import { decodeCommand } from '../../observe/carried.ts';
import type { Forward, GroupLane } from './forward.ts';
import type { Recovery } from './group-link.ts';

export const UNKNOWN: ErrorReply = new ErrorReply(
  'TIMEOUT no reply from the group that serves the slot',
);
export const NOT_SENT: ErrorReply = new ErrorReply('NOTLEADER Failed to proxy command');

/**
 * What has become of the commands that a lost connection left unanswered: each one's reply, an error, or
 * null if it has not run and may be sent again.
 */
export function resultsOf(
  unanswered: ReadonlyMap<number, Forward>,
  { outcomes, isComplete }: Recovery,
): [Forward, EncodedReply | ErrorReply | null][] {
  const mayHaveRun = (sequence: number, { isWrite }: Forward): boolean =>
    outcomes.has(sequence) || (isWrite && !isComplete);
  const lastRun = new Map<GroupLane, number>();
  for (const [sequence, forward] of unanswered)
    if (mayHaveRun(sequence, forward)) lastRun.set(forward.lane, sequence);
  return [...unanswered].map(([sequence, forward]) => {
    const outcome = outcomes.get(sequence);
    if (outcome !== undefined && outcome.length > 0) return [forward, new EncodedReply(outcome)];
    if (mayHaveRun(sequence, forward)) return [forward, UNKNOWN];
    return [forward, sequence < (lastRun.get(forward.lane) ?? 0) ? refusalOf(forward) : null];
  });
}

/** For a command that has no entry although a later one of its client has: the leader refused it. */
function refusalOf({ pending: { command }, body }: Forward): ErrorReply {
  const request = command.kind === 'local' ? null : command.parse(decodeCommand(body));
  return isError(request) ? request : NOT_SENT;
}
