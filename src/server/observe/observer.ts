import type { Logger } from '../../base/logger.ts';
import type { DataCommand, LocalCommand, Stopwatch } from '../../commands/command.ts';
import { decodeHead, isPart } from '../../commands/cross-group/format.ts';
import { exists } from '../../commands/keys/exists.ts';
import type { LocalObserver, TimesOfCommand } from '../../commands/observer.ts';
import { EXEC_UNTIL_WAIT } from '../../commands/transactions/exec.ts';
import { unwrapped } from '../../commands/transactions/wrappers.ts';
import type { Config } from '../../config/config.ts';
import type { Settings } from '../../config/settings.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';
import { type ClientEvent, MEASURE, MONITOR, NO_TOUCH, TRACK } from '../session/observation.ts';
import { PendingReply, Session } from '../session/session.ts';
import { addressOf } from './address.ts';
import { auditText } from './audit.ts';
import { decodeCommand, execWords, stepAt, stepStarts } from './carried.ts';
import { modesOf } from './client-modes.ts';
import { CommandLog } from './command-log.ts';
import { CommandTime } from './command-time.ts';
import { Delays } from './delays.ts';
import { type Caller, Execution } from './execution.ts';
import { LargeCommands } from './large-commands.ts';
import { LongTurns, reportCommand } from './long-turns.ts';
import { Monitors, monitoredWords } from './monitors.ts';
import { ScriptLog } from './script-log.ts';
import { Tentative } from './tentative.ts';
import { excerptOf, shortened, transactionOf } from './words.ts';

const NOT_MEASURED = -1;
/** If the slow log's threshold is below this many microseconds, every command is measured. */
const SHORTEST_SLOW = 1000;

/** At least this many slow commands of one script or transaction are kept, the latest ones. */
const MAX_SLOW_INSIDE = 1024;

type Runnable = DataCommand | LocalCommand;

/** A slow command of a script, with its arguments, or of a transaction, with its position. */
interface SlowInside {
  readonly microseconds: number;
  readonly what: readonly string[] | number;
}

export interface ObserverHost {
  readonly world: World;
  readonly config: Config;
  readonly logger: Logger;
  readonly node: { readonly replica: Replica | null };
  readonly pubsub: {
    readonly tracking: { hasRead(session: Session, command: Runnable, args: Args): void };
  };
  readonly access: { deniedInScript(session: Session, command: Runnable, args: Args): void };
  readonly statistics: { countError(reply: ErrorReply): void };
}

/** Watches the commands that this node runs: its clients', and those in the log. */
export class Observer implements Stopwatch, LocalObserver {
  readonly slowLog: CommandLog;
  readonly large: LargeCommands;
  readonly delays: Delays;
  readonly longTurns: LongTurns = new LongTurns();
  readonly monitors: Monitors;
  readonly execution: Execution = new Execution();
  /** Values that UNLINK or an asynchronous flush has left to the garbage collector. */
  lazilyFreed = 0;
  hasUsedLua = false;
  /** Called with each administrative command that was accepted, and who sent it. */
  onAudit: (text: string, author: string) => void = () => {};
  /** The audited command that has just run. {@link explain} then brings its arguments. */
  #audited: { readonly name: string; readonly isSlow: boolean } | null = null;
  readonly #host: ObserverHost;
  readonly #world: World;
  readonly #scriptLog: ScriptLog;
  #slowInside: SlowInside[] = [];
  /** The thresholds of the slow log and the latency monitor, in microseconds. */
  #slowFrom = Number.POSITIVE_INFINITY;
  #delayedFrom = Number.POSITIVE_INFINITY;
  #isDistributed = true;
  #times: Map<Runnable, CommandTime> = new Map();
  /** Caches the last lookup in `#times`, because the next command is mostly the same. */
  #command: Runnable | null = null;
  #time: CommandTime | null = null;
  #microseconds = 0;
  #addedMicroseconds = 0;
  /** Set during a run that may be repeated. */
  #tentative: Tentative | null = null;

  constructor(host: ObserverHost) {
    const { world, config, logger } = host;
    const { settings } = config;
    this.#host = host;
    this.#world = world;
    this.#scriptLog = new ScriptLog(logger, world.clock);
    this.slowLog = new CommandLog(() => settings.slowlogMaxLen);
    this.large = new LargeCommands(config, world.clock);
    this.delays = new Delays(settings);
    this.monitors = new Monitors(settings, () => world.clock.wall());
    this.#configure(settings);
    config.onChange(() => this.#configure(settings));
  }

  /** How much of a command the slow log keeps. */
  get #kept(): [words: number, bytes: number] {
    const { settings } = this.#host.config;
    return [settings.slowlogEntryMaxArgc, settings.slowlogEntryMaxStringLen];
  }

  /** Caches the settings, because looking them up by name for every command takes too long. */
  #configure(settings: Settings): void {
    const { slowlogLogSlowerThan: slow, latencyMonitorThreshold: delayed } = settings;
    this.#slowFrom = slow < 0 ? Number.POSITIVE_INFINITY : slow;
    this.#delayedFrom = delayed === 0 ? Number.POSITIVE_INFINITY : delayed * 1000;
    this.#isDistributed = settings.latencyTracking;
  }

  #of(command: Runnable): CommandTime {
    if (command === this.#command && this.#time !== null) return this.#time;
    let time = this.#times.get(command);
    if (time === undefined) {
      time = new CommandTime(command);
      this.#times.set(command, time);
      this.hasUsedLua ||= command.group === 'scripting';
    }
    this.#command = command;
    this.#time = time;
    return time;
  }

  expectedMicroseconds(command: Runnable): number {
    return this.#of(command).expected;
  }

  /** A dataset command has arrived: notes what will be needed when it runs, here or at the leader. */
  prepare(pending: Caller, args: Args): void {
    const { session, command } = pending;
    let observation = modesOf(session);
    if (this.#slowFrom < SHORTEST_SLOW) observation |= MEASURE;
    if (this.monitors.isOn && session.remote === null) observation |= MONITOR;
    pending.observation = observation;
    // The slow log takes the arguments of a write from its entry.
    const mayBeSlow =
      command.kind === 'read' &&
      ((observation & MEASURE) !== 0 || command.arity < 0 || !this.#of(command).isFast);
    if (mayBeSlow || this.large.needsArguments || (observation & TRACK) !== 0)
      pending.observed = encodeArgs(args);
  }

  enter(from: object | null, index: number, isReplay: boolean): void {
    this.execution.begin(from instanceof PendingReply ? from : null, index, isReplay);
  }

  /** {@link prepare} and {@link enter} for a read that is answered as it arrives. */
  enterNow(session: Session, command: DataCommand, args: Args): void {
    const caller: Caller = { session, command, observation: 0, observed: null };
    this.prepare(caller, args);
    this.execution.begin(caller, 0, false);
  }

  leave(): void {
    if ((this.execution.observation & NO_TOUCH) !== 0) this.#suspendAccesses(false);
    this.execution.end();
    if (this.#slowInside.length > 0) this.#slowInside = [];
  }

  get isTentative(): boolean {
    return this.#tentative !== null;
  }

  /** Until {@link endTentative}, nothing shows in statistics, logs or MONITOR. */
  beginTentative(): void {
    this.#tentative = new Tentative();
  }

  endTentative(isKept: boolean): void {
    const tentative = this.#tentative;
    this.#tentative = null;
    if (tentative === null || !isKept) return;
    tentative.keep(this.#isDistributed);
    const { pending } = this.execution;
    if (pending !== null) pending.session.scriptCommands += tentative.scriptCommands;
  }

  #report(report: () => void): void {
    if (this.#tentative === null) report();
    else this.#tentative.defer(report);
  }

  #suspendAccesses(isSuspended: boolean): void {
    const { replica } = this.#host.node;
    if (replica !== null) replica.keyspace.accesses.isSuspended = isSuspended;
  }

  /** Most calls of fast commands are not timed: reading the clock twice would cost a pipelined SET 3 %. */
  start(command: Runnable, isSmall: boolean): number {
    const { execution } = this;
    const time = this.#of(command);
    if (time.isExec) execution.steps = 0;
    else if (execution.steps >= 0 && command !== execution.scriptCommand) execution.steps++;
    if ((execution.observation & NO_TOUCH) !== 0) this.#suspendAccesses(command.name !== 'touch');
    const mustMeasure = this.#slowFrom < SHORTEST_SLOW || (execution.observation & MEASURE) !== 0;
    if (isSmall && time.isFast && time.isTypical && !mustMeasure) return NOT_MEASURED;
    return this.#world.clock.microseconds();
  }

  stop(command: Runnable, startedAt: number, reply: unknown): boolean {
    const { execution } = this;
    const time = this.#of(command);
    const counts = this.#tentative?.of(time) ?? time;
    counts.calls++;
    if (isError(reply)) counts.failed++;
    if (time.isExec) execution.steps = -1;
    const scriptArgs = command === execution.scriptCommand ? execution.scriptArgs : null;
    execution.scriptCommand = null;
    if ((execution.observation & TRACK) !== 0 && scriptArgs === null) {
      this.#track(command, execution.args());
    }
    if (startedAt < 0) {
      if (counts === time) time.skip();
      return false;
    }
    const isSlow = this.#measure(command, startedAt, scriptArgs);
    this.#audited = time.isAudited && !isError(reply) ? { name: command.name, isSlow } : null;
    return isSlow || this.#audited !== null;
  }

  /** Whether the command was slow, by this node's threshold or by that of its client's node. */
  #measure(command: Runnable, startedAt: number, scriptArgs: Args | null): boolean {
    const { pending, steps } = this.execution;
    const ran = this.#world.clock.microseconds() - startedAt;
    const took = ran + this.#addedMicroseconds;
    this.#addedMicroseconds = 0;
    if (this.#tentative === null) this.#of(command).measured(took, this.#isDistributed);
    else this.#tentative.measured(this.#of(command), took);
    if (scriptArgs === null && steps <= 0) {
      pending?.session.share.ran(took);
      if (ran >= SHORTEST_SLOW) reportCommand(this.#world, command.name, ran / 1000);
    }
    if (took >= this.#delayedFrom) {
      const kind = command.flags.includes('fast') ? 'fast-command' : 'command';
      this.#noteDelay(kind, took / 1000);
    }
    const slowFrom = Math.min(this.#slowFrom, pending?.session.remote?.slowFrom ?? this.#slowFrom);
    if (took < slowFrom || command.flags.includes('skip_slowlog')) return false;
    this.#microseconds = took;
    if (scriptArgs !== null || steps > 0) {
      const what = scriptArgs === null ? steps - 1 : excerptOf(scriptArgs, ...this.#kept);
      const count = this.#slowInside.push({ microseconds: took, what });
      if (count >= 2 * MAX_SLOW_INSIDE) this.#slowInside.splice(0, MAX_SLOW_INSIDE);
    }
    return true;
  }

  #noteDelay(kind: 'fast-command' | 'command', milliseconds: number): void {
    this.#report(() => this.delays.note(kind, milliseconds, this.#world.clock.wall()));
  }

  #track(command: Runnable, args: Args | undefined): void {
    const { pending } = this.execution;
    if (pending === null || args === undefined) return;
    this.#host.pubsub.tracking.hasRead(pending.session, command, args);
  }

  lends(keys: readonly { readonly key: string }[]): void {
    if ((this.execution.observation & TRACK) !== 0)
      this.#track(exists, Args.of([exists.name, ...keys.map(({ key }) => key)]));
  }

  scriptCalls(command: Runnable, args: Args, db: number): void {
    const { execution } = this;
    execution.scriptCommand = command;
    execution.scriptArgs = args;
    if (execution.pending === null) return;
    const { session, observation } = execution.pending;
    (this.#tentative ?? session).scriptCommands++;
    if ((observation & TRACK) !== 0) this.#track(command, args);
    if ((observation & MONITOR) !== 0) this.#showCall(session, db, monitoredWords(args));
  }

  #showCall({ remote }: Session, db: number, words: readonly string[]): void {
    this.#report(() => {
      if (remote === null) this.monitors.showLine(db, 'lua', words);
      else remote.report({ kind: 'script-call', db, words });
    });
  }

  scriptDenied(command: Runnable, args: Args): void {
    const { pending } = this.execution;
    if (pending === null) return;
    const kept = Args.of(args.strings());
    this.#report(() => this.#host.access.deniedInScript(pending.session, command, kept));
  }

  scriptLogs(level: number, text: string): void {
    if (!this.execution.isReplay) this.#report(() => this.#scriptLog.write(level, text));
  }

  scriptCatches(error: ErrorReply): void {
    if (this.execution.pending !== null)
      this.#report(() => this.#host.statistics.countError(error));
  }

  addDuration(microseconds: number): void {
    this.#addedMicroseconds = microseconds;
  }

  freesLazily(values: number): void {
    this.lazilyFreed += values;
  }

  explain(words: Args | readonly string[], from: object | null): void {
    this.#report(() => this.#explain(words, from));
  }

  #explain(words: Args | readonly string[], from: object | null): void {
    const pending = from instanceof PendingReply ? from : null;
    const session = from instanceof Session ? from : (pending?.session ?? null);
    if (this.#audited !== null) {
      const { name, isSlow } = this.#audited;
      this.#audited = null;
      if (words instanceof Args && session !== null) this.#audit(name, words, session);
      if (!isSlow) return;
    }
    const kept =
      words instanceof Args ? null : (this.execution.pending?.observed ?? pending?.sent ?? null);
    const given = kept === null ? words : decodeCommand(kept);
    if (given instanceof Args) this.#explainArgs(unwrapped(given), session);
    else this.#logSlow(shortened(given, ...this.#kept), this.#microseconds, session);
  }

  #audit(name: string, args: Args, session: Session): void {
    const text = auditText(name, args);
    const user = Buffer.from(session.user, 'latin1').toString('utf8');
    if (text !== null) this.onAudit(text, `${user} at ${addressOf(session)}`);
  }

  /** A transaction has a line of its own only if it was slow and none of its commands was. */
  #explainArgs(args: Args, session: Session | null): void {
    const inside = this.#slowInside.splice(0);
    const transaction = execWords(args);
    const starts = transaction !== null && inside.length > 0 ? stepStarts(transaction) : [];
    const stepWords = (at: number | undefined): string[] =>
      transaction === null || at === undefined
        ? []
        : shortened(stepAt(transaction, at).strings(), ...this.#kept);
    for (const { what, microseconds } of inside)
      this.#logSlow(
        typeof what === 'number' ? stepWords(starts[what]) : what,
        microseconds,
        session,
      );
    // Pops that share an entry are no transaction.
    if (transaction !== null && (inside.length > 0 || args.string(0) === EXEC_UNTIL_WAIT)) return;
    const words = transaction
      ? transactionOf(transaction, ...this.#kept)
      : excerptOf(args, ...this.#kept);
    const head = isPart(args.string(0)) ? decodeHead(args.string(1)) : null;
    // A cross-group read without steps is an internal probe, and a batch is a pipeline, not a transaction.
    if (head?.call === 'read' && words.length === 1) return;
    if (head?.isBatch === true) words[0] = 'PIPELINE';
    this.#logSlow(words, this.#microseconds, session);
  }

  #logSlow(words: readonly string[], took: number, session: Session | null): void {
    const microseconds = Math.round(took);
    const { index } = this.execution;
    const remote = session?.remote ?? null;
    if (remote !== null && took >= remote.slowFrom) {
      remote.report({ kind: 'slow', words, microseconds, index });
    }
    if (took < this.#slowFrom) return;
    this.slowLog.add({
      time: Math.floor(this.#world.clock.wall() / 1000),
      amount: microseconds,
      words,
      address: session === null ? '?:0' : addressOf(session),
      clientName: session?.name ?? '',
      index: session === null ? index : 0,
    });
  }

  /** Counts a command that ran on another node for a client here, and never runs here. `took` is in ms. */
  ranElsewhere(command: Runnable, took: number, hasFailed: boolean): void {
    const time = this.#of(command);
    time.calls++;
    if (hasFailed) time.failed++;
    time.measured(Math.round(took * 1000), this.#isDistributed);
  }

  /** The leader reports a slow command of a client of this node. */
  wasSlow(session: Session | null, event: Extract<ClientEvent, { kind: 'slow' }>): void {
    if (event.index > 0) this.slowLog.supersede(event.index);
    this.#logSlow(event.words, event.microseconds, session);
  }

  /** Counts a command that does not run: as failed if its arguments are invalid, otherwise as rejected. */
  refuse(command: Runnable, isMisread: boolean): void {
    const time = this.#of(command);
    const counts = this.#tentative?.of(time) ?? time;
    if (!isMisread) {
      counts.rejected++;
      return;
    }
    counts.calls++;
    counts.failed++;
    if (counts === time) time.skip();
  }

  /** Yields the statistics of each command that was called or rejected, in the order of first use. */
  *commands(): Iterable<readonly [name: string, time: CommandTime]> {
    for (const [{ name }, time] of this.#times) {
      // No client has asked for that entry, and its commands count by themselves.
      if (time.calls + time.rejected > 0 && name !== EXEC_UNTIL_WAIT) yield [name, time];
    }
  }

  times(): ReadonlyMap<string, TimesOfCommand> {
    const times = new Map<string, TimesOfCommand>();
    for (const [name, time] of this.commands()) {
      const distribution = time.distribution()?.cumulative();
      if (distribution !== undefined) times.set(name, { calls: time.calls, distribution });
    }
    return times;
  }

  /** Implements CONFIG RESETSTAT. The slow log and the latency monitor have reset commands of their own. */
  reset(): void {
    this.lazilyFreed = 0;
    this.#times = new Map();
    this.#command = null;
    this.#time = null;
  }
}
