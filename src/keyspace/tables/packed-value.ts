import type { Collection } from '../collection.ts';
import { HashValue } from '../hash/value.ts';
import { ListValue } from '../list/value.ts';
import { SetValue } from '../set/value.ts';
import { SortedSet } from '../sorted-set/sorted-set.ts';
import type { Value } from '../value.ts';
import type { KeyHash } from './key-hash.ts';

/** A small collection as its cell holds it. */
export interface PackedValue {
  /** Its type and, for a set, the width of its members. Never stored on disk. */
  readonly form: number;
  /** Number of elements. */
  readonly size: number;
  readonly text: string;
}

/** Every read copies the text, so a longer one stays in the heap. */
export const MAX_PACKED_VALUE_CHARS = 1024;

export const FORM_HASH = 0;
const FORM_LIST = 1;
const FORM_SORTED_SET = 2;
/** The width is added. */
const FORM_SET = 3;

/** Undefined for a value that cannot be in a cell in this way. */
export function packedValue(value: Value): PackedValue | undefined {
  if (value instanceof HashValue) return ifShort(FORM_HASH, value, value.packed);
  if (value instanceof SetValue) return ifShort(FORM_SET + value.width, value, value.packed);
  if (value instanceof SortedSet) return ifShort(FORM_SORTED_SET, value, value.packed);
  if (!(value instanceof ListValue) || typeof value.body !== 'string') return undefined;
  return ifShort(FORM_LIST, value, value.body);
}

function ifShort(form: number, value: Collection, text?: string): PackedValue | undefined {
  if (text === undefined || text.length > MAX_PACKED_VALUE_CHARS) return undefined;
  return { form, size: value.size, text };
}

/** A new object that behaves exactly like the one that was packed. */
export function unpackedValue(hash: KeyHash, { form, size, text }: PackedValue): Collection {
  if (form === FORM_HASH) return HashValue.ofPacked(hash, text, size);
  if (form === FORM_LIST) return new ListValue(text, size);
  if (form === FORM_SORTED_SET) return SortedSet.ofPacked(hash, text, size);
  return SetValue.ofPacked(hash, text, size, form - FORM_SET);
}
