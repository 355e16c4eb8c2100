import type { Collection } from '../collection.ts';

/** What a type may charge to a command's `Budget`, which explains the methods. */
export interface Costs {
  spendSteps(count: number): void;
  spendBytes(count: number): void;
  text(chars: number): void;
  raw(length: number): void;
  answer(count: number, each?: number): void;
  put(count: number, each?: number, chars?: number): void;
}

/** Bytes a collection takes once it is no longer packed, however few elements it has. */
export const TABLE_BYTES = 2500;
/** Bytes per element of a copy, which shares its text with the original. */
export const COPIED_ELEMENT_BYTES = 70;
export const COPIED_NODE_BYTES = 200;
/** Bytes per element of a restored value, besides its text. */
export const RESTORED_ELEMENT_BYTES = 40;
const STEPS_OF_A_PACKED_VALUE = 1000;

interface Members extends Collection {
  forEach(visit: (name: string) => void): void;
}

/** Charges for a copy of a hash, set or sorted set: one string, or hashing all names again. */
export function spendMembersCopy(costs: Costs, value: Members): void {
  const encoding = value.encoding();
  if (encoding === 'intset' || encoding === 'listpack') {
    costs.spendSteps(STEPS_OF_A_PACKED_VALUE);
    return;
  }
  costs.spendBytes(TABLE_BYTES);
  let chars = 0;
  value.forEach((name) => {
    chars += name.length;
  });
  costs.put(value.size, COPIED_ELEMENT_BYTES, chars);
}
