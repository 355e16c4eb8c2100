import { FOURTH_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import { MAX_IDLE_SECONDS } from '../../keyspace/accesses.ts';
import type { Database } from '../../keyspace/keyspace.ts';
import {
  buildValue,
  builtValue,
  demandLevel,
  extendValue,
  typeOfDecoded,
} from '../../keyspace/rdb/build.ts';
import type { BuildContext } from '../../keyspace/rdb/codec.ts';
import { decodeFileValue } from '../../keyspace/rdb/decode.ts';
import { buildListpackHash } from '../../keyspace/rdb/listpack-hash.ts';
import { Allowance, demand, Malformed } from '../../keyspace/rdb/malformed.ts';
import { decodeModule } from '../../keyspace/rdb/module.ts';
import {
  RDB_DATABASE,
  RDB_DEADLINE,
  RDB_FREQUENCY,
  RDB_FUNCTION,
  RDB_HASH_LISTPACK,
  RDB_IDLE,
  RDB_MODULE,
  RDB_SIZES,
  RDB_STRING,
} from '../../keyspace/rdb/rdb-type.ts';
import type { RdbValue } from '../../keyspace/rdb/rdb-value.ts';
import { Reader } from '../../keyspace/rdb/reader.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import type { Value } from '../../keyspace/value.ts';
import { isError } from '../../resp/reply.ts';
import type { CommandLookup, RunContext } from '../command.ts';
import { sharedLevel } from '../definitions/older-groups.ts';
import { limitsOf } from '../limits/stored.ts';
import type { LoadRequest } from '../scripting/function.ts';
import { stageIndex } from '../search/replication/from-source.ts';
import { PARTIAL_KEY } from './state.ts';

/**
 * A piece is a run of records as an RDB file has them: keys, functions, and before a key its database, the
 * number of keys that this will have, its deadline and use.
 * It begins in database 0. A large value comes as several values of its type, each
 * after this byte and one of the three below. A module's value has no elements to cut between, so each
 * of its parts is a string with some of its bytes. These numbers are in logs: never change them.
 */
export const PIECE_PART = 200;
export const PART_FIRST = 1;
export const PART_MIDDLE = 2;
export const PART_LAST = 3;
/** Never written. */
export const WHOLE = 0;
/** From level 4 on: a record of two strings, an item of the search catalog and its text. */
export const PIECE_INDEX = 201;

/** A table that is made for all its keys at once need not grow; a larger one would be a long pause. */
const MAX_RESERVED_KEYS: number = 2 ** 24;

export interface Piece {
  /** The RDB version of its records. */
  readonly version: number;
  readonly bytes: Buffer;
}

/** Puts the records of one piece into the keyspace. What has expired by `context.now` is left out. */
export class PieceLoader {
  readonly #context: RunContext;
  readonly #table: CommandLookup;
  readonly #building: BuildContext;
  readonly #version: number;
  readonly #reader: Reader;
  #db: Database;
  // Of the next key.
  #deadline: number | undefined = undefined;
  #idle: number | undefined = undefined;
  #frequency: number | undefined = undefined;
  #part: number = WHOLE;

  constructor(context: RunContext, table: CommandLookup, { version, bytes }: Piece) {
    const { keyspace, now, budget } = context;
    this.#context = context;
    this.#table = table;
    this.#building = {
      hash: keyspace.hash,
      now,
      limits: limitsOf(keyspace),
      level: sharedLevel(keyspace),
    };
    this.#version = version;
    const allowance = new Allowance((more) => {
      budget.spendSteps(more);
      budget.raw(more);
    });
    this.#reader = new Reader(bytes, 0, bytes.length, allowance);
    this.#db = keyspace.database(0);
  }

  /** Returns what is wrong with the piece, after loading what precedes that; or null. */
  load(): string | null {
    try {
      while (this.#reader.remaining > 0) this.#record(this.#reader.byte());
      return null;
    } catch (error) {
      if (error instanceof Malformed) return error.message;
      throw error;
    }
  }

  #record(type: number): void {
    const reader = this.#reader;
    switch (type) {
      case RDB_DATABASE: {
        const { keyspace } = this.#context;
        const index = reader.length();
        demand(index < keyspace.count, `database ${index}, which this cluster does not have`);
        this.#db = keyspace.database(index);
        break;
      }
      case RDB_SIZES: {
        const keys = Math.min(reader.length(), MAX_RESERVED_KEYS);
        if (this.#db.size === 0) this.#db.reserve(keys);
        break;
      }
      case RDB_DEADLINE:
        this.#deadline = Math.min(Number(reader.int64()), Number.MAX_SAFE_INTEGER);
        break;
      case RDB_IDLE:
        this.#idle = Math.min(reader.length(), MAX_IDLE_SECONDS);
        break;
      case RDB_FREQUENCY:
        this.#frequency = reader.byte();
        break;
      case PIECE_PART:
        this.#part = reader.byte();
        break;
      case RDB_FUNCTION:
        loadLibrary(this.#context, this.#table, reader.text());
        break;
      case PIECE_INDEX:
        if (this.#context.keyspace.level < FOURTH_LEVEL) this.#key(type);
        else stageIndex(this.#context.keyspace, reader.text(), reader.text());
        break;
      default:
        this.#key(type);
    }
  }

  #key(type: number): void {
    const reader = this.#reader;
    const key = reader.text();
    demand(!this.#db.isForeign(key), 'a key of a slot that this group does not serve');
    let value: Value | undefined;
    if (type === RDB_STRING && this.#part === WHOLE) value = reader.value();
    else if (type === RDB_HASH_LISTPACK && this.#part === WHOLE)
      value = builtValue(buildListpackHash(reader, this.#building));
    else if (type === RDB_MODULE) value = this.#moduleValue();
    else {
      const decoded = decodeFileValue(type, reader, this.#version);
      value = this.#part === WHOLE ? this.#build(decoded) : this.#addPart(decoded);
    }
    if (value !== undefined) this.#put(key, value);
    this.#deadline = undefined;
    this.#idle = undefined;
    this.#frequency = undefined;
    this.#part = WHOLE;
  }

  /** Undefined: more parts follow. */
  #moduleValue(): Value | undefined {
    const { keyspace, budget } = this.#context;
    demand(keyspace.level > SECOND_LEVEL, 'a value of an unknown type');
    let reader = this.#reader;
    if (this.#part !== WHOLE) {
      const joined = this.#addPart({ type: 'string', value: reader.value() });
      if (joined === undefined) return undefined;
      demand(joined instanceof RawString, 'a part of another value');
      reader = new Reader(joined.view(), 0, joined.length, reader.allowance);
    }
    const decoded = decodeModule(reader);
    // A large value ends its piece. It may take more memory than one command may: its type limits its
    // size, and the sender has checked that the dataset fits.
    if (this.#reader.remaining === 0) budget.spendSteps(decoded.bytes);
    else typeOfDecoded(decoded)?.rdb.spendBuilding(budget, decoded);
    return this.#build(decoded);
  }

  /** Undefined: all its fields have expired. */
  #build(decoded: RdbValue): Value | undefined {
    demandLevel(decoded, this.#context.keyspace.level);
    return builtValue(buildValue(decoded, this.#building));
  }

  /** Returns the value once it is complete. */
  #addPart(decoded: RdbValue): Value | undefined {
    const { programs } = this.#context.keyspace;
    let value = this.#part === PART_FIRST ? undefined : programs.lookupWrite(PARTIAL_KEY);
    if (value === undefined) {
      // The earlier parts of a hash may have expired.
      demand(this.#part === PART_FIRST || decoded.type === 'hash', 'a part without its value');
      value = this.#build(decoded);
      if (value === undefined) programs.delete(PARTIAL_KEY, 0);
      else programs.set(PARTIAL_KEY, value, 0);
    } else {
      demand(extendValue(value, decoded, this.#building), 'a part of another value');
      programs.touch(PARTIAL_KEY, 0);
    }
    if (this.#part !== PART_LAST) return undefined;
    programs.delete(PARTIAL_KEY, 0);
    return value;
  }

  #put(key: string, value: Value): void {
    const db = this.#db;
    const { now } = this.#context;
    const deadline = this.#deadline;
    if (deadline !== undefined && deadline <= now) return;
    db.set(key, value);
    if (deadline !== undefined) db.expireAt(key, deadline, 0);
    if (this.#idle !== undefined || this.#frequency !== undefined) {
      db.setUse(key, asUnixMs(Math.max(0, now - (this.#idle ?? 0) * 1000)), this.#frequency);
    }
  }
}

/** Like FUNCTION LOAD REPLACE. Throws `Malformed` with its error. */
export function loadLibrary(context: RunContext, table: CommandLookup, code: string): void {
  const command = table.get('function|load');
  demand(command?.kind === 'write', 'a function library, and there is no Lua here');
  const request: LoadRequest = {
    code,
    replaces: true,
    isStaged: context.keyspace.replaced.areKept,
  };
  const reply = command.run(context, request);
  if (isError(reply)) throw new Malformed(`a function library that is refused: ${reply.text}`);
}
