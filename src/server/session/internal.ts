import type { DataCommand } from '../../commands/command.ts';
import { Deferred } from '../../commands/local.ts';
import { interruptedAt } from '../../replica/outcomes/interruption.ts';
import type { Args } from '../../resp/args.ts';
import { isError, NO_REPLY, NULL_ARRAY, type Reply } from '../../resp/reply.ts';
import type { Receiver } from './receiver.ts';
import { REPLY_FROM_ELSEWHERE } from './reply-state.ts';
import type { PendingReply, Session } from './session.ts';

/**
 * Receives the reply of a blocking command. Until then the client's later commands wait, as in Redis. An
 * element that was popped for a client that has gone meanwhile is put back.
 */
export class BlockReceiver implements Receiver {
  readonly #session: Session;
  readonly #pending: PendingReply;

  constructor(session: Session, pending: PendingReply) {
    this.#session = session;
    this.#pending = pending;
    session.isExecuting = true;
    session.blockedOn = pending;
  }

  receive(reply: Reply): Reply {
    this.#session.isExecuting = false;
    this.#session.blockedOn = null;
    const { hasWaited } = this.#pending;
    this.#session.expectsWait = hasWaited;
    if (this.#session.remote !== null) this.#session.remote.hasWaited = hasWaited;
    if (isError(reply)) return reply;
    // The client's node sees this reply in its log too, and knows best whether the client is still there.
    if (this.#session.remote !== null && this.#pending.header !== null) {
      if (this.#session.gone) this.#session.host.putBack(this.#pending, reply);
      else this.#session.unsent = { pending: this.#pending, reply };
      return reply;
    }
    if (this.#pending.isPatient && interruptedAt(reply) !== null) return this.#hangUp();
    // A client that only stopped sending may still read an element that was there at once. If
    // another node ran the command, this one cannot tell whether the client has died instead.
    const isLate = hasWaited || this.#pending.state === REPLY_FROM_ELSEWHERE;
    const hasHungUp = this.#session.hasHungUp && isLate;
    if (!this.#session.gone && !hasHungUp && !this.#session.hasGivenUp) {
      if (!this.#pending.silent) this.#session.unsent = { pending: this.#pending, reply };
      return reply;
    }
    this.#session.host.putBack(this.#pending, reply);
    if (this.#session.transport.kind !== 'socket') return NULL_ARRAY;
    return this.#hangUp();
  }

  /** Closes the connection without a reply, as Redis does. The client's later commands do not run. */
  #hangUp(): Reply {
    this.#session.closeAfterReply();
    return NO_REPLY;
  }
}

/** Holds a client's later commands until its login or change of users ends, so they get the new rights. */
export class LoginReceiver implements Receiver {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
    session.isExecuting = true;
  }

  receive(reply: Reply): Reply {
    this.#session.isExecuting = false;
    return reply;
  }
}

/** The dataset command that a local one, such as EXEC or WATCH, returns to be dispatched in its place. */
export class Internal extends Deferred {
  readonly command: DataCommand;
  /** The command as other nodes and the log see it. */
  readonly args: Args;
  readonly request: unknown;
  /** Creates the reply's receiver once the command is under way. With null, the reply is sent as it is. */
  readonly receiver: (() => Receiver) | null;
  /** Called when the command is under way or refused, and so the client's command will not be retried. */
  readonly sent: () => void;

  constructor(setup: Pick<Internal, 'command' | 'args' | 'request' | 'receiver' | 'sent'>) {
    super();
    this.command = setup.command;
    this.args = setup.args;
    this.request = setup.request;
    this.receiver = setup.receiver;
    this.sent = setup.sent;
  }
}

/** Wraps one of this node's own commands for the dispatcher. */
export function ownCommand(command: DataCommand, args: Args, receiver: Receiver): Internal {
  const request = command.parse(args);
  return new Internal({ command, args, request, receiver: () => receiver, sent: () => {} });
}

/** A command that another one, such as `RAFT <cmd>`, returns to be looked up and dispatched in its place. */
export class Explicit extends Deferred {
  readonly args: Args;
  /** The command may be an internal one, which clients cannot name. */
  readonly isInternal: boolean;

  constructor(args: Args, isInternal: boolean) {
    super();
    this.args = args;
    this.isInternal = isInternal;
  }
}
