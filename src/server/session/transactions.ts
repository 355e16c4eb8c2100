import { readStrings } from '../../commands/args.ts';
import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import type { Deferred, LocalTransactions } from '../../commands/local.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Step } from '../../commands/step.ts';
import {
  EXEC_READ,
  EXEC_WRITE,
  type ExecRequest,
  version,
} from '../../commands/transactions/exec.ts';
import { Args } from '../../resp/args.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { BAD_REPLY, decoded } from './decoded.ts';
import { ExecReceiver, type Place, type RunQueued } from './exec-receiver.ts';
import { Internal } from './internal.ts';
import type { Receiver } from './receiver.ts';
import type { Session } from './session.ts';
import { Transaction } from './transaction.ts';
import { AFTER_EARLIER_COMMANDS } from './wait.ts';
import { MAX_WATCHED_BYTES, Watches } from './watches.ts';

const TOO_MANY = new ErrorReply(
  `ERR the keys watched may not take more than ${MAX_WATCHED_BYTES} bytes`,
);

/** Receives the versions that one WATCH asked for. */
class WatchReceiver implements Receiver {
  readonly #watches: Watches;
  readonly #db: number;
  readonly #keys: readonly string[];
  readonly #epoch: number;

  constructor(session: Session, watches: Watches, keys: readonly string[]) {
    this.#watches = watches;
    this.#db = session.db;
    this.#keys = keys;
    this.#epoch = watches.epoch;
    watches.pending++;
  }

  receive(reply: Reply): Reply {
    this.#watches.pending--;
    const versions = decoded(reply);
    const isCurrent = this.#watches.epoch === this.#epoch;
    const error = isError(versions) ? versions : isCurrent ? this.#keep(versions) : null;
    if (error !== null && isCurrent) this.#watches.hasFailed = true;
    return error ?? OK;
  }

  #keep(versions: Reply): ErrorReply | null {
    if (!Array.isArray(versions) || versions.length !== this.#keys.length) return BAD_REPLY;
    for (const [i, key] of this.#keys.entries()) {
      const version: unknown = versions[i];
      if (typeof version !== 'number') return BAD_REPLY;
      if (!this.#watches.add({ db: this.#db, key, version })) return TOO_MANY;
    }
    return null;
  }
}

const NESTED = new ErrorReply('ERR MULTI calls can not be nested');
const EXEC_WITHOUT_MULTI = new ErrorReply('ERR EXEC without MULTI');
const DISCARD_WITHOUT_MULTI = new ErrorReply('ERR DISCARD without MULTI');
const WATCH_INSIDE_MULTI = new ErrorReply('ERR WATCH inside MULTI is not allowed');
const ABORTED = new ErrorReply('EXECABORT Transaction discarded because of previous errors.');

export interface TransactionsSetup {
  readonly table: CommandTable;
  /** Runs a queued local command. */
  readonly runHere: RunQueued;
  /** Number of databases. */
  readonly databases: () => number;
}

/** MULTI, EXEC, DISCARD, WATCH and UNWATCH. */
export class Transactions implements LocalTransactions {
  readonly #setup: TransactionsSetup;
  #execWrite: DataCommand | undefined = undefined;

  constructor(setup: TransactionsSetup) {
    this.#setup = setup;
  }

  begin(session: Session): Reply {
    if (session.transaction !== null) return NESTED;
    session.transaction = new Transaction();
    return OK;
  }

  discard(session: Session): Reply {
    if (session.transaction === null) return DISCARD_WITHOUT_MULTI;
    session.forgetTransaction();
    return OK;
  }

  unwatch(session: Session): Reply {
    session.watches?.clear();
    return OK;
  }

  watch(session: Session, args: Args): Reply | Deferred {
    if (session.transaction !== null) return WATCH_INSIDE_MULTI;
    const keys = readStrings(args, 1);
    session.watches ??= new Watches();
    const { watches } = session;
    return new Internal({
      command: version,
      args: wordsOf([version.name, ...keys]),
      request: keys,
      receiver: () => new WatchReceiver(session, watches, keys),
      sent: () => {},
    });
  }

  exec(session: Session): Reply | Deferred {
    const { transaction, watches } = session;
    if (transaction === null) return EXEC_WITHOUT_MULTI;
    if (transaction.isAborted) {
      session.forgetTransaction();
      return ABORTED;
    }
    if (watches !== null && watches.pending > 0) return AFTER_EARLIER_COMMANDS;
    if (watches?.hasFailed === true) {
      session.forgetTransaction();
      return ABORTED;
    }
    const { places, request, words } = plan(session, transaction, this.#setup.databases());
    const isPlain = places.every((place) => place === 'step');
    if (request.steps.length === 0 && request.watches.length === 0) {
      session.forgetTransaction();
      return new ExecReceiver(session, places, this.#setup.runHere).receive([]);
    }
    // With a message it is an entry: that has its effect once, whatever happens to its way.
    const isRead = request.steps.every(({ command }) => {
      return command.kind === 'read' && !publishes(command);
    });
    const { table, runHere } = this.#setup;
    this.#execWrite ??= table.internal(EXEC_WRITE);
    const command = isRead ? table.internal(EXEC_READ) : this.#execWrite;
    words[0] = command.name;
    return new Internal({
      command,
      args: wordsOf(words),
      request,
      // Without a receiver the reply passes unchanged, and the client may go on sending meanwhile.
      receiver: isPlain ? null : () => new ExecReceiver(session, places, runHere),
      sent: () => session.forgetTransaction(),
    });
  }
}

interface Plan {
  readonly places: readonly Place[];
  readonly request: ExecRequest;
  /** The request as words, for the log and for other nodes. The first is left for the name. */
  readonly words: (string | Args)[];
}

/** Splits a transaction's commands into those for the leader and those answered here. */
function plan(session: Session, transaction: Transaction, databases: number): Plan {
  const watches = session.watches?.keys ?? [];
  const words: (string | Args)[] = ['', String(watches.length)];
  for (const { db, key, version } of watches) words.push(String(db), String(version), key);
  const places: Place[] = [];
  const steps: Step[] = [];
  let { db } = session;
  for (const queued of transaction.commands) {
    const { command, args } = queued;
    if (command.kind === 'local') {
      places.push(queued);
      db = selected(command, args, databases) ?? db;
      continue;
    }
    const request = command.parse(args);
    if (isError(request)) {
      places.push(request);
      continue;
    }
    places.push('step');
    steps.push({ db, command, request, words: args.count, bytes: args.totalSize(), source: args });
    words.push(String(db), String(args.count), args);
  }
  return { places, request: { watches, steps }, words };
}

/** The database that a queued SELECT selects. */
function selected(command: LocalCommand, args: Args, databases: number): number | undefined {
  const db = command.selects?.(args, databases);
  return db === undefined || isError(db) ? undefined : db;
}

function wordsOf(words: readonly (string | Args)[]): Args {
  const bytes = encodeCommand(words);
  const args = new Args();
  parseCommand(bytes, 0, bytes.length, args);
  return args;
}
