/**
 * The function libraries of an import that can be undone wait here until it ends. Groups share their
 * libraries, so an earlier change would spread, and no single group could take it back.
 */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { functionKey } from '../../lua/functions.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { keepText, storedText } from '../acl/stored-users.ts';
import type { RunContext } from '../command.ts';
import { namesWith } from '../definitions/stamps.ts';
import { type Library, spendLibrary } from '../scripting/libraries.ts';

/** Prefixes in the system keyspace: of a library as JSON, and of the name of a function's library. */
const LIBRARY = 'load:library:';
const FUNCTION = 'load:function:';

/** Replaces a staged library of the same name. */
export function stageLibrary(
  { keyspace, budget }: RunContext,
  library: Library,
): ErrorReply | null {
  spendLibrary(library, budget);
  take(keyspace, LIBRARY + library.name);
  const taken = library.functions.find(({ name }) =>
    keyspace.programs.has(FUNCTION + functionKey(name)),
  );
  if (taken !== undefined) return new ErrorReply(`ERR Function ${taken.name} already exists`);
  keepText(keyspace, LIBRARY + library.name, JSON.stringify(library), 0);
  for (const { name } of library.functions)
    keepText(keyspace, FUNCTION + functionKey(name), library.name, 0);
  return null;
}

/** Removes and returns all of them. */
export function takeStagedLibraries(keyspace: Keyspace): Library[] {
  return namesWith(keyspace, LIBRARY).flatMap((key) => take(keyspace, key) ?? []);
}

function take(keyspace: Keyspace, key: string): Library | null {
  const text = storedText(keyspace, key);
  if (text === undefined) return null;
  const library: Library = JSON.parse(text);
  keyspace.programs.delete(key, 0);
  for (const { name } of library.functions)
    keyspace.programs.delete(FUNCTION + functionKey(name), 0);
  return library;
}
