/** What a gateway may have a leader do. A gateway is trusted with the dataset, and with nothing else. */
import type { User } from '../../../commands/acl/user.ts';
import type { Command } from '../../../commands/command.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import { isPart } from '../../../commands/cross-group/format.ts';
import { readPart } from '../../../commands/cross-group/part-reader.ts';
import { raftGateway } from '../../../commands/raft/gateway.ts';
import { isExec, refusedStep } from '../../../commands/transactions/exec.ts';
import { Args } from '../../../resp/args.ts';
import { ErrorReply, isError } from '../../../resp/reply.ts';
import { isRelayed } from '../protocol.ts';

/** The internal commands that stand for a client's commands on the dataset. */
const FOR_CLIENTS: ReadonlySet<string> = new Set([
  'raft.outcome',
  'raft.await',
  'raft.prefix-size',
  'raft.version',
  'raft.unmove',
  'raft.served',
  'raft.slotscan',
  'raft.index-life',
  'raft.index-part',
  'raft.index-drop-check',
  'raft.index-drop-batch',
]);

const LINK_ARGS: Args = Args.of([raftGateway.name, 'link']);

/** The rules that a gateway's user needs, for messages. */
export const GATEWAY_RULES = '~* &* +raft.gateway';

/** A link reaches every key and channel, so a user whose rules say less must not open one. */
export function mayLink(login: User | undefined): boolean {
  return login?.hasAllData === true && login.check(raftGateway, LINK_ARGS) === null;
}

export interface Login {
  readonly name: string;
  readonly user: User | undefined;
}

/**
 * Returns why the gateway may not send this command, or null. The gateway names its client's user, and could
 * name any. So a command that administers must also be allowed to the user that the gateway has logged in as.
 */
export function refusalFor(
  table: CommandTable,
  login: Login,
  command: Command,
  args: Args,
): ErrorReply | null {
  const { name, kind, flags } = command;
  if (command === raftGateway) return null;
  if (kind === 'local' && !isRelayed(name)) return notOverLink(name);
  if (table.isInternal(command)) return internalRefusal(table, login, command, args);
  if (!flags.includes('admin') || login.user?.check(command, args) === null) return null;
  return new ErrorReply(
    `NOPERM The gateway's user ${login.name} has no permissions to run the '${name}' command. ` +
      `Send it to a node, or give that user +${name}`,
  );
}

function internalRefusal(
  table: CommandTable,
  login: Login,
  { name }: Command,
  args: Args,
): ErrorReply | null {
  const ofStep = (step: Command, words: Args): ErrorReply | null =>
    refusalFor(table, login, step, words);
  if (isExec(name)) return refusedStep(table, args, ofStep);
  if (!isPart(name)) return FOR_CLIENTS.has(name) ? null : notOverLink(name);
  const part = readPart(table, args);
  if (isError(part)) return part;
  for (const { command, source } of part.steps) {
    // A part inside a part would be checked to any depth, and no coordinator makes one.
    const refusal = isPart(command.name) ? notOverLink(command.name) : ofStep(command, source);
    if (refusal !== null) return refusal;
  }
  return null;
}

function notOverLink(name: string): ErrorReply {
  return new ErrorReply(`NOPERM A gateway may not send '${name}'. Send it to a node`);
}
