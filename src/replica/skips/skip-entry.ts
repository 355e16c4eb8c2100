import type { UnixMs } from '../../base/ids.ts';
import { messageOf } from '../../base/message-of.ts';
import { FOLLOW_ENTRY } from '../../commands/follow/follow-entry.ts';
import { followState, setFollowState } from '../../commands/follow/state.ts';
import { LOAD_STEP } from '../../commands/load/load-entry.ts';
import { loadState, setLoadState } from '../../commands/load/state.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { type ApplyJournal, type EntryId, entryName } from './apply-journal.ts';

/** In the system keyspace: the names of the last entries that were skipped, with commas. */
const SKIPPED_KEY = 'log:skipped';
const MAX_REMEMBERED = 20;
/** Keys whose expiry may crash within one entry. */
const MAX_DROPPED = 1000;
const MAX_SHOWN_CHARS = 200;

export function skippedEntries({ programs }: Keyspace): string {
  const names = programs.peek(SKIPPED_KEY);
  return typeof names === 'string' ? names : '';
}

interface Skipped {
  readonly id: EntryId;
  readonly time: UnixMs;
  /** Null: the entry holds none. */
  readonly command: Buffer | null;
}

/**
 * Takes the place of `Keyspace.advance` and of the command. The entry's name becomes part of the dataset,
 * so from here on the checksums of nodes that have skipped it and of those that have applied it differ.
 */
export function skipEntry(keyspace: Keyspace, { log }: ApplyJournal, entry: Skipped): void {
  const name = entryName(entry.id);
  advance(keyspace, entry, (text) => log.warning(text));
  const names = [...skippedEntries(keyspace).split(','), name].filter((one) => one !== '');
  keyspace.programs.set(SKIPPED_KEY, names.slice(-MAX_REMEMBERED).join(','), 0);
  if (entry.command !== null) stopSender(keyspace, entry.command, name);
}

/** Any entry expires keys. If that is what crashes, the next would too, so the key must go. */
function advance(keyspace: Keyspace, { id, time }: Skipped, warn: (text: string) => void): void {
  for (let left = MAX_DROPPED; ; left--) {
    try {
      keyspace.advance(time, id.index);
      return;
    } catch (error) {
      const dropped = left > 0 ? keyspace.deleteNextDue() : null;
      if (dropped === null) throw error;
      const key = JSON.stringify(dropped.key.slice(0, MAX_SHOWN_CHARS));
      warn(
        `Deleted the key ${key} of database ${dropped.db}, whose expiry fails: ${messageOf(error)}`,
      );
    }
  }
}

/** A source or an importer would notice the gap, and send the same bytes in a new entry. */
function stopSender(keyspace: Keyspace, command: Buffer, name: string): void {
  const args = new Args();
  if (parseCommand(command, 0, command.length, args) < 0) return;
  const [following, load] = [followState(keyspace), loadState(keyspace)];
  if (following !== null && args.string(0) === FOLLOW_ENTRY) {
    const halt = `log entry ${name} was skipped. REPLICAOF with the source's address copies everything again`;
    setFollowState(keyspace, { ...following, halt, position: null });
  } else if (following === null && load !== null && args.string(0) === LOAD_STEP) {
    setLoadState(keyspace, { ...load, id: '', founder: 0 });
  }
}
