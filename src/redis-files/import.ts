import { type FeatureLevel, FOURTH_LEVEL } from '../base/feature-level.ts';
import { SkippedList } from '../commands/follow/skipped.ts';
import { PieceLoader } from '../commands/load/piece.ts';
import type { Renames } from '../commands/policy/renames.ts';
import { INDEX } from '../commands/search/catalog.ts';
import type { Scripts } from '../lua/scripts.ts';
import { beginsCommand } from './aof-reader.ts';
import { type Contents, RdbCheck, type Target } from './check.ts';
import type { InputFile } from './input.ts';
import { catalogPieces, type KeyCounts, ONE_GROUP, piecesOf, type RoutedPiece } from './pieces.ts';
import { FileProblem, type Leniency, placeText, printable } from './problem.ts';
import { applyProducerField, PRODUCERS_FIELD } from './producer-fields.ts';
import { isRdbHeader, RdbReader } from './rdb-reader.ts';
import { Replay } from './replay.ts';
import { NO_TIME, Scratch } from './scratch.ts';
import { ScratchSource } from './scratch-source.ts';
import { FileCatalog } from './search/file-catalog.ts';
import { SkipFilter } from './skip-filter.ts';
import { Window } from './window.ts';

export interface ImportSetup extends Leniency, Target {
  readonly scripts: (level: FeatureLevel) => Scripts;
  /** An incomplete command at the very end is left out, instead of being refused. */
  readonly dropsTornTail: boolean;
  /** The `rename-command` lines of the server that wrote the files. */
  readonly renames: Renames;
  /** In seconds since the epoch: writes that are annotated with a later time are left out. */
  readonly until?: number | undefined;
}

/** The times that files tell of, in seconds since the epoch; null: they tell none. */
export interface Span {
  /** When the RDB data was made, or else the first annotation: nothing earlier can be told. */
  first: number | null;
  /** The last annotation that was read: it is after `until` if writes were left out. */
  last: number | null;
  /** The one before it in its file. */
  previous: number | null;
}

/** Work in steps of a few milliseconds. Each tells how far it is, from 0 to 1. */
export type Steps<Result> = Generator<number, Result>;

const AFTER_MIXING = 'Run BGREWRITEAOF on the server and import the new files, or use an RDB file';
const GZIP = '\x1f\x8b';
/** An RDB file ends with this byte and its checksum. */
const RDB_END_MARK = '\xff';
const RDB_END_BYTES = 9;

/**
 * Turns Redis's files into the pieces of a load. Nothing but {@link check} finds fault with them, so a
 * cluster is changed only for files that are good. Commands are replayed on a private dataset, whose
 * keys then become the pieces.
 */
export class Import {
  /** Known after {@link check}. */
  readonly span: Span = { first: null, last: null, previous: null };
  readonly #files: readonly InputFile[];
  /** The only one that a crash may have cut short. It may be empty. */
  readonly #last: InputFile | undefined;
  readonly #setup: ImportSetup;
  /** For reading again what has been reported once. */
  readonly #quiet: Leniency;
  /** Null: the files hold no commands. */
  #replayed: Scratch | null = null;
  #catalog: FileCatalog;
  #isFromBalsa = false;
  #counts: readonly KeyCounts[] = [];
  #progress: () => number = () => 0;

  constructor(files: readonly InputFile[], setup: ImportSetup) {
    this.#files = files.filter(({ size }) => size > 0);
    this.#last = files.at(-1);
    this.#setup = setup;
    this.#quiet = {
      skipsUnsupported: setup.skipsUnsupported,
      ignoresIndexes: true,
      warn: () => {},
    };
    this.#catalog = new FileCatalog(setup);
  }

  get bytes(): number {
    return this.#files.reduce((sum, { size }) => sum + size, 0);
  }

  /** The number of search indexes, once all is read. */
  get indexes(): number {
    return this.#catalog.names(INDEX).length;
  }

  /** How far {@link pieces} are, from 0 to 1. */
  get progress(): number {
    return this.#progress();
  }

  /** Reads everything. Throws a {@link FileProblem}. */
  *check(): Steps<Contents> {
    const contents = yield* this.#readAll();
    this.#finishCatalog();
    return contents;
  }

  #finishCatalog(): void {
    const { level = FOURTH_LEVEL } = this.#setup;
    this.#catalog.finish();
    if (level >= FOURTH_LEVEL) return;
    const what = `loading search indexes at feature level ${level} (upgrade all nodes, and check raft.max-feature-level)`;
    if (this.indexes > 0)
      this.#catalog.refuse({ file: this.#files[0]?.path ?? '', offset: 0 }, what);
    this.#catalog = new FileCatalog(this.#setup);
  }

  *#readAll(): Steps<Contents> {
    const [first, second] = this.#files;
    if (first !== undefined && isRdb(first)) {
      // Before a replay, the slots and deadlines of keys mean nothing yet.
      const target = second === undefined ? this.#setup : { ...this.#setup, routing: ONE_GROUP };
      const reader = new RdbReader(first.source(), this.#setup);
      const contents = yield* this.#checkRdb(
        reader,
        target,
        () => reader.window.offset / this.bytes,
      );
      this.#catalog = reader.catalog;
      this.span.first = reader.time;
      this.#isFromBalsa = !reader.isFromRedis;
      const { offset } = reader.window;
      const rest = first.text(offset, 1);
      if (second === undefined && !beginsCommand(rest.charCodeAt(0))) {
        const place = placeText({ file: first.path, offset });
        if (rest !== '') this.#setup.warn(`${place}: ignored what follows the end of the RDB data`);
        return contents;
      }
    }
    const scratch = yield* this.#replayAll();
    const reader = new RdbReader(this.#resultOf(scratch, false), this.#quiet);
    return yield* this.#checkRdb(reader, this.#setup, () => 1);
  }

  /** After {@link check}, and only once. */
  *pieces(): Generator<RoutedPiece, void> {
    yield* this.#recordPieces();
    yield* catalogPieces(this.#catalog, this.#setup.routing, this.#setup.level);
  }

  #recordPieces(): Generator<RoutedPiece, void> {
    const { routing } = this.#setup;
    const scratch = this.#replayed;
    if (scratch === null) {
      const file = this.#files[0] as InputFile;
      const reader = new RdbReader(file.source(), this.#quiet);
      this.#progress = () => reader.window.offset / file.size;
      return piecesOf(reader, routing, this.#counts);
    }
    const source = this.#resultOf(scratch, true);
    const keys = Math.max(1, scratch.keyspace.size);
    this.#progress = () => source.keys / keys;
    return piecesOf(new RdbReader(source, this.#quiet), routing, this.#counts);
  }

  /**
   * In place of {@link check} and {@link pieces}, for a cluster that has nothing to lose: both in one pass.
   * `contents` grow with the pieces. Those throw a {@link FileProblem}, and return false if commands follow
   * the RDB data. Null: the files are known to need two passes.
   */
  inOnePass(): { contents: Contents; pieces: Generator<RoutedPiece, boolean> } | null {
    const [file, second] = this.#files;
    const { routing, scripts } = this.#setup;
    if (file === undefined || second !== undefined || routing.groups > 1 || !isRdb(file))
      return null;
    if (file.text(Math.max(0, file.size - RDB_END_BYTES), 1) !== RDB_END_MARK) return null;
    const reader = new RdbReader(file.source(), this.#setup);
    const check = new RdbCheck(reader, this.#setup, new Scratch(1, scripts));
    this.#progress = () => reader.window.offset / file.size;
    return { contents: check, pieces: this.#checkedPieces(file, reader, check) };
  }

  *#checkedPieces(
    file: InputFile,
    reader: RdbReader,
    check: RdbCheck,
  ): Generator<RoutedPiece, boolean> {
    const { routing, warn } = this.#setup;
    yield* piecesOf(reader, routing, [], () => check.record());
    const { offset } = reader.window;
    if (offset < file.size) {
      if (beginsCommand(file.text(offset, 1).charCodeAt(0))) return false;
      warn(
        `${placeText({ file: file.path, offset })}: ignored what follows the end of the RDB data`,
      );
    }
    this.#catalog = reader.catalog;
    this.#finishCatalog();
    yield* catalogPieces(this.#catalog, routing, this.#setup.level);
    return true;
  }

  #resultOf(scratch: Scratch, drains: boolean): ScratchSource {
    return new ScratchSource('the result of the append-only file', scratch, drains);
  }

  *#checkRdb(reader: RdbReader, target: Target, progress: () => number): Steps<Contents> {
    const check = new RdbCheck(reader, target, new Scratch(1, this.#setup.scripts));
    while (check.step()) yield progress();
    this.#counts = check.counts;
    return check;
  }

  *#replayAll(): Steps<Scratch> {
    const { databases, scripts, dropsTornTail, skipsUnsupported, warn, now } = this.#setup;
    const { until = Number.POSITIVE_INFINITY, renames } = this.#setup;
    const scratch = new Scratch(databases, scripts);
    this.#replayed = scratch;
    const skipped = SkippedList.empty(scratch.keyspace);
    const filter = skipsUnsupported ? new SkipFilter(skipped, AFTER_MIXING) : undefined;
    let before = 0;
    for (const file of this.#files) {
      const hasBase = file === this.#files[0] && isRdb(file);
      const window = hasBase ? yield* this.#loadBase(file, scratch, skipped) : commandsOf(file);
      const mayBeTorn = dropsTornTail && file === this.#last;
      const setup = { file: file.path, mayBeTorn, skipsUnsupported, warn, now, until, renames };
      const isFromBalsa = this.#isFromBalsa;
      const replay = new Replay(window, scratch, { ...setup, isFromBalsa, filter }, this.#catalog);
      while (replay.step()) yield (before + window.offset) / this.bytes;
      this.span.first ??= replay.firstTime;
      this.span.last = replay.time ?? this.span.last;
      this.span.previous = replay.previousTime;
      if (replay.isCut) break;
      before += file.size;
    }
    return scratch;
  }

  /** Returns the window behind the RDB data. */
  *#loadBase(file: InputFile, scratch: Scratch, skipped: SkippedList): Steps<Window> {
    const fields: (readonly [db: number, field: string])[] = [];
    const reader = new RdbReader(file.source(), {
      ...this.#quiet,
      onSkip: (one) => skipped.apply({ kind: 'add', ...one }),
      onProducers: (db, field) => fields.push([db, field]),
    });
    for (const piece of piecesOf(reader, ONE_GROUP)) {
      scratch.begin(0, NO_TIME);
      const problem = new PieceLoader(scratch, scratch.table, piece).load();
      if (problem !== null) throw new FileProblem(`${file.path} holds ${printable(problem)}`);
      yield reader.window.offset / this.bytes;
    }
    for (const [db, field] of fields) {
      if (db >= scratch.keyspace.count || !applyProducerField(scratch, db, field))
        throw new FileProblem(`${file.path} holds a malformed field ${PRODUCERS_FIELD}`);
      yield reader.window.offset / this.bytes;
    }
    return reader.window;
  }
}

function isRdb(file: InputFile): boolean {
  return isRdbHeader(file.text(0, 6));
}

function commandsOf(file: InputFile): Window {
  const start = file.text(0, 5);
  if (!beginsCommand(start.charCodeAt(0))) {
    let hint = '';
    if (start.startsWith(GZIP)) hint = '. It is compressed: unpack it first';
    if (start.toLowerCase() === 'balsa') hint = '. For a backup, use balsa-admin restore';
    throw new FileProblem(
      `${file.path}, offset 0: neither an RDB file nor an append-only file${hint}`,
    );
  }
  const window = new Window(file.source());
  window.endChecksum();
  return window;
}
