import type { Command } from '../../commands/command.ts';
import { keyUses } from '../../commands/key-positions.ts';
import type { Database } from '../../keyspace/keyspace.ts';
import { keyBytes } from '../../keyspace/weight.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { ANY_DELETION } from './budget.ts';

export const ONLY_DELETIONS: ErrorReply = new ErrorReply(
  'MISCONF The disk has no room for a snapshot, so the Raft log cannot be compacted. Only deletions ' +
    'outside of scripts and transactions are accepted. Delete keys, or free space.',
);
export const ONLY_LARGE_DELETIONS: ErrorReply = new ErrorReply(
  'MISCONF The disk has no room for a snapshot, and little for the Raft log. Only FLUSHDB, FLUSHALL, ' +
    'and DEL or UNLINK of large keys are accepted. Use one of those, or free space.',
);

/** What an entry takes in the log besides its command. */
const ENTRY_OVERHEAD = 64;

/**
 * While no snapshot fits on the disk, every entry takes space that nothing frees. What is left must go to
 * the writes that make a snapshot fit. Returns why this is not one of them, or null. `leastGain` is that
 * of a `DiskBudget`, and not 0.
 */
export function lastRoomRefusal(
  { command, args, db }: { readonly command: Command; readonly args: Args; readonly db: Database },
  leastGain: number,
): ErrorReply | null {
  if (command.emptiesDatabases === true) return null;
  const deleted = keyUses(command, args).filter(({ spec }) => spec.effects?.includes('delete'));
  if (leastGain === ANY_DELETION) return deleted.length > 0 ? null : ONLY_DELETIONS;
  let freed = 0;
  for (const { position, spec } of deleted) {
    const key = args.string(position);
    const value = spec.access === 'RM' ? db.peek(key) : undefined;
    if (value !== undefined) freed += keyBytes(key, value);
  }
  const cost = ENTRY_OVERHEAD + args.end(args.count - 1) - args.start(0);
  return freed >= leastGain * cost ? null : ONLY_LARGE_DELETIONS;
}
