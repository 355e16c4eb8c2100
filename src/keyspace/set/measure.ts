import type { DigestSink } from '../collection.ts';
import { KeyHash } from '../tables/key-hash.ts';
import type { SetTable } from './table.ts';

/** Fixed seeds, unlike those of tables, because digests are compared between nodes. */
const FIRST: KeyHash = new KeyHash({ high: 0x452821e6, low: 0x38d01377 });
const SECOND: KeyHash = new KeyHash({ high: 0x0be5466c, low: 0x34e90c6c });

/** Feeds the members as sums of their hashes, which do not depend on the order. */
export function feedMembers(
  sink: DigestSink,
  members: { readonly size: number; forEach(visit: (member: string) => void): void },
): void {
  let first = 0;
  let second = 0;
  members.forEach((member) => {
    first = (first + FIRST.of(member)) | 0;
    second = (second + SECOND.of(member)) | 0;
  });
  sink.number(members.size);
  sink.number(first);
  sink.number(second);
}

/** Measured bytes besides the members: of a packed set, of a table, and of each entry in that. */
const PACKED_BYTES = 88;
const TABLE_BYTES = 1400;
const ENTRY_BYTES = 32;

/** Bytes of a set whose members take `bytes` in one string. */
export function memoryOfPacked(bytes: number): number {
  return PACKED_BYTES + bytes;
}

export function memoryOfTable({ entries, stringBytes }: SetTable): number {
  return TABLE_BYTES + entries.count * ENTRY_BYTES + stringBytes;
}
