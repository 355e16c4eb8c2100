import { NO_NODE } from '../../base/ids.ts';
import { IS_WITNESS_TEXT } from '../../base/protocol-texts.ts';
import type { Command, DataCommand, LocalCommand } from '../../commands/command.ts';
import { CommandTable } from '../../commands/command-table.ts';
import { getKeys } from '../../commands/key-positions.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { firstKeySlot } from '../dispatch/redirect-slot.ts';
import type { Node } from '../node/node.ts';
import { redirect } from '../node/redirect.ts';

const NO_DATA = `ERR ${IS_WITNESS_TEXT} and holds no data`;
const NOT_JOINED = new ErrorReply(`${NO_DATA}. Join it to a cluster: RAFT.CLUSTER JOIN host:port`);
const NO_LEADER = new ErrorReply(`${NO_DATA}: connect to another node (see INFO raft)`);

/** The commands, besides those of the connection, that are about the process or its membership. */
const SERVED: ReadonlySet<string> = new Set([
  ...['command', 'config', 'info', 'latency', 'role', 'shutdown', 'time'],
  ...['commandlog', 'slowlog'],
  ...['raft.cluster', 'raft.config', 'raft.info', 'raft.node', 'raft.nodeshutdown', 'raft.peer'],
]);

/**
 * The commands of a server with `raft.witness`. Those that it cannot serve keep their names and flags, so
 * logins and permissions are checked as usual, and answer with where to go.
 */
export function witnessCommands(table: CommandTable, node: Node): CommandTable {
  const standIn = (command: DataCommand | LocalCommand): LocalCommand => {
    const [name = ''] = command.name.split('|');
    const isServed = command.group === 'connection' || SERVED.has(name);
    if (command.kind === 'local' && isServed) return command;
    return {
      ...command,
      kind: 'local',
      run: ({ session }, args) => elsewhere(node, session.isSecure, command, args),
    };
  };
  const replace = (command: Command): Command =>
    command.kind === 'container'
      ? { ...command, subcommands: command.subcommands.map(standIn) }
      : standIn(command);
  return new CommandTable(table.list().map(replace));
}

/** Clients follow MOVED only for commands with keys. */
function elsewhere(
  { member }: Node,
  isSecure: boolean,
  command: DataCommand | LocalCommand,
  args: Args,
): ErrorReply {
  if (member === null) return NOT_JOINED;
  if (command.kind !== 'local' && getKeys(command, args).length > 0) {
    return redirect(member, isSecure, firstKeySlot(command, args));
  }
  const leader = member.leader === NO_NODE ? undefined : member.member(member.leader);
  if (leader === undefined) return NO_LEADER;
  const port = member.roster.portOf(leader, isSecure);
  return new ErrorReply(`${NO_DATA}: connect to ${leader.host}:${port}`);
}
