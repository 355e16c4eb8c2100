import {
  type Log,
  payloadStart,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordIndex,
  recordKind,
  sealRecord,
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
import { encodeArgs } from '../../resp/command-encoder.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { plainText } from '../sizes.ts';
import { finished } from '../waiting.ts';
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
  const header = new EntryHeader();
  const { hardState } = log;
  for (const attempt of attempts) {
    const command = encodeArgs(followArgs({ kind: 'promote', isForced: true, attempt }));
    const start = RECORD_HEADER_BYTES + header.bytes;
    const record = Buffer.concat([Buffer.alloc(start), command]);
    record.writeDoubleLE(time, RECORD_HEADER_BYTES);
    header.write(record, RECORD_HEADER_BYTES);
    const first = log.lastIndex + 1;
    const bytes = record.length;
    sealRecord(
      record,
      0,
      first,
      hardState.term,
      ENTRY_COMMAND,
      bytes - RECORD_HEADER_BYTES,
      log.chain,
    );
    const batch = { hardState, first, count: 1, truncateFrom: 0, pieces: [record], bytes };
    await finished((done) => log.append(batch, done));
  }
}

export function unfollowText(source: string): string {
  return (
    `The old cluster followed ${plainText(source)}. The new one does not, and takes writes: ` +
    "REPLICAOF would replace its data with the source's, so remove any replicaof line from its configuration."
  );
}
