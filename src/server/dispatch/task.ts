import { AS_READER, AS_USER } from '../../commands/acl/internal-users.ts';
import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { Args } from '../../resp/args.ts';
import { Internal } from '../session/internal.ts';

/** A dataset command under way. */
export interface Task {
  readonly command: DataCommand | LocalCommand;
  readonly args: Args;
  /** What the client sent: kept and retried if the command has to wait. */
  readonly sent: Args;
  /** Set if the command stands for a local one, such as EXEC. */
  readonly internal: Internal | null;
}

export interface DataTask extends Task {
  readonly command: DataCommand;
}

/** A script or transaction of a user who may not do everything: each of its commands is checked. */
export function asUser(table: CommandTable, user: string, task: DataTask): DataTask {
  const { command, args, sent, internal } = task;
  const name = command.kind === 'write' ? AS_USER : AS_READER;
  // The node that has relayed it has done this already.
  if (command.name === name) return task;
  const wrapped = {
    command: table.internal(name),
    args: Args.of([name, user, ...args.strings()]),
  };
  if (internal === null) return { ...wrapped, sent, internal };
  const { request, receiver, sent: begun } = internal;
  const inner = { user, command, request };
  return {
    ...wrapped,
    sent,
    internal: new Internal({ ...wrapped, request: inner, receiver, sent: begun }),
  };
}
