import { isPart, PART_HEAD } from '../../commands/cross-group/format.ts';
import { isExec } from '../../commands/transactions/exec.ts';
import { unwrapped } from '../../commands/transactions/wrappers.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { parseInteger } from '../../resp/numbers.ts';

/** The arguments of an encoded command. */
export function decodeCommand(bytes: Buffer): Args {
  const args = new Args();
  parseCommand(bytes, 0, bytes.length, args);
  return args;
}

/** A transaction, or a group's part of one, with the arguments of `raft.exec`; null: it is neither. */
export function execWords(args: Args): Args | null {
  const name = args.string(0);
  if (isPart(name)) return args.rest(PART_HEAD);
  return isExec(name) ? args : null;
}

/** The commands that a client has sent for this one: those of a transaction, or just one. */
export function clientCommands(given: Args): readonly Args[] {
  const args = execWords(unwrapped(given));
  if (args === null) return [unwrapped(given)];
  return stepStarts(args).map((at) => stepAt(args, at));
}

/** Where the steps begin among the arguments of `raft.exec`. */
export function stepStarts(args: Args): number[] {
  const starts: number[] = [];
  // Three arguments for each watched key; then for each step its database, length and arguments.
  for (let at = 2 + 3 * countAt(args, 1); at < args.count; at += 2 + countAt(args, at + 1))
    starts.push(at);
  return starts;
}

export function stepAt(args: Args, at: number): Args {
  const step = new Args();
  args.part(at + 2, countAt(args, at + 1), step);
  return step;
}

function countAt(args: Args, i: number): number {
  return Number(parseInteger(args.buffer, args.start(i), args.end(i)));
}
