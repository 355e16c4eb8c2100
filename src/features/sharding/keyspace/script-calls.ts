import type { DataCommand, LocalCommand } from '../../../commands/command.ts';
import { programOf } from '../../../commands/scripting/calls.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, isError } from '../../../resp/reply.ts';

const ABOUT_ALL_KEYS = /\.p?call\s*\(\s*(['"])(keys|scan|dbsize|randomkey|flushdb|flushall)\1/i;

/**
 * Why a script without keys must not run: it would list or delete the keys of whichever group it reaches, and
 * pass that off as all. Only calls that are spelled out are seen. A script with a key chooses its group.
 */
export function keylessScriptRefusal(
  keyspace: Keyspace,
  command: DataCommand | LocalCommand,
  args: Args,
): ErrorReply | null {
  if (command.kind === 'local' || !command.name.startsWith('eval')) return null;
  const request = command.parse(args);
  const source = isError(request) ? undefined : programOf(keyspace, { command, request })?.source;
  const name = ABOUT_ALL_KEYS.exec(source?.replace(/--.*/g, '') ?? '')?.[2];
  if (name === undefined) return null;
  return new ErrorReply(
    `CROSSSLOT a script runs in one group, and ${name.toUpperCase()} concerns all. Send it outside the ` +
      'script, or declare a key to choose the group',
  );
}
