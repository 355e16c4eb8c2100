import type { Command, LocalCommand, LocalContext } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import type { Deferred, LocalSession } from '../../commands/local.ts';
import type { Renames } from '../../commands/policy/renames.ts';
import type { Args } from '../../resp/args.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';

/** The context of one local command. */
export interface CommandContext extends LocalContext {
  run(command: LocalCommand, args: Args): Reply | Deferred;
  /** The command has failed: if it has deferred its reply, `reply` takes that place. */
  finishDeferred(reply: Reply): boolean;
}

/** What a port offers its clients. */
export interface PortHandler {
  /** The role that a connection starts in. */
  readonly role: 'client' | 'sentinel-client';
  /** Its clients see the cluster as one standalone master. */
  readonly isStandalone?: boolean;
  readonly table: CommandTable;
  /** Null: no command is renamed on this port. */
  readonly renames: Renames | null;
  /** Its public commands need no login either. */
  readonly answersStrangers: boolean;
  /** Whether the command needs no permission here. */
  isPublic(command: Command): boolean;
  /** Returns why this port does not take the command from any user, or null. */
  refusal?(command: Command, args: Args, session: LocalSession): ErrorReply | null;
  /** Whether a local command that would wait for the session's earlier commands may run now. */
  passesEarlier?(session: LocalSession, command: LocalCommand): boolean;
  localContext(session: LocalSession): CommandContext;
  /** Returns the error that a local command would get now because it needs other nodes, or null. */
  outageFor?(command: LocalCommand, args: Args): ErrorReply | null;
  /** Where clients must go to subscribe; null: they can do it here. */
  subscribersElsewhere(isSecure: boolean): ErrorReply | null;
  /** Ends the session's subscriptions. */
  unsubscribe(session: LocalSession): void;
}
