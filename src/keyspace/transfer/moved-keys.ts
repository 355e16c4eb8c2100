import { type FeatureLevel, FIFTH_LEVEL, FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../keyspace.ts';
import type { DataLimits } from '../limits.ts';
import { buildValue, builtValue, demandLevel } from '../rdb/build.ts';
import { decodeValue } from '../rdb/decode.ts';
import { Allowance, demand, Malformed } from '../rdb/malformed.ts';
import { Reader } from '../rdb/reader.ts';
import { Writer } from '../rdb/writer.ts';
import { BY_PATCH_TYPE, typeOf } from '../types/registry.ts';
import type { Value } from '../value.ts';
import { applyPatch, copyInParts } from './large-value.ts';
import { shifted } from './patch.ts';

/**
 * The keys in a piece of a slot move: records of a kind (u8), a database and a key, as RDB writes lengths
 * and strings. These numbers are in logs: never change them.
 */
const VALUE = 1;
const DELETION = 2;
/** The time follows (i64). */
const DEADLINE = 3;
/** A patch of a large value follows, as a string. */
const PATCH = 4;
/** From level 5 on: the name of an index with SKIPINITIALSCAN follows, which has seen a write of the key. */
const SEEN = 5;

/** A deadline of 2^63 - 1 is stored as the next double, which has no i64. */
const LAST_DEADLINE: bigint = 2n ** 63n - 1n;

/** Collects the records of one piece. */
export class MovedKeys {
  readonly #writer: Writer = new Writer();
  /** Milliseconds by which the target's clock is ahead. Every time in the piece is by that clock. */
  readonly shift: number;
  /** The feature level that the target needs for the types in the piece. */
  level: FeatureLevel = FIRST_LEVEL;

  constructor(shift = 0) {
    this.shift = shift;
  }

  get size(): number {
    return this.#writer.size;
  }

  get bytes(): Buffer {
    return this.#writer.written();
  }

  /** Replaces the key, and removes its deadline. */
  value(db: number, key: string, value: Value): void {
    const { transfer, rdb, level } = typeOf(value);
    if (typeof value === 'object' && transfer.needsPatches?.(value) === true) {
      const copy = copyInParts(value);
      try {
        const next = (): Buffer | null => copy.next(Number.MAX_SAFE_INTEGER, this.shift);
        for (let patch = next(); patch !== null; patch = next()) this.patch(db, key, patch);
      } finally {
        copy.close();
      }
      return;
    }
    this.#begin(VALUE, db, key);
    rdb.dump(value, this.#writer, 'newest');
    this.level = Math.max(this.level, level);
  }

  deletion(db: number, key: string): void {
    this.#begin(DELETION, db, key);
  }

  deadline(db: number, key: string, time: number): void {
    this.#begin(DEADLINE, db, key);
    this.#writer.int64(time > LAST_DEADLINE ? LAST_DEADLINE : shifted(time, this.shift));
  }

  patch(db: number, key: string, patch: Buffer): void {
    this.#begin(PATCH, db, key);
    this.#writer.bytes(patch);
    this.level = Math.max(this.level, BY_PATCH_TYPE[patch[0] as number]?.level ?? FIRST_LEVEL);
  }

  seenBy(key: string, index: string): void {
    this.#begin(SEEN, 0, key);
    this.#writer.text(index);
    this.level = Math.max(this.level, FIFTH_LEVEL);
  }

  #begin(kind: number, db: number, key: string): void {
    this.#writer.byte(kind);
    this.#writer.length(db);
    this.#writer.text(key);
  }
}

/** Applies the records. False if one is malformed or `accepts` refuses its key; earlier ones stay. */
export function applyMovedKeys(
  keyspace: Keyspace,
  bytes: Buffer,
  limits: DataLimits,
  accepts: (key: string, db: number) => boolean,
  now: number = keyspace.clock,
  seenBy?: (key: string, index: string) => void,
): boolean {
  const reader = new Reader(bytes, 0, bytes.length, new Allowance());
  const context = { hash: keyspace.hash, now, limits, level: keyspace.level };
  try {
    while (reader.remaining > 0) {
      const kind = reader.byte();
      const index = reader.length();
      const key = reader.text();
      demand(index < keyspace.count && accepts(key, index), 'a key that does not belong here');
      const db = keyspace.database(index);
      if (kind === VALUE) {
        const decoded = decodeValue(reader.byte(), reader);
        demandLevel(decoded, context.level);
        const value = builtValue(buildValue(decoded, context));
        if (value === undefined) db.delete(key);
        else db.set(key, value);
      } else if (kind === DELETION) db.delete(key);
      else if (kind === DEADLINE) db.expireAt(key, Number(reader.int64()), 0);
      else if (kind === SEEN && seenBy && context.level >= FIFTH_LEVEL) seenBy(key, reader.text());
      else demand(kind === PATCH && applyPatch(db, key, reader.bytes(), context), 'a bad patch');
    }
    return true;
  } catch (error) {
    if (error instanceof Malformed) return false;
    throw error;
  }
}
