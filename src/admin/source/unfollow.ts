import {
  type Log,
  payloadStart,
  recordBytes,
  recordIndex,
  recordKind,
} from '../../../raftlog/index.ts';
import {
  FOLLOW_ENTRY,
  type FollowOperation,
  followArgs,
} from '../../commands/follow/follow-entry.ts';
import { sourceName } from '../../commands/follow/state.ts';
import { ENTRY_COMMAND } from '../../replica/entry.ts';
import { EntryHeader } from '../../replica/entry-header.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { appendCommand } from '../append-command.ts';
import { plainText } from '../sizes.ts';
import type { StoredState } from './stored-state.ts';

// A cluster that is made from a copy must not reconnect to the server that the copy followed: that would
// replay the very writes that the operator wants to undo.

/** Following as far as a snapshot and the entries after it tell, without applying those. */
export interface Followed {
  /** `host:port`; null: there is none. */
  source: string | null;
  /** A full synchronization has deleted the dataset, and not yet replaced it. */
  isPartial: boolean;
  /** The REPLICAOF entries that may be in force. Only applying them shows which were refused. */
  readonly attempts: number[];
}

export function followedIn({ source, isPartial }: StoredState): Followed {
  if (source === null) return { source, isPartial: false, attempts: [] };
  return { source: sourceName(source), isPartial, attempts: [source.attempt] };
}

/** Brings `followed` up to the end of a log. */
export function readFollowing(log: Log, from: number, followed: Followed): void {
  const header = new EntryHeader();
  const args = new Args();
  log.replay(from, (buffer, at) => {
    if (recordKind(buffer, at) !== ENTRY_COMMAND) return;
    const end = at + recordBytes(buffer, at);
    if (parseCommand(buffer, header.read(buffer, payloadStart(at)), end, args) !== end) return;
    if (args.count !== 3 || args.string(0) !== FOLLOW_ENTRY) return;
    const operation = JSON.parse(args.string(1)) as FollowOperation;
    const { kind } = operation;
    if (kind === 'follow') {
      followed.source = sourceName(operation);
      followed.attempts.push(recordIndex(buffer, at));
    } else if (kind === 'promote') Object.assign(followed, { source: null, isPartial: false });
    else if (kind === 'begin' || kind === 'loaded') followed.isPartial = kind === 'begin';
  });
}

/** Appends REPLICAOF NO ONE FORCE. A new leader applies it before it would connect to a source. */
export async function appendUnfollow(
  log: Log,
  attempts: readonly number[],
  time: number,
): Promise<void> {
  for (const attempt of attempts)
    await appendCommand(log, followArgs({ kind: 'promote', isForced: true, attempt }), time);
}

export function unfollowText(source: string): string {
  return (
    `The old cluster followed ${plainText(source)}. The new one does not, and takes writes: ` +
    "REPLICAOF would replace its data with the source's, so remove any replicaof line from its configuration."
  );
}
