import type { ByteWriter } from './byte-writer.ts';
import { Parts } from './parts.ts';

/** How a value stored in parts is built. These numbers are on disk forever. */
export const KIND_WHOLE = 1;
export const KIND_RAW_STRING = 2;
export const KIND_HASH_TABLE = 3;
export const KIND_SET_TABLE = 4;
export const KIND_SORTED_SET = 5;
export const KIND_QUICKLIST = 6;
export const KIND_STREAM = 7;
/** The long texts of a database. No record names this kind. */
export const KIND_TEXTS = 8;

/** One of these, or a further one that a type defines in its own folder. */
export type ValueKind = number;

/** A large value in snapshots. Created when the first snapshot finds the value, or when it is loaded. */
export abstract class ValueParts extends Parts {
  abstract readonly kind: ValueKind;
  /** The keys among which it was last found. */
  home: Parts | null = null;

  /** Writes what its key's record says of it besides id and kind; `load` reads it. */
  abstract header(into: ByteWriter): void;

  /** A write has looked up the value and may change any part of it. */
  found(): void {}
}
