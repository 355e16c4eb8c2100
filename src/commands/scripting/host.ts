import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Message } from '../../keyspace/outbox.ts';
import { NEEDS_ENTRY } from '../../keyspace/trial/trial.ts';
import type { ScriptHost } from '../../lua/redis-library.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import type {
  CommandLookup,
  DataCommand,
  LocalCommand,
  RunContext,
  ScriptNode,
} from '../command.ts';
import { arityError, isAbove } from '../command-table.ts';
import { LockedOut, SLOT_LOCKED, scopeOf } from '../cross-group/scope.ts';
import { OOM } from '../errors.ts';
import { reachesLockedKey, TRY_AGAIN } from '../external/open-slots.ts';
import { missingTypeReason } from '../missing-types.ts';
import type { Renames } from '../policy/renames.ts';
import { NO_REPLICAS, scriptRenames, storedPolicy } from '../policy/stored.ts';
import { NON_LOCAL_KEY } from '../slots/errors.ts';
import { keysOfCommand } from '../slots/keys-of.ts';
import { reachesForeignKey } from '../slots/slot-of.ts';
import { runStep, StepContext } from '../step.ts';
import { type CallRules, rulesOf } from './call-rules.ts';
import { correctionFor, inPlaceRefund, replySteps, spendOnScript } from './costs.ts';
import { LOCAL_HANDLERS, NOT_ALLOWED, type ScriptSession } from './local-commands.ts';
import { receiversOf } from './subscribers.ts';

const UNKNOWN = new ErrorReply('ERR Unknown Redis command called from script');
const WRONG_ARITY = new ErrorReply('ERR Wrong number of args calling Redis command from script');
const WRONG_CHECK = new ErrorReply('ERR Wrong number of args for redis.acl_check_cmd()');
const ONLY_READS = new ErrorReply('ERR Write commands are not allowed from read-only scripts.');

/** For a call that is rejected or local; `runStep` charges the others. */
const CALL_STEPS = 500;
const WORD_STEPS = 100;
const ERROR_STEPS = 800;
/** In a transaction: for recording a change, and for undoing it if the script never ends. */
const UNDO_STEPS = 3000;
const LOG_STEPS = 300;
/** What a write returns in a dry run: a number is what most scripts can go on with. */
const DRY_WRITE = 1;

/** Ends a script that tries to write while it runs on a follower alone. */
export class NeedsLeader extends Error {
  override readonly name = 'NeedsLeader';
}

class ScriptContext extends StepContext {
  readonly isInScript = true;
}

/** The commands of one script: what it may call, and what that costs. */
export class CommandHost implements ScriptHost, ScriptSession {
  readonly context: StepContext;
  db: number;
  time: Reply = null;
  /** Of a script that reads, set while the group has locks. */
  declaredSlot: number = NO_SLOT;
  readonly #table: CommandLookup;
  readonly #mode: ScriptNode['mode'];
  readonly #isReadOnly: boolean;
  /** Memory is short, and the script has not written yet. After its first write it may finish. */
  #deniesOom: boolean;
  /** Not counted yet, because it may become the script's reply, which counts too. */
  #lastError: ErrorReply | null = null;
  readonly #isAnswered: boolean;
  readonly #renames: Renames | null;
  readonly #lacksReplicas: boolean;

  constructor(table: CommandLookup, context: RunContext, isReadOnly: boolean, allowsOom: boolean) {
    this.context = new ScriptContext(context, true);
    this.db = context.db.index;
    this.#table = table;
    this.#renames = scriptRenames(context.keyspace);
    this.#lacksReplicas = storedPolicy(context.keyspace, 'no-replicas') !== '';
    this.#mode = context.scriptNode?.mode ?? 'entry';
    this.#isReadOnly = isReadOnly;
    this.#deniesOom = context.isShort === true && !allowsOom;
    this.#isAnswered = context.isAnswered;
  }

  call(args: Args, isDiscarded = false): Reply {
    this.work(0);
    const scope = scopeOf(this.context.keyspace);
    const reply = this.#call(args, isDiscarded) ?? scope?.guess ?? null;
    if (!isDiscarded) scope?.receive(reply);
    this.context.budget.oweSteps(isError(reply) ? ERROR_STEPS : replySteps(reply));
    if (!isError(reply)) return reply;
    this.#chargeCall(args);
    this.#countError();
    this.#lastError = reply;
    return reply;
  }

  /** The script has ended with this reply. */
  finish(reply: Reply): void {
    if (this.#lastError === null) return;
    if (!isError(reply) || !reply.text.startsWith(this.#lastError.text)) this.#countError();
  }

  #countError(): void {
    if (this.#lastError === null || !this.#isAnswered) return;
    this.context.stopwatch?.scriptCatches?.(this.#lastError);
  }

  #chargeCall(args: Args): void {
    this.work(CALL_STEPS + args.count * WORD_STEPS + args.totalSize());
  }

  #resolve(args: Args): DataCommand | LocalCommand | ErrorReply {
    const found = this.#table.lookup(args);
    if (found === undefined) return this.#unknown(args);
    if (isAbove(found, this.context.keyspace.level)) return UNKNOWN;
    if (found.kind !== 'container') return found;
    const command = this.#table.resolve(args);
    if (!isError(command)) return command;
    return args.count === 1 ? WRONG_ARITY : UNKNOWN;
  }

  #unknown(args: Args): ErrorReply {
    const reason =
      this.context.keyspace.level < FIFTH_LEVEL ? null : missingTypeReason(args.string(0));
    return reason === null ? UNKNOWN : new ErrorReply(`${UNKNOWN.text}. ${reason}`);
  }

  #canonical(args: Args): Args | null {
    return this.#renames === null ? args : this.#renames.translate(args);
  }

  #call(given: Args, isDiscarded: boolean): Reply {
    const args = this.#canonical(given);
    if (args === null) return UNKNOWN;
    const command = this.#resolve(args);
    if (isError(command)) return command;
    const { stopwatch } = this.context;
    const rules = rulesOf(command);
    const refusal = this.#refusal(command, rules, args);
    if (refusal !== null) {
      stopwatch?.refuse?.(command, false);
      return refusal;
    }
    if (scopeOf(this.context.keyspace)?.skipsCall(isDiscarded) === true) {
      this.#chargeCall(args);
      return null;
    }
    stopwatch?.scriptCalls?.(command, args, this.db);
    if (command.kind !== 'local' && command.isOfNode !== true)
      return this.#data(command, rules, args);
    this.#chargeCall(args);
    const startedAt = stopwatch?.start(command, true) ?? 0;
    const reply = this.#local(command, args);
    stopwatch?.stop(command, startedAt, reply);
    return reply;
  }

  #refusal(command: DataCommand | LocalCommand, rules: CallRules, args: Args): ErrorReply | null {
    if (arityError(command, args) !== null) return WRONG_ARITY;
    if (!rules.isAllowed) return NOT_ALLOWED;
    const denial = this.context.rights === undefined ? null : this.#denial(command, args);
    if (denial !== null) {
      this.context.stopwatch?.scriptDenied?.(command, args);
      return new ErrorReply(`ERR ACL failure in script: ${denial}`);
    }
    if (command.kind === 'local') return null;
    if (this.context.keyspace.slots !== null) {
      const unreachable = this.#keyRefusal(command, args);
      if (unreachable !== null) return unreachable;
      if (reachesLockedKey(this.context.keyspace, this.db, command, args)) return TRY_AGAIN;
    }
    if (!rules.hasEffect) return null;
    if (this.#isReadOnly) return ONLY_READS;
    if (this.#mode === 'follower-read') throw new NeedsLeader();
    if (this.#lacksReplicas && command.flags.includes('write')) return NO_REPLICAS;
    return this.#deniesOom && command.flags.includes('denyoom') ? OOM : null;
  }

  /** In a command across groups no key is refused: one that is missing makes the script run again. */
  #keyRefusal(command: DataCommand, args: Args): ErrorReply | null {
    const { keyspace } = this.context;
    const { slots } = keyspace;
    if (slots === null) return null;
    const scope = scopeOf(keyspace);
    if (scope !== null) {
      scope.useCall(command, args, this.db);
      return null;
    }
    if (reachesForeignKey(keyspace, command, args, this.db)) return NON_LOCAL_KEY;
    const { ledger } = keyspace.crossGroup;
    if (!ledger.hasLocks || this.#mode === 'follower-read') return null;
    // The slot of its declared keys was checked before it began.
    const keys = keysOfCommand(command, args, this.db).map(({ db, key }) => slots.slotOf(db, key));
    const claim = {
      slots: keys.filter((slot) => slot !== this.declaredSlot),
      isShared: command.kind === 'read',
    };
    if (ledger.conflict(claim) === undefined) return null;
    // The lock may be gone by the time that an entry is applied.
    throw this.#mode === 'trial' ? NEEDS_ENTRY : new LockedOut('a slot is locked');
  }

  #denial(command: DataCommand | LocalCommand, args: Args): string | null {
    const { rights } = this.context;
    if (rights === undefined) return null;
    this.#chargeCall(args);
    const denial = rights.check(command, args);
    if (denial === null) return null;
    return denial.reason === 'command'
      ? `User ${rights.userName} has no permissions to run the '${command.name}' command`
      : `No permissions to access a ${denial.reason}`;
  }

  #data(command: DataCommand, rules: CallRules, args: Args): Reply {
    const { context } = this;
    if (this.#mode === 'dry-run' && rules.hasEffect) {
      this.#chargeCall(args);
      return DRY_WRITE;
    }
    if (command.kind === 'write') this.#deniesOom = false;
    if (command.kind === 'write' && this.#mode === 'entry') {
      const { checksum } = context.keyspace;
      for (let i = 1; i < args.count; i++)
        checksum.argument(args.buffer, args.start(i), args.end(i));
    }
    const request = command.parse(args);
    if (isError(request)) {
      context.stopwatch?.refuse?.(command, true);
      return request;
    }
    const words = args.count;
    const step = { db: this.db, command, request, words, bytes: args.totalSize(), source: args };
    const { budget } = context;
    const before = budget.spentSteps;
    const { journal } = context.db;
    const journaled = journal?.bytes;
    const { bytes } = context.keyspace;
    const reply = runStep(context, step);
    if (this.#hasMetLock(reply)) throw new LockedOut('a slot is locked');
    if (rules.correction !== undefined)
      budget.oweSteps(
        correctionFor(rules.correction, step, context.db, budget.spentSteps - before),
      );
    if (context.keyspace.bytes === bytes)
      budget.oweSteps(-inPlaceRefund(budget.spentSteps - before));
    if (journal?.bytes !== journaled) budget.oweSteps(UNDO_STEPS);
    return rules.publishes ? receiversOf(context, request as Message) : reply;
  }

  /** A flush or a search needs all slots. Its TRYAGAIN promises that the script has changed nothing. */
  #hasMetLock(reply: Reply): boolean {
    if (!isError(reply) || reply.text !== SLOT_LOCKED.text) return false;
    return this.#mode === 'entry' && this.context.keyspace.level >= FIFTH_LEVEL;
  }

  #local(command: DataCommand | LocalCommand, args: Args): Reply {
    const handler = LOCAL_HANDLERS.get(command.name);
    // The log's subscribers are brought up to date only ahead of entries.
    const isOutdated = this.#mode !== 'entry' && command.group === 'pubsub';
    if (handler !== undefined && !isOutdated) return handler(this, args);
    const { keyspace, scriptNode } = this.context;
    const answer = scriptNode?.answer(command, args, this.db);
    if (command.kind === 'local') return answer === undefined ? unforeseen(command) : answer;
    // OBJECT IDLETIME or FREQ: the key may have come or gone since the leader looked.
    return keyspace.database(this.db).has(args.string(2)) ? (answer ?? 0) : null;
  }

  allows(given: Args): boolean | ErrorReply | null {
    this.#chargeCall(given);
    const args = this.#canonical(given);
    if (args === null) return null;
    const command = this.#resolve(args);
    if (isError(command)) return command === WRONG_ARITY ? WRONG_CHECK : null;
    if (arityError(command, args) !== null) return WRONG_CHECK;
    return this.#denial(command, args) === null;
  }

  work(steps: number): void {
    spendOnScript(this.context.budget, steps);
  }

  steps(): number {
    return this.context.budget.spentSteps;
  }

  log(level: number, text: string): void {
    this.work(LOG_STEPS);
    if (scopeOf(this.context.keyspace)?.hasMissed === true) return;
    this.context.stopwatch?.scriptLogs?.(level, text);
  }

  /** An entry's generator depends on its index alone; the hash seed makes clusters differ. */
  seed(): number {
    const { hash } = this.context.keyspace;
    const secret = hash.of(`seed ${this.context.random().uint32()}`);
    return hash.of(`seed ${secret}`) >>> 0;
  }
}

function unforeseen({ name }: LocalCommand): ErrorReply {
  return new ErrorReply(
    `ERR the leader could not predict this call of '${name}'. Give it literal arguments, or use EVAL_RO`,
  );
}
