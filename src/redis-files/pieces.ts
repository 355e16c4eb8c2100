import { type FeatureLevel, FIFTH_LEVEL, FOURTH_LEVEL } from '../base/feature-level.ts';
import { PIECE_INDEX, PIECE_PART, type Piece, WHOLE } from '../commands/load/piece.ts';
import { COMPLETE } from '../commands/search/replication/from-source.ts';
import { Allowance } from '../keyspace/rdb/malformed.ts';
import {
  RDB_DATABASE,
  RDB_DEADLINE,
  RDB_FREQUENCY,
  RDB_FUNCTION,
  RDB_IDLE,
  RDB_SIZES,
  RDB_VERSION_7_0,
} from '../keyspace/rdb/rdb-type.ts';
import { Reader } from '../keyspace/rdb/reader.ts';
import { Writer } from '../keyspace/rdb/writer.ts';
import { keySlot, SLOTS } from '../slots/key-slot.ts';
import type { RuleTable } from '../slots/placement.ts';
import type { SlotView } from '../slots/slot-view.ts';
import { FileProblem, placeText } from './problem.ts';
import type { RdbReader } from './rdb-reader.ts';
import type { FileCatalog } from './search/file-catalog.ts';
import { MAX_HELD_BYTES } from './window.ts';

/** A piece ends once its records take this much when unpacked: a few milliseconds of work. */
export const PIECE_BYTES: number = 256 * 1024;
/** Counted for each record besides its size. */
const RECORD_BYTES = 32;
/** Below this, the first byte of a string is its length. */
const SHORT_STRING = 0x40;

/** Which of several groups gets a key. */
export interface Routing {
  readonly groups: number;
  /** By slot: the number of its group, or -1. Null: there is one group, and it takes every key. */
  readonly holders: Int16Array | null;
  readonly rules?: RuleTable | null;
  /** The only group that gets functions and indexes, and shares them. Absent: all get them. */
  readonly definer?: number;
}

export const ONE_GROUP: Routing = { groups: 1, holders: null };

/** For one group, which takes only the keys of the slots that it serves. */
export function routingOf(slots: SlotView | null): Routing {
  if (slots === null) return ONE_GROUP;
  const holders = Int16Array.from({ length: SLOTS }, (_, slot) => (slots.serves(slot) ? 0 : -1));
  return { groups: 1, holders, rules: slots.rules };
}

export interface RoutedPiece extends Piece {
  readonly group: number;
}

/** By database. */
export type KeyCounts = ReadonlyMap<number, number>;

/** The group of the key that the reader is at. */
export function groupOf(reader: RdbReader, { holders, rules }: Routing): number {
  if (holders === null) return 0;
  const { bytes, start, end, db } = reader;
  const length = bytes[start + 1] as number;
  let slot: number;
  if (length < SHORT_STRING) {
    const from = start + 2;
    slot = rules?.slotAt(db, bytes, from, from + length) ?? keySlot(bytes, from, from + length);
  } else {
    const key = new Reader(bytes, start + 1, end, new Allowance()).bytes();
    slot = rules?.slotAt(db, key, 0, key.length) ?? keySlot(key, 0, key.length);
  }
  const group = holders[slot] ?? -1;
  if (group >= 0) return group;
  throw new FileProblem(`${placeText(reader.place)}: its slot, ${slot}, is not served`);
}

/**
 * Cuts a file into pieces for each group. Every group gets the functions. Without `counts`, the file's own
 * are taken. `check` is called at each record, before that becomes part of a piece.
 */
export function* piecesOf(
  reader: RdbReader,
  routing: Routing,
  counts: readonly KeyCounts[] = [],
  check: () => void = () => {},
): Generator<RoutedPiece, void> {
  const builders = Array.from(
    { length: routing.groups },
    (_, group) => new PieceBuilder(group, counts[group]),
  );
  const definers = builders.filter((_, group) => group === (routing.definer ?? group));
  while (reader.next()) {
    check();
    if (reader.type === RDB_FUNCTION) {
      for (const builder of definers) if (builder.add(reader)) yield builder.take(reader.version);
      continue;
    }
    const builder = builders[groupOf(reader, routing)] as PieceBuilder;
    if (builder.add(reader)) yield builder.take(reader.version);
  }
  for (const builder of builders) if (!builder.isEmpty) yield builder.take(reader.version);
}

/**
 * A group that defines search indexes gets them all. From level 5 on so do the others if the file is
 * complete, since they may have some that it lacks.
 */
export function* catalogPieces(
  { items, isComplete }: FileCatalog,
  { groups, definer }: Routing,
  level: FeatureLevel = FOURTH_LEVEL,
): Generator<RoutedPiece, void> {
  const writer = new Writer(MAX_HELD_BYTES);
  const isForAll = definer === undefined || (isComplete && level >= FIFTH_LEVEL);
  const records = isComplete ? [[COMPLETE, ''], ...items] : [...items];
  for (const record of records) {
    writer.byte(PIECE_INDEX);
    for (const text of record) writer.text(text);
    if (writer.size < PIECE_BYTES && record !== records.at(-1)) continue;
    const bytes = writer.take();
    for (let group = 0; group < groups; group++)
      if (isForAll || group === definer) yield { group, version: RDB_VERSION_7_0, bytes };
  }
}

class PieceBuilder {
  readonly #group: number;
  readonly #writer: Writer = new Writer(2 * MAX_HELD_BYTES);
  readonly #counts: KeyCounts | undefined;
  /** The databases that have had a key. */
  readonly #told: Set<number> = new Set();
  #db = -1;
  #weight = 0;

  constructor(group: number, counts: KeyCounts | undefined) {
    this.#counts = counts;
    this.#group = group;
  }

  get isEmpty(): boolean {
    return this.#weight === 0;
  }

  /** Returns whether the piece is full now. */
  add(record: RdbReader): boolean {
    if (record.type !== RDB_FUNCTION) this.#describe(record);
    this.#writer.copy(record.bytes, record.start, record.end);
    this.#weight += RECORD_BYTES + Math.max(record.weight, record.end - record.start);
    return this.#weight >= PIECE_BYTES;
  }

  #describe({ db, deadline, idleSeconds, frequency, part, announced }: RdbReader): void {
    const writer = this.#writer;
    if (db !== this.#db) {
      writer.byte(RDB_DATABASE);
      writer.length(db);
      this.#db = db;
      const keys = this.#counts === undefined ? announced : this.#counts.get(db);
      if (keys !== undefined && !this.#told.has(db)) {
        writer.byte(RDB_SIZES);
        writer.length(keys);
        this.#told.add(db);
      }
    }
    if (deadline !== undefined) {
      writer.byte(RDB_DEADLINE);
      writer.int64(deadline);
    }
    if (idleSeconds !== undefined) {
      writer.byte(RDB_IDLE);
      writer.length(idleSeconds);
    }
    if (frequency !== undefined) {
      writer.byte(RDB_FREQUENCY);
      writer.byte(frequency);
    }
    if (part !== WHOLE) {
      writer.byte(PIECE_PART);
      writer.byte(part);
    }
  }

  take(version: number): RoutedPiece {
    this.#db = -1;
    this.#weight = 0;
    return { group: this.#group, version, bytes: this.#writer.take() };
  }
}
