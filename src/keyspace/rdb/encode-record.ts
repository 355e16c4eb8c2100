import { unsortedRecord } from '../sorted-set/rdb.ts';
import { UnsortedSet } from '../sorted-set/unsorted-set.ts';
import { typeOf } from '../types/registry.ts';
import type { Value } from '../value.ts';
import type { Slices } from './codec.ts';
import { RDB_DEADLINE, RDB_ZSET_2 } from './rdb-type.ts';
import type { Writer } from './writer.ts';

export interface KeyRecord {
  readonly key: string;
  readonly value: Value | UnsortedSet;
  readonly deadline: number | undefined;
}

/**
 * Writes a key as a file of this RDB version has it; version 10 has no place for field deadlines.
 * Returns null if the record is complete.
 */
export function encodeRecord(record: KeyRecord, version: number, writer: Writer): Slices | null {
  const { key, value, deadline } = record;
  if (deadline !== undefined) {
    writer.byte(RDB_DEADLINE);
    writer.int64(deadline);
  }
  if (value instanceof UnsortedSet) {
    writer.byte(RDB_ZSET_2);
    writer.text(key);
    return unsortedRecord(value, writer);
  }
  const { rdb } = typeOf(value);
  const type = rdb.recordType(value, version);
  writer.byte(type);
  writer.text(key);
  return rdb.record(value, writer, type);
}
