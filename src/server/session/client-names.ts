import { unknownCommand } from '../../commands/command-table.ts';
import type { Renames } from '../../commands/policy/renames.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';

/** Their second argument names another command. */
const CARRIERS: readonly string[] = ['raft', 'raft._sort_reply'];
const MAX_NESTING = 8;
/** It skips the checks that keep scripts from hidden commands. */
const NO_DEBUG_EXEC = new ErrorReply(
  'ERR RAFT.DEBUG EXEC is disabled on a node with rename-command',
);

/** A client's command under its canonical name, also where another command carries it. */
export function canonicalCommand(renames: Renames, given: Args): Args | ErrorReply {
  let args = given;
  for (let at = 0; at <= MAX_NESTING; at++) {
    const translated = renames.translate(args, at);
    if (translated === null) return unknownCommand(args.rest(at));
    args = translated;
    if (at + 1 === args.count) return args;
    const name = args.string(at).toLowerCase();
    if (name === 'raft.debug' && args.is(at + 1, 'EXEC')) return NO_DEBUG_EXEC;
    if (!CARRIERS.includes(name)) return args;
  }
  return unknownCommand(given);
}
