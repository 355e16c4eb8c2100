import type { Args } from '../../resp/args.ts';
import type { DataCommand } from '../command.ts';

/** Internal commands that wrap another one, and how many arguments precede it. */
const WRAPPERS: ReadonlyMap<string, number> = new Map([
  ['raft.as', 2],
  ['raft.as-reader', 2],
  ['raft.answers', 2],
  ['raft.sparing', 1],
]);

/** The fifth character of `raft.`, which rules out most commands without making a string. */
const DOT = 46;

/** The fields that the parsed request of every wrapper has. */
interface Wrapped {
  readonly command: DataCommand;
  readonly request: unknown;
}

/** The script or transaction inside internal wrappers; any other command as it is. */
export function unwrappedCommand(command: DataCommand, request: unknown): DataCommand {
  if (!command.name.startsWith('raft.') || !WRAPPERS.has(command.name)) return command;
  const inner = request as Wrapped;
  return unwrappedCommand(inner.command, inner.request);
}

/** Returns the arguments of the command inside internal wrappers; any others as they are. */
export function unwrapped(args: Args): Args {
  if (args.buffer[args.start(0) + 4] !== DOT) return args;
  const skipped = WRAPPERS.get(args.string(0));
  return skipped === undefined ? args : unwrapped(args.rest(skipped));
}
