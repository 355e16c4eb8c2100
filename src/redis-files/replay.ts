import { FOURTH_LEVEL, NEWEST_LEVEL } from '../base/feature-level.ts';
import { asUnixMs } from '../base/ids.ts';
import { refusalOf } from '../budget/budget.ts';
import { arityError } from '../commands/command-table.ts';
import { isExpectAbsent } from '../commands/follow/expect-absent.ts';
import { readSourceItem, resolveForSource } from '../commands/follow/source-stream.ts';
import {
  deliveryTime,
  hasFailed,
  namesDeadline,
  withoutIdleLimit,
} from '../commands/load/source-command.ts';
import type { Renames } from '../commands/policy/renames.ts';
import { isAboutIndexes } from '../commands/search/replication/changes.ts';
import { demand } from '../keyspace/rdb/malformed.ts';
import { Args } from '../resp/args.ts';
import { type ErrorReply, isError, OK } from '../resp/reply.ts';
import { AofReader } from './aof-reader.ts';
import { noSuchDatabase } from './check.ts';
import {
  FileProblem,
  type Leniency,
  located,
  type Place,
  placeText,
  printable,
  quoted,
  unsupported,
} from './problem.ts';
import { NO_TIME, type Scratch } from './scratch.ts';
import { FileCatalog } from './search/file-catalog.ts';
import type { SkipFilter } from './skip-filter.ts';
import { Truncated, type Window } from './window.ts';

/** Bytes of commands between two pauses. */
const STEP_BYTES: number = 32 * 1024;
const MAX_SHOWN_CHARS = 200;

export interface ReplaySetup extends Leniency {
  readonly file: string;
  readonly renames: Renames;
  /** Its last command may be incomplete, as after a crash. */
  readonly mayBeTorn: boolean;
  /** For commands that count from the present. */
  readonly now: number;
  /** In seconds since the epoch: the replay ends at the first annotation with a later time. */
  readonly until: number;
  /** A balsa has run these commands, so its JSON paths mean what they meant there, also at older levels. */
  readonly isFromBalsa?: boolean;
  /** Knows the keys that were skipped so far, if any may be. */
  readonly filter?: SkipFilter | undefined;
}

interface Queued {
  readonly args: Args;
  readonly offset: number;
}

/** Runs the commands of one append-only file. */
export class Replay {
  readonly #reader: AofReader;
  readonly #scratch: Scratch;
  readonly #setup: ReplaySetup;
  readonly #catalog: FileCatalog;
  #db = 0;
  /** An open transaction: where it began, and its commands. */
  #multi: { readonly offset: number; readonly queued: Queued[] } | null = null;

  constructor(
    window: Window,
    scratch: Scratch,
    setup: ReplaySetup,
    catalog: FileCatalog = new FileCatalog(setup),
  ) {
    this.#catalog = catalog;
    this.#reader = new AofReader(window);
    this.#scratch = scratch;
    this.#setup = setup;
  }

  /** The time of the last annotation that was read, in seconds since the epoch. */
  get time(): number | null {
    return this.#reader.time;
  }

  /** That of the one before it. */
  get previousTime(): number | null {
    return this.#reader.previousTime;
  }

  /** That of the first one. */
  get firstTime(): number | null {
    return this.#reader.firstTime;
  }

  /** It has ended before the first write that is later than wanted. */
  get isCut(): boolean {
    return (this.#reader.time ?? 0) > this.#setup.until;
  }

  /** Runs some more. False at the end. Throws a `FileProblem`. */
  step(): boolean {
    const reader = this.#reader;
    const { file, mayBeTorn, warn, renames } = this.#setup;
    try {
      for (const until = reader.offset + STEP_BYTES; reader.offset < until; ) {
        const hasMore = reader.next();
        if (this.isCut) return false;
        if (hasMore) this.#take(renames.fromSource(reader.args), reader.offset);
        else if (this.#multi === null) return false;
        else throw new Truncated();
      }
      return true;
    } catch (error) {
      if (!(error instanceof Truncated)) throw located(error, { file, offset: reader.offset });
      if (this.isCut) return false;
      const place = { file, offset: this.#multi?.offset ?? reader.offset };
      if (!mayBeTorn) throw located(error, place);
      const what = this.#multi === null ? 'command' : 'transaction';
      warn(`${placeText(place)}: the file ends inside this ${what}, which is left out`);
      return false;
    }
  }

  #take(args: Args, offset: number): void {
    const multi = this.#multi;
    if (args.is(0, 'MULTI')) {
      demand(multi === null, 'MULTI inside a transaction');
      this.#multi = { offset, queued: [] };
    } else if (args.is(0, 'EXEC')) {
      demand(multi !== null, 'EXEC without MULTI');
      this.#multi = null;
      for (const one of multi.queued) this.#runOrSkip(one.args, one.offset);
    } else if (multi !== null) multi.queued.push({ args: args.copy(), offset });
    else this.#runOrSkip(args, offset);
  }

  /** Only the final dataset counts, so a transaction may be skipped in part. */
  #runOrSkip(args: Args, offset: number): void {
    const { filter } = this.#setup;
    const isJudged = filter !== undefined && !isAboutIndexes(args);
    const verdict = isJudged
      ? filter.judge(args, readSourceItem(this.#scratch.table, args), this.#db)
      : undefined;
    filter?.complete();
    const changes = filter?.take()?.changes ?? [];
    if (verdict?.kind === 'halt')
      throw new FileProblem(`${placeText(this.#place(offset))}: ${verdict.why}`);
    if (verdict?.kind !== 'skip') {
      this.#run(args, offset);
      return;
    }
    for (const words of verdict.instead) this.#run(Args.of(words), offset);
    const key = changes.find((change) => change.kind === 'add')?.name ?? args.string(1);
    unsupported(
      this.#setup,
      { ...this.#place(offset), key },
      `the command ${quoted(args.string(0))}`,
    );
  }

  #run(given: Args, offset: number): void {
    const scratch = this.#scratch;
    if (isAboutIndexes(given)) {
      this.#catalog.takeCommand(given, this.#db, this.#place(offset));
      return;
    }
    const command = resolveForSource(scratch.table, given);
    if (isError(command)) {
      this.#refuse(given, offset, null);
      return;
    }
    const { name } = command;
    const wrong = arityError(command, given);
    if (wrong !== null) this.#refuse(given, offset, wrong);
    else if (name === 'select') this.#select(given, offset);
    else if (command.kind === 'local') {
      if (name !== 'ping') this.#refuse(given, offset, null);
    } else {
      const args = withoutIdleLimit(name, given);
      scratch.begin(
        this.#db,
        namesDeadline(name, args)
          ? NO_TIME
          : asUnixMs(Math.max(this.#setup.now, deliveryTime(name, args))),
      );
      const isLenient = command.group === 'json' && this.#setup.isFromBalsa === true;
      if (isLenient) scratch.keyspace.level = FOURTH_LEVEL;
      const request = command.parse(args);
      let reply: unknown;
      try {
        reply = isError(request) ? request : command.run(scratch, request);
      } catch (error) {
        reply = refusalOf(error);
      }
      scratch.keyspace.level = NEWEST_LEVEL;
      if (reply === OK && (name === 'flushall' || (name === 'flushdb' && this.#db === 0)))
        this.#catalog.takeFlush();
      if (!hasFailed(reply)) return;
      if (isExpectAbsent(args))
        throw new FileProblem(`${placeText(this.#place(offset))}: ${args.string(2)}`);
      // Redis before 7.0 logged a script also if it failed after a write.
      if (command.runsOthers !== true) this.#refuse(args, offset, reply);
      else this.#setup.warn(`${placeText(this.#place(offset))}: a script failed: ${shown(reply)}`);
    }
  }

  #select(args: Args, offset: number): void {
    demand(/^\d{1,10}$/.test(args.string(1)), 'SELECT without a number');
    const { count } = this.#scratch.keyspace;
    this.#db = Number(args.string(1));
    if (this.#db >= count) throw noSuchDatabase(this.#place(offset), this.#db, count);
  }

  #refuse(args: Args, offset: number, error: ErrorReply | null): void {
    const key = args.count > 1 ? args.string(1) : undefined;
    const what = `the command ${quoted(args.string(0))}`;
    const why = error === null ? what : `${what} in this form (${shown(error)})`;
    unsupported(this.#setup, { ...this.#place(offset), key }, why);
  }

  #place(offset: number): Place {
    return { file: this.#setup.file, offset };
  }
}

function shown({ text }: ErrorReply): string {
  return printable(text.slice(0, MAX_SHOWN_CHARS));
}
