import type { FeatureLevel } from '../../base/feature-level.ts';
import type { RdbCodec } from '../rdb/codec.ts';
import type { RdbModule, RdbValue } from '../rdb/rdb-value.ts';
import type { ByteReader } from '../snapshot/byte-reader.ts';
import type { ValueForm } from '../snapshot/value-form.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import type { Sender, Target } from '../transfer/patch.ts';
import type { Value } from '../value.ts';
import type { Costs } from './costs.ts';

/**
 * All that the rest of the server knows about a data type. `V` is its class, and `R` what its RDB
 * decoders return.
 */
export interface ValueType<V extends Value, R extends RdbValue = RdbModule> {
  /** Below this feature level no value of the type enters the dataset. */
  readonly level: FeatureLevel;
  /** Whether a key keeps a value that has no elements. */
  readonly mayBeEmpty: boolean;
  /** The first byte of a value in snapshots, forever. 1, 2, 14 and 15 mean other things. */
  readonly tag: number;
  readonly snapshot: ValueForm<V & object>;
  /** Null: its values are always objects in the heap. */
  readonly packing: Packing<V> | null;
  readonly rdb: RdbCodec<V, R>;
  readonly transfer: Transfer<V & object>;
  /** Whether its memory is in buffers, so that an import needs no room for it in the heap. */
  isOffHeap?(value: V): boolean;
  /** Charges for `value.copy()`. */
  spendCopy(costs: Costs, value: V): void;
}

/** {@link Packing.maxChars} of the collections. */
export const MAX_PACKED_VALUE_CHARS = 1024;

/** How a small value lies in its key's cell, outside the heap. Its `size` must fit 16 bits. */
export interface Packing<V> {
  /** Every read copies the text, so a longer one stays in the heap. At most 8192. */
  readonly maxChars: number;
  /** Undefined: the value is not a single text now. */
  text(value: V): string | undefined;
  /** A byte that is kept with the text. */
  variant?(value: V): number;
  /** A new object that behaves exactly like the one that was packed. */
  unpack(hash: KeyHash, text: string, size: number, variant: number): V;
}

/** How a value goes to another group in patches while it changes: see `transfer/FORMAT.md`. */
export interface Transfer<V> {
  /** The first byte of its patches, which are in logs forever. */
  readonly patchType: number;
  sender(value: V): Sender;
  /** Changes `old`, or makes a value if there is none. Throws the `Malformed` of `ByteReader`. */
  patch(old: Value | undefined, from: ByteReader, target: Target): Value;
  /** Whether even a small value goes in patches, and not in RDB form, whose times cannot be shifted. */
  needsPatches?(value: V): boolean;
}
