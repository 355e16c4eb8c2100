import type { LocalCommand, LocalContext } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import {
  type Copies,
  type CopiesWanted,
  DEFERRED,
  Deferred,
  type LoginOutcome,
  type NamedLogin,
  Postponed,
} from '../../commands/local.ts';
import type { Args } from '../../resp/args.ts';
import { ReplyWriter } from '../../resp/encoder.ts';
import { EncodedReply, ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import { BlockReceiver, Explicit, LoginReceiver } from '../session/internal.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import { PendingReply, type Session } from '../session/session.ts';
import type { Queued } from '../session/transaction.ts';
import { Transactions } from '../session/transactions.ts';
import { AFTER_EARLIER_COMMANDS } from '../session/wait.ts';
import type { LocalView } from './view.ts';

const NO_REPLY_OF_ITS_OWN = new ErrorReply('ERR command has no reply of its own');

type Parts = Pick<Shared, 'statistics' | 'touch' | 'onBug'>;

type RunLocal = (command: LocalCommand, context: LocalContext, args: Args) => Reply | Deferred;

const AS_IT_IS: RunLocal = (command, context, args) => command.run(context, args);

/** What all local commands see of this node. */
export class LocalServices {
  readonly table: CommandTable;
  readonly node: LocalView;
  readonly transactions: Transactions;
  readonly server: Parts;
  /** How the port runs a local command. */
  readonly runLocal: RunLocal;

  constructor(server: Parts, table: CommandTable, node: LocalView, runLocal: RunLocal = AS_IT_IS) {
    this.runLocal = runLocal;
    this.server = server;
    this.table = table;
    this.node = node;
    this.transactions = new Transactions({
      table,
      runHere: (session, queued) => this.runQueued(session, queued),
      databases: () => node.databases,
    });
  }

  /** Runs a connection command whose place among other replies is kept. */
  run(session: Session, queued: Queued): Reply {
    const reply = this.runQueued(session, queued);
    return reply instanceof Postponed ? NO_REPLY_OF_ITS_OWN : reply;
  }

  /** The same in a transaction, which can wait for other nodes. */
  runQueued(session: Session, { command, args }: Queued): Reply | Postponed {
    if (command.kind !== 'local' || session.gone) return null;
    if (command.immediate === true) return NO_REPLY_OF_ITS_OWN;
    const { observer } = this.server.statistics;
    const startedAt = observer.start(command, true);
    const reply = this.#runInside(session, command, args);
    if (observer.stop(command, startedAt, reply)) observer.explain(args, session);
    return reply;
  }

  #runInside(session: Session, command: LocalCommand, args: Args): Reply | Postponed {
    const confirmations = command.group === 'pubsub' ? new ReplyWriter() : null;
    session.replies.confirmations = confirmations;
    try {
      const reply = new ServerContext(this, session, true).run(command, args);
      if (reply instanceof Postponed || !(reply instanceof Deferred)) return reply;
      return confirmations === null ? NO_REPLY_OF_ITS_OWN : new EncodedReply(confirmations.view());
    } catch (error) {
      return this.server.onBug(command.name, error);
    } finally {
      session.replies.confirmations = null;
    }
  }
}

/** What one local command sees while it runs. */
export class ServerContext implements LocalContext {
  readonly session: Session;
  readonly #services: LocalServices;
  /** The command has its place among other replies, and must answer at once. */
  readonly #isInside: boolean;
  /** What the command has enqueued for a later reply. */
  #deferred: PendingReply | null = null;

  constructor(services: LocalServices, session: Session, isInside: boolean) {
    this.#services = services;
    this.session = session;
    this.#isInside = isInside;
  }

  get table(): CommandTable {
    return this.#services.table;
  }

  get node(): LocalView {
    return this.#services.node;
  }

  get transactions(): Transactions {
    return this.#services.transactions;
  }

  run(command: LocalCommand, args: Args): Reply | Deferred {
    return this.#services.runLocal(command, this, args);
  }

  defer(): (reply: Reply) => void {
    const { session } = this;
    // An error already fills its place.
    if (this.#isInside) return () => {};
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
    session.replies.enqueue(pending);
    this.#deferred = pending;
    return (reply) => this.#finish(pending, reply);
  }

  deferAlone(): (reply: Reply) => void {
    const done = this.defer();
    if (this.#deferred !== null) this.#deferred.receiver = new LoginReceiver(this.session);
    return done;
  }

  waitForCopies(wanted: CopiesWanted, reply: (copies: Copies) => Reply): Reply | Deferred {
    const { session } = this;
    const { copies } = this.node;
    if (this.#isInside) return reply(copies.known(session));
    const proved = copies.proved(session, wanted);
    if (proved !== null) return reply(proved);
    if (session.pending > 0) {
      // Until its earlier commands are answered, it is open what the client has written.
      copies.expect(wanted);
      return AFTER_EARLIER_COMMANDS;
    }
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
    session.replies.enqueue(pending);
    pending.receiver = new BlockReceiver(session, pending);
    this.#deferred = pending;
    copies.wait(session, wanted, (found) => {
      this.#finish(pending, isError(found) ? found : reply(found));
    });
    return DEFERRED;
  }

  logInLater(login: NamedLogin, reply: (outcome: LoginOutcome) => Reply): Reply | Deferred {
    const { session } = this;
    if (this.#isInside)
      return new Postponed((done) =>
        this.node.access.logInLater(session, login, (outcome) => done(reply(outcome))),
      );
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
    session.replies.enqueue(pending);
    pending.receiver = new LoginReceiver(session);
    this.#deferred = pending;
    this.node.access.logInLater(session, login, (outcome) => {
      const answer = reply(outcome);
      // HELLO is answered in the protocol that it chooses.
      pending.protocol = session.protocol;
      this.#finish(pending, answer);
    });
    return DEFERRED;
  }

  /** The command has failed: if it has deferred its reply, `reply` takes that place. */
  finishDeferred(reply: Reply): boolean {
    if (this.#deferred === null) return false;
    this.#finish(this.#deferred, reply);
    return true;
  }

  #finish(pending: PendingReply, reply: Reply): void {
    this.session.finish(pending, reply);
    this.#services.server.touch();
  }

  /** For the dispatcher, which gets what the command returns. */
  explicit(args: Args): Deferred {
    return new Explicit(args, false);
  }

  internal(args: Args): Deferred {
    return new Explicit(args, true);
  }
}
