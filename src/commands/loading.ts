import type { Keyspace } from '../keyspace/keyspace.ts';
import { ErrorReply } from '../resp/reply.ts';
import type { DataCommand } from './command.ts';

/** Internal commands without keys that act for a client. */
const OF_CLIENTS: ReadonlySet<string> = new Set([
  'raft.answers',
  'raft.slotscan',
  'raft.sparing',
  'raft.unmove',
]);

const LOADING: ErrorReply = new ErrorReply(
  'LOADING balsa is importing a dataset. If the import was interrupted, run balsa-admin import ' +
    'with --replace or --abort',
);

/** The same while the old data is kept, which needs level 4. */
const LOADING_UNDOABLE: ErrorReply = new ErrorReply(
  `${LOADING.text}. The latter brings the old data back`,
);

/** The same on a standby, where no tool has begun the load. */
const LOADING_SOURCE: ErrorReply = new ErrorReply(
  'LOADING balsa is importing a dataset from the server that it follows. If that does not end, see ' +
    'source_problem in INFO replication',
);

/** While {@link Keyspace.isImporting}: the reply to a command that could see or change half a dataset. */
export function loadingRefusal(command: DataCommand, keyspace?: Keyspace): ErrorReply | null {
  const { name, keys, runsOthers, flags } = command;
  if (flags.includes('loading')) return null;
  // The other internal commands keep users and settings, which a load does not replace.
  const usesData = name.startsWith('raft.')
    ? OF_CLIENTS.has(name)
    : flags.includes('write') || flags.includes('readonly');
  if (!usesData && keys === undefined && runsOthers !== true) return null;
  if (keyspace?.isFollowing) return LOADING_SOURCE;
  return keyspace?.replaced.areKept ? LOADING_UNDOABLE : LOADING;
}
