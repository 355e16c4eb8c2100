import { BY_TAG, typeOf } from '../types/registry.ts';
import type { Packing } from '../types/value-type.ts';
import { sizeOf, type Value } from '../value.ts';
import type { KeyHash } from './key-hash.ts';

/** A small collection as its cell holds it. */
export interface PackedValue {
  /** The tag of its type, and above that its variant. Never stored on disk. */
  readonly form: number;
  /** Number of elements. */
  readonly size: number;
  readonly text: string;
}

const TAG_BITS = 8;
const TAG_MASK: number = (1 << TAG_BITS) - 1;

/** Undefined for a value that cannot be in a cell in this way. */
export function packedValue(value: Value): PackedValue | undefined {
  const { tag, packing } = typeOf(value);
  if (packing === null) return undefined;
  const text = packing.text(value);
  if (text === undefined || text.length > packing.maxChars) return undefined;
  return { form: tag | ((packing.variant?.(value) ?? 0) << TAG_BITS), size: sizeOf(value), text };
}

/** A new object that behaves exactly like the one that was packed. */
export function unpackedValue(hash: KeyHash, { form, size, text }: PackedValue): Value {
  const packing = BY_TAG[form & TAG_MASK]?.packing as Packing<Value>;
  return packing.unpack(hash, text, size, form >>> TAG_BITS);
}
