import type { FeatureLevel } from '../../base/feature-level.ts';
import type { DataLimits } from '../limits.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import type { Costs } from '../types/costs.ts';
import type { Value } from '../value.ts';
import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/** How the values of one type are written and read in Redis's format. `R` is a decoded value. */
export interface RdbCodec<V, R> {
  /** For a type that Redis has in a module: its name there. See `moduleCodec`. */
  readonly module?: string;
  /** For other types: by the first byte of a value. */
  readonly decoders: Readonly<Record<number, Decoder<R>>>;
  /** The first feature level that builds this value. Absent or undefined: that of the type. */
  levelOf?(decoded: R): FeatureLevel | undefined;
  /** Charges for {@link build}. */
  spendBuilding(costs: Costs, decoded: R): void;
  /** Takes over what `decoded` holds. */
  build(decoded: R, context: BuildContext): Built;
  /** Adds the next part of a large value. False, with nothing changed, if it does not continue it. */
  extend?(value: V, part: R, context: BuildContext): boolean;
  /** Writes a value at once, its first byte too. Returns the RDB version that introduced the form used. */
  dump(value: V, writer: Writer, form: RdbForm): number;
  /** The first byte of its record in a file of this RDB version. */
  recordType(value: V, version: number): number;
  /** Writes what follows the key in a record of that type. Returns null if that is done. */
  record(value: V, writer: Writer, type: number): Slices | null;
}

/** Throws `Malformed`. `version` is that of the payload or file. */
export type Decoder<R> = (reader: Reader, version: number, isOfFile: boolean) => R;

/**
 * `oldest`: the oldest form of a type that Redis 7.0 has, unless the value needs a later one; newer
 * details may be lost (when stream consumers were active). `newest`: nothing is lost.
 * `portable`: like `oldest`, but a stream never needs a later form.
 */
export type RdbForm = 'portable' | 'oldest' | 'newest';

/** Writes the rest of a value, a slice at each step. The value must not change meanwhile. */
export type Slices = Generator<void, void>;

/** A large value pauses whenever the writer holds this much. */
export const SLICE_BYTES: number = 256 * 1024;

export interface BuildContext {
  readonly hash: KeyHash;
  /** Fields whose deadline has passed by now are left out. In ms since the epoch. */
  readonly now: number;
  /** Absent: the defaults. */
  readonly limits?: DataLimits;
  /** Absent: the newest. */
  readonly level?: FeatureLevel;
  /** Pays for what `spendBuilding` cannot foresee, such as the text of a binary document. Absent: nobody. */
  readonly costs?: Pick<Costs, 'spendSteps' | 'spendBytes'>;
}

/** `gone`: everything in it has expired. */
export type Built =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'malformed'; readonly problem: string }
  | { readonly kind: 'gone' };

export const DUPLICATE: Built = { kind: 'malformed', problem: 'an element twice' };

/** Writes a string that is given in pieces with `length` bytes in all. */
export function* stringSlices(
  writer: Writer,
  length: number,
  pieces: Iterable<string | Buffer>,
): Slices {
  writer.length(length);
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at += SLICE_BYTES) {
      const end = Math.min(piece.length, at + SLICE_BYTES);
      if (typeof piece === 'string') writer.raw(piece.slice(at, end));
      else writer.copy(piece, at, end);
      if (writer.size >= SLICE_BYTES) yield;
    }
  }
}
