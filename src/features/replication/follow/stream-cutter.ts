import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import { sharedLevel } from '../../../commands/definitions/older-groups.ts';
import { idIn } from '../../../commands/feed/ancestry.ts';
import type { SkippedList, Skips } from '../../../commands/follow/skipped.ts';
import { readSourceItem, type SourceItem } from '../../../commands/follow/source-stream.ts';
import { missingTypeWrittenBy } from '../../../commands/missing-types.ts';
import type { Renames } from '../../../commands/policy/renames.ts';
import { isAboutIndexes, refusalOfChange } from '../../../commands/search/replication/changes.ts';
import { reachesForeignKey } from '../../../commands/slots/slot-of.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { printable, quoted } from '../../../redis-files/problem.ts';
import { SkipFilter } from '../../../redis-files/skip-filter.ts';
import { cutIn, timeIn } from '../../../redis-files/source-protocol.ts';
import { Args } from '../../../resp/args.ts';
import { encodeArgs, encodeCommand } from '../../../resp/command-encoder.ts';
import { CommandParser } from '../../../resp/command-parser.ts';
import { DEFAULT_PARSER_LIMITS } from '../../../resp/parser-limits.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';

const AFTER_MIXING =
  'Avoid that at the source; REPLICAOF host port SKIP-UNSUPPORTED copies everything again';
const MARK: SourceItem = { kind: 'mark' };

/** A transaction is one entry, which must fit a frame between nodes. */
const MAX_TRANSACTION_BYTES: number = 1000 * 1000 * 1000;

/** Whole commands and transactions, and the offsets of the stream around them. */
export interface Batch {
  readonly from: number;
  readonly to: number;
  readonly commands: Buffer;
  /** As a `Position` has them. */
  readonly cursor?: string;
  readonly time?: number;
  /** Set once the stream has told a new id. */
  readonly id?: string;
  readonly skips?: Skips | undefined;
}

interface CutterSetup {
  readonly table: CommandTable;
  readonly renames: Renames;
  readonly settings?: { readonly replicaSearchIndexes: boolean };
  /** Set if the stream has cuts: where it begins. Batches then end only at cuts. */
  readonly cursor?: string | undefined;
  /** The keys of other groups are passed on to those. */
  readonly takesAllSlots?: boolean;
  /** Set if what balsa lacks is to be skipped: what was so far. The cutter changes this list. */
  readonly skipped?: SkippedList | undefined;
}

/** Hears of each command that is accepted. */
type Seen = (item: SourceItem, args: Args) => void;

/** Cuts a source's stream into what may be an entry. Every command in it is known to parse. */
export class StreamCutter {
  /** Why the stream cannot be followed beyond what {@link take} gives; null: it can. */
  obstacle: string | null = null;
  /** No option gets past the obstacle, so only a full synchronization can. */
  needsFullSync = false;
  /** The last request for a cut that the source has answered. */
  answered = 0;
  readonly #takesAllSlots: boolean;
  #cursor: string | undefined;
  /** The last time that the source has told, and the last in what is complete. */
  #toldTime: number | null = null;
  #time: number | null = null;
  #id: string | null = null;
  readonly #table: CommandTable;
  readonly #renames: Renames;
  readonly #settings: CutterSetup['settings'];
  readonly #keyspace: Keyspace;
  readonly #seen: Seen;
  readonly #filter: SkipFilter | undefined;
  readonly #parser: CommandParser = new CommandParser(DEFAULT_PARSER_LIMITS);
  readonly #args: Args = new Args();
  /** Offsets: where the next batch begins, where it would end, and the end of all bytes. */
  #from: number;
  #to: number;
  #pushed: number;
  #commands: Buffer[] = [];
  /** How many of them are complete: the rest are an open transaction. */
  #complete = 0;
  #isInTransaction = false;
  /** The database that the source has selected. */
  #db: number;

  constructor(
    { table, renames, settings, cursor, takesAllSlots = false, skipped }: CutterSetup,
    keyspace: Keyspace,
    offset: number,
    seen: Seen,
    db = 0,
  ) {
    this.#table = table;
    this.#cursor = cursor;
    this.#takesAllSlots = takesAllSlots;
    this.#renames = renames;
    this.#settings = settings;
    this.#keyspace = keyspace;
    this.#seen = seen;
    this.#filter = skipped && new SkipFilter(skipped, AFTER_MIXING);
    this.#db = db;
    this.#from = offset;
    this.#to = offset;
    this.#pushed = offset;
  }

  /** The offset at which the last batch has ended. */
  get taken(): number {
    return this.#from;
  }

  /** Bytes of the stream that the next batch covers. */
  get ready(): number {
    return this.#to - this.#from;
  }

  push(chunk: Buffer): void {
    const parser = this.#parser;
    this.#pushed += chunk.length;
    parser.push(chunk);
    while (this.obstacle === null) {
      const status = parser.next(this.#args);
      if (status === 'more') return;
      const problem = status === 'error' ? printable(parser.error) : this.#command(this.#args);
      if (problem !== null) this.obstacle = `after offset ${this.#to}: ${problem}`;
    }
  }

  take(): Batch {
    const commands = Buffer.concat(this.#commands.slice(0, this.#complete));
    const batch = {
      from: this.#from,
      to: this.#to,
      commands,
      ...(this.#filter !== undefined && { skips: this.#filter.take() }),
      ...(this.#id !== null && { id: this.#id }),
      ...(this.#cursor !== undefined && { cursor: this.#cursor }),
      ...(this.#time !== null && this.#keyspace.level >= FOURTH_LEVEL && { time: this.#time }),
    };
    this.#commands = this.#commands.slice(this.#complete);
    this.#complete = 0;
    this.#from = this.#to;
    return batch;
  }

  /** Returns what is wrong with it, or null. */
  #command(given: Args): string | null {
    const args = this.#renames.fromSource(given);
    const isIgnored = this.#settings?.replicaSearchIndexes === false && isAboutIndexes(args);
    const item = isIgnored ? MARK : this.#read(args);
    const verdict = this.#filter?.judge(args, item, this.#db);
    if (verdict?.kind === 'halt') {
      this.needsFullSync = true;
      return verdict.why;
    }
    if (verdict?.kind === 'skip') {
      for (const words of verdict.instead) this.#commands.push(encodeCommand(words));
      return this.#accept(MARK, args);
    }
    return isError(item) ? cannotRun(args, item) : this.#accept(item, args);
  }

  #accept(item: SourceItem, args: Args): string | null {
    if (item.kind === 'select' && item.db >= this.#keyspace.count) {
      return `it uses database ${item.db}, which this cluster lacks`;
    }
    if (item.kind === 'select') this.#db = item.db;
    if (
      item.kind === 'run' &&
      !this.#takesAllSlots &&
      reachesForeignKey(this.#keyspace, item.command, args, this.#db)
    ) {
      const what = `${quoted(args.string(0))} on ${quoted(args.string(1))}`;
      return `${what} is for a slot that this group does not serve`;
    }
    const end = this.#pushed - this.#parser.buffered;
    if (end - this.#to > MAX_TRANSACTION_BYTES) return 'a transaction of more than 1 GB';
    if (item.kind === 'run' || item.kind === 'select') this.#commands.push(encodeArgs(args));
    else if (item.kind !== 'mark') this.#isInTransaction = item.kind === 'multi';
    this.#seen(item, args);
    if (item.kind === 'mark') this.#toldTime = timeIn(args) ?? this.#toldTime;
    if (this.#isInTransaction || !this.#mayEndAt(args)) return null;
    if (item.kind === 'mark') this.#id = idIn(args) ?? this.#id;
    this.#time = this.#toldTime;
    this.#complete = this.#commands.length;
    this.#filter?.complete();
    this.#to = end;
    return null;
  }

  /** Nodes of an earlier release would not parse a definition with later options, so none enters the log. */
  #read(args: Args): SourceItem | ErrorReply {
    const item = readSourceItem(this.#table, args);
    if (isError(item) || !isAboutIndexes(args)) return item;
    return refusalOfChange(args, sharedLevel(this.#keyspace)) ?? item;
  }

  #mayEndAt(args: Args): boolean {
    if (this.#cursor === undefined) return true;
    const cut = cutIn(args);
    if (cut === null) return false;
    this.#cursor = cut.cursor;
    this.answered = cut.answers;
    return true;
  }
}

function cannotRun(args: Args, { text }: ErrorReply): string {
  const key = args.count > 1 ? ` on ${quoted(args.string(1))}` : '';
  const what = `${quoted(args.string(0))}${key} (${printable(text.slice(0, 200))})`;
  return `balsa cannot run ${what}. ${remedyFor(args)}`;
}

function remedyFor(args: Args): string {
  if (isAboutIndexes(args))
    return (
      'To go on without that index, send REPLICAOF host port SKIP-UNSUPPORTED. ' +
      'To go on without any, set replica-search-indexes no and repeat REPLICAOF'
    );
  if (missingTypeWrittenBy(args) !== null)
    return 'To go on without the keys of that type, send REPLICAOF host port SKIP-UNSUPPORTED';
  return 'To start over, delete such data at the source, then send REPLICAOF NO ONE FORCE and REPLICAOF';
}
