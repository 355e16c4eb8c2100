import type { Args } from '../../resp/args.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { DataCommand, RunContext } from '../command.ts';

/**
 * How a command differs at feature level 1. All levels share the parsed request, because a command
 * may be parsed before the level rises and run after it. So `parse` may only come to accept more;
 * a stricter check belongs in `run`.
 */
export interface Override<Request = unknown> {
  /** The error for arguments that level 1 rejects, or rejects in other words; otherwise null. */
  rejects?(args: Args): ErrorReply | null;
  /** The same for level 2. */
  rejectsAtLevel2?(args: Args): ErrorReply | null;
  /** The same for all levels up to 4. It is asked first. */
  rejectsBeforeLevel5?(args: Args): ErrorReply | null;
  /** Runs in place of `current.run`. */
  run?(context: RunContext, request: Request, current: DataCommand<Request>): Reply;
}

/** By command name; subcommands are written `script|load`. */
export type Overrides = Readonly<Record<string, Override>>;
