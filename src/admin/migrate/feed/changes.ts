import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { idIn } from '../../../commands/feed/ancestry.ts';
import type { Coverage, WantedScope } from '../../../commands/feed/local-replicas.ts';
import { type Mark, markTextIn } from '../../../commands/feed/marks.ts';
import { isAboutIndexes } from '../../../commands/search/replication/changes.ts';
import { printable } from '../../../redis-files/problem.ts';
import { cutIn, type Position, SourceError } from '../../../redis-files/source-protocol.ts';
import { Args } from '../../../resp/args.ts';
import { CommandParser } from '../../../resp/command-parser.ts';
import { DEFAULT_PARSER_LIMITS } from '../../../resp/parser-limits.ts';
import type { SlotRange } from '../../../slots/ranges.ts';

export { parsePosition, positionText } from '../../../commands/feed/position.ts';

const MAX_TRANSACTION_BYTES: number = 1000 * 1000 * 1000;

export interface Effect {
  readonly db: number;
  readonly args: Args;
}

/** What a source has done in one step. */
export interface Change {
  /** Where the stream is after it, or in the feed of a whole cluster after its cut. */
  readonly position: Position;
  /** Empty if the source has only shown that it lives. */
  readonly effects: readonly Effect[];
  /** The last time that the source has told, in ms since the epoch. balsa tells it, Redis does not. */
  readonly time: number | null;
  /** Set if it moves keys to or from another group: the slots that the source has afterwards. */
  readonly slots?: readonly SlotRange[];
}

/** Where changes go. Whatever a method throws ends the program. */
export interface Sink {
  /** After the last change that it has; null: it needs a full synchronization. */
  readonly position: Position | null;
  readonly wantsKeys: boolean;
  readonly scope?: WantedScope | undefined;
  /** Returns the name that an earlier process has used for it, or stores this one. WAIT counts names. */
  keepName?(drawn: string): string;
  /** The source has said which keys it will send. */
  meets?(coverage: Coverage | undefined, members: readonly string[]): void;
  /** The source goes on from {@link position}, perhaps under another id. */
  continues(id: string, cursor?: string): void;
  fileBegins(): void;
  fileBytes(bytes: Buffer): void;
  /** `place`: what the file stands for. Its last `surplus` bytes do not belong to it. */
  fileEnds(place: Omit<Position, 'db'>, surplus: number): void;
  take(changes: readonly Change[]): void;
  /** Makes all that it has taken durable, or hands it to its reader. `done` may be called at once. */
  sync(done?: () => void): void;
  /** It holds too much: the source is not read until the next {@link sync} is done. */
  readonly isFull?: boolean;
}

/** Cuts a source's stream into whole commands and transactions, of whatever kind. */
export class ChangeReader {
  /** The source has asked how far this replica is. Whoever answers resets it. */
  isAsked = false;
  /** It has asked, and has sent no write since. */
  isAwaited = false;
  readonly #parser: CommandParser = new CommandParser(DEFAULT_PARSER_LIMITS);
  readonly #args: Args = new Args();
  #position: Position;
  #id: string;
  #pushed: number;
  #db: number;
  #time: number | null = null;
  #effects: Effect[] = [];
  #isInTransaction = false;
  #slots: Change['slots'];
  /** Those since the last cut. */
  #held: Omit<Change, 'position'>[] = [];

  constructor(from: Position) {
    this.#position = from;
    this.#id = from.id;
    this.#pushed = from.offset;
    this.#db = from.db;
  }

  /** Returns what these bytes complete. Throws a {@link SourceError}. */
  push(chunk: Buffer): Change[] {
    const parser = this.#parser;
    const changes: Change[] = [];
    this.#pushed += chunk.length;
    parser.push(Buffer.from(chunk));
    for (
      let status = parser.next(this.#args);
      status !== 'more';
      status = parser.next(this.#args)
    ) {
      if (status === 'error') throw this.#malformed(printable(parser.error));
      this.#command(this.#args);
      const offset = this.#pushed - parser.buffered;
      if (offset - this.#position.offset > MAX_TRANSACTION_BYTES)
        throw this.#malformed('a transaction of more than 1 GB');
      if (!this.#isInTransaction) this.#complete(offset, changes);
    }
    return changes;
  }

  /** A command or a transaction has ended. If the stream has cuts, it waits for the next. */
  #complete(offset: number, changes: Change[]): void {
    const cursor = this.#position.cursor && cutIn(this.#args)?.cursor;
    this.#held.push({
      effects: this.#effects,
      time: this.#time,
      ...(this.#slots && { slots: this.#slots }),
    });
    this.#effects = [];
    this.#slots = undefined;
    if (this.#position.cursor !== undefined && cursor === undefined) return;
    const position = { id: this.#id, offset, db: this.#db, ...(cursor && { cursor }) };
    this.#position = position;
    for (const change of this.#held) changes.push({ position, ...change });
    this.#held = [];
  }

  #pinged(args: Args): void {
    this.#time = numberIn(args) ?? this.#time;
    this.#id = idIn(args) ?? this.#id;
    const text = markTextIn(args);
    const mark = text === null ? null : readPeerJson<Mark>('feedMark', text);
    if (mark === null || mark instanceof Malformed || mark.kind === 'scope') return;
    if ('slots' in mark) this.#slots = mark.slots;
  }

  #command(args: Args): void {
    if (args.is(0, 'MULTI') || args.is(0, 'EXEC')) this.#isInTransaction = args.is(0, 'MULTI');
    else if (args.is(0, 'REPLCONF')) {
      if (cutIn(args) !== null) return;
      this.isAsked = true;
      this.isAwaited = true;
    } else if (args.is(0, 'PING') && !isAboutIndexes(args)) this.#pinged(args);
    else if (args.is(0, 'SELECT')) {
      const db = numberIn(args);
      if (db === null) throw this.#malformed('SELECT without a number');
      this.#db = db;
    } else if (!args.is(0, 'PUBLISH') && !args.is(0, 'SPUBLISH')) {
      this.isAwaited = false;
      this.#effects.push({ db: this.#db, args: args.copy() });
    }
  }

  #malformed(what: string): SourceError {
    return new SourceError(`after offset ${this.#position.offset}: ${what}`);
  }
}

function numberIn(args: Args): number | null {
  return args.count === 2 && /^\d{1,15}$/.test(args.string(1)) ? Number(args.string(1)) : null;
}
