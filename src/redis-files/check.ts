import { type FeatureLevel, NEWEST_LEVEL } from '../base/feature-level.ts';
import { Overspent } from '../budget/budget.ts';
import type { LoadSize } from '../commands/load/local-replication.ts';
import { loadLibrary, PART_FIRST, PART_LAST, WHOLE } from '../commands/load/piece.ts';
import { buildValue, builtValue } from '../keyspace/rdb/build.ts';
import { decodeFileValue } from '../keyspace/rdb/decode.ts';
import { buildListpackHash } from '../keyspace/rdb/listpack-hash.ts';
import { Allowance, demand, Malformed } from '../keyspace/rdb/malformed.ts';
import { decodeModule } from '../keyspace/rdb/module.ts';
import {
  RDB_FUNCTION,
  RDB_HASH_LISTPACK,
  RDB_MODULE,
  RDB_STRING,
} from '../keyspace/rdb/rdb-type.ts';
import { Reader } from '../keyspace/rdb/reader.ts';
import { compareIds, MIN_ID, type StreamId } from '../keyspace/stream/id.ts';
import { Stream } from '../keyspace/stream/stream.ts';
import { LARGE_STRING_BYTES } from '../keyspace/string/value.ts';
import { packedValue } from '../keyspace/tables/packed-value.ts';
import { typeOf } from '../keyspace/types/registry.ts';
import { keyBytes, textKeyBytes } from '../keyspace/weight.ts';
import { groupOf, type KeyCounts, PIECE_BYTES, type Routing } from './pieces.ts';
import { FileProblem, located, type Place, placeText } from './problem.ts';
import type { RdbReader } from './rdb-reader.ts';
import { NO_TIME, type Scratch } from './scratch.ts';

/** Work between two pauses, in unpacked bytes. */
const STEP_BYTES: number = 256 * 1024;
const RECORD_BYTES = 32;
/** A record that is larger could make its piece longer than any command. */
const MAX_RECORD_BYTES: number = 511 * 1024 * 1024;

/** The cluster that a file is checked for. */
export interface Target {
  readonly routing: Routing;
  readonly databases: number;
  /** Its feature level. Absent: the newest. */
  readonly level?: FeatureLevel;
  /** Keys that have expired by now take no memory. */
  readonly now: number;
  /** Hears of each key in the file. */
  readonly sawKey?: ((db: number, key: string) => void) | undefined;
}

/** What a file holds. */
export interface Contents {
  readonly keys: number;
  readonly expired: number;
  readonly libraries: number;
  /** By group. */
  readonly sizes: readonly LoadSize[];
  readonly counts: readonly KeyCounts[];
  /** The database that a source's stream has selected where its file ends. */
  readonly streamDb: number;
}

interface Memory {
  readonly bytes: number;
  readonly isOnHeap: boolean;
}

/** Decodes every record as the cluster will, and keeps none. */
export class RdbCheck implements Contents {
  keys = 0;
  expired = 0;
  libraries = 0;
  readonly sizes: { bytes: number; heapBytes: number; pieceBytes: number }[];
  readonly counts: Map<number, number>[];
  readonly #file: RdbReader;
  readonly #target: Target;
  /** Takes the functions. */
  readonly #scratch: Scratch;
  /** The last entry in the earlier parts of a stream. */
  #lastId: StreamId = MIN_ID;

  constructor(file: RdbReader, target: Target, scratch: Scratch) {
    this.#file = file;
    this.#target = target;
    this.#scratch = scratch;
    this.sizes = Array.from({ length: target.routing.groups }, () => ({
      bytes: 0,
      heapBytes: 0,
      pieceBytes: 0,
    }));
    this.counts = this.sizes.map(() => new Map());
  }

  get streamDb(): number {
    return this.#file.streamDb;
  }

  /** Checks some more. False at the end. Throws a {@link FileProblem}. */
  step(): boolean {
    const file = this.#file;
    for (let done = 0; done < STEP_BYTES; done += RECORD_BYTES + file.weight) {
      if (!file.next()) return false;
      this.record();
    }
    return true;
  }

  /** Checks the record that the reader is at. Throws a {@link FileProblem}. */
  record(): void {
    const file = this.#file;
    try {
      demand(file.end - file.start <= MAX_RECORD_BYTES, 'an element of more than 511 MB');
      if (file.type === RDB_FUNCTION) this.#library();
      else this.#key();
    } catch (error) {
      throw located(error instanceof Overspent ? new Malformed(error.message) : error, file.place);
    }
  }

  #reader(): Reader {
    const { bytes, start, end } = this.#file;
    return new Reader(bytes, start + 1, end, new Allowance());
  }

  #library(): void {
    const scratch = this.#scratch;
    scratch.begin(0, NO_TIME);
    loadLibrary(scratch, scratch.table, this.#reader().text());
    this.libraries++;
    for (let group = 0; group < this.sizes.length; group++) this.#count(group, 0, 0);
  }

  #key(): void {
    const file = this.#file;
    const { routing, databases, now } = this.#target;
    if (file.db >= databases) throw noSuchDatabase(file.place, file.db, databases);
    const { bytes, isOnHeap } = this.#memory();
    const isExpired = file.deadline !== undefined && file.deadline <= now;
    const group = groupOf(file, routing);
    if (file.part === WHOLE || file.part === PART_LAST) {
      this.#target.sawKey?.(file.db, this.#reader().text());
      const counts = this.counts[group];
      if (isExpired) this.expired++;
      else {
        this.keys++;
        counts?.set(file.db, (counts.get(file.db) ?? 0) + 1);
      }
    }
    this.#count(group, isExpired ? 0 : bytes, isExpired || !isOnHeap ? 0 : bytes);
  }

  #count(group: number, bytes: number, heapBytes: number): void {
    const size = this.sizes[group];
    if (size === undefined) return;
    size.bytes += bytes;
    size.heapBytes += heapBytes;
    size.pieceBytes = Math.max(size.pieceBytes, PIECE_BYTES + this.#file.end - this.#file.start);
  }

  /** Checks the value. */
  #memory(): Memory {
    const { type, part } = this.#file;
    if (type === RDB_MODULE) return this.#moduleValue();
    if (type !== RDB_STRING) return { bytes: this.#collection(), isOnHeap: true };
    const bytes = this.#string();
    return { bytes, isOnHeap: part === WHOLE && bytes <= LARGE_STRING_BYTES };
  }

  /** It is checked as a whole, at its first part. */
  #moduleValue(): Memory {
    const { part, moduleValue, place } = this.#file;
    if (part !== WHOLE && part !== PART_FIRST) return { bytes: 0, isOnHeap: false };
    const decoded = decodeModule(new Reader(moduleValue, 0, moduleValue.length, new Allowance()));
    const value = builtValue(buildValue(decoded, { hash: this.#scratch.keyspace.hash, now: 0 }));
    demand(value !== undefined, 'an empty value');
    const type = typeOf(value);
    const { level = NEWEST_LEVEL } = this.#target;
    const needed = type.rdb.levelOf?.(decoded) ?? type.level;
    if (needed > level) {
      const encoding = needed > type.level ? ` in encoding version ${decoded.version}` : '';
      throw new FileProblem(
        `${placeText(place)}: the type ${decoded.name}${encoding} needs feature level ${needed}, and the ` +
          `cluster is at level ${level}. Upgrade all nodes, and check raft.max-feature-level`,
      );
    }
    const isOnHeap = type.isOffHeap?.(value) !== true && packedValue(value) === undefined;
    return { bytes: keyBytes(this.#reader().text(), value), isOnHeap };
  }

  /** Returns the memory that it takes. Only compressed bytes can be wrong. */
  #string(): number {
    const { start, end, weight } = this.#file;
    if (this.#file.isCompressed) {
      const reader = this.#reader();
      reader.bytes();
      reader.bytes();
    }
    const length = Math.max(weight, end - start);
    return length < 512 ? textKeyBytes(0, weight) : RECORD_BYTES * 4 + length;
  }

  #collection(): number {
    const { type, version, part } = this.#file;
    const reader = this.#reader();
    const key = reader.text();
    const context = { hash: this.#scratch.keyspace.hash, now: 0 };
    const decoded = type === RDB_HASH_LISTPACK ? null : decodeFileValue(type, reader, version);
    const built =
      decoded === null ? buildListpackHash(reader, context) : buildValue(decoded, context);
    demand(reader.remaining === 0, 'more than a value');
    demand(built.kind === 'value', 'an element twice');
    if (part !== WHOLE && decoded?.type === 'stream' && built.value instanceof Stream) {
      const follows = compareIds(this.#lastId, decoded.nodes[0]?.first ?? MIN_ID) < 0;
      demand(part === PART_FIRST || follows, 'nodes out of order');
      this.#lastId = built.value.entries.last;
    }
    return keyBytes(key, built.value);
  }
}

export function noSuchDatabase(place: Place, db: number, databases: number): FileProblem {
  const has =
    databases === 1 ? 'only database 0' : `only ${databases} (see the parameter databases)`;
  return new FileProblem(`${placeText(place)}: it uses database ${db}, and the cluster has ${has}`);
}
