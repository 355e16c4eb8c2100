import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { DataCommand } from '../command.ts';
import { IMPORT_KEYS } from '../external/entries.ts';
import { LOAD_STEP } from '../load/load-entry.ts';
import { loadingRefusal } from '../loading.ts';
import { type ExecRequest, isExec } from '../transactions/exec.ts';
import { isPartForSource } from './source-parts.ts';
import { READ_ONLY } from './state.ts';

/** The internal commands that change keys. The others keep users and settings, or run scripts. */
const CHANGE_KEYS: ReadonlySet<string> = new Set([
  LOAD_STEP,
  'raft.unmove',
  'raft.evict',
  'raft.index-drop-batch',
  IMPORT_KEYS,
]);

/** Why an entry does not run while the dataset is imported, or follows a source; null: it runs. */
export function entryRefusal(
  keyspace: Keyspace,
  command: DataCommand,
  request: unknown,
): ErrorReply | null {
  if (isPartForSource(command.name, request)) return null;
  const loading = keyspace.isImporting ? loadingRefusal(command, keyspace) : null;
  if (loading !== null || !keyspace.isFollowing) return loading;
  return writes(command, request) ? READ_ONLY : null;
}

/** What a script writes is refused when it gets there. */
function writes({ name, flags }: DataCommand, request: unknown): boolean {
  if (!isExec(name))
    return name.startsWith('raft.') ? CHANGE_KEYS.has(name) : flags.includes('write');
  return (request as ExecRequest).steps.some((step) => writes(step.command, step.request));
}
