import { DUPLICATE, type RdbCodec, SLICE_BYTES, type Slices } from '../rdb/codec.ts';
import {
  decodeDeadlineHash,
  decodeDeadlineListpack,
  decodeValkeyHash,
} from '../rdb/decode-hash.ts';
import { demand } from '../rdb/malformed.ts';
import {
  RDB_HASH,
  RDB_HASH_DEADLINES,
  RDB_HASH_DEADLINES_EARLY,
  RDB_HASH_DEADLINES_LISTPACK,
  RDB_HASH_DEADLINES_LISTPACK_EARLY,
  RDB_HASH_LISTPACK,
  RDB_HASH_ZIPLIST,
  RDB_HASH_ZIPMAP,
  RDB_VALKEY_HASH_DEADLINES,
  RDB_VERSION_7_0,
  RDB_VERSION_7_4,
  RDB_VERSION_VALKEY_9,
} from '../rdb/rdb-type.ts';
import type { RdbHash } from '../rdb/rdb-value.ts';
import { listpackTexts, plainTexts, ziplistTexts } from '../rdb/texts.ts';
import type { Writer } from '../rdb/writer.ts';
import { readZipmap } from '../rdb/zipmap.ts';
import { RESTORED_ELEMENT_BYTES } from '../types/costs.ts';
import { HashValue } from './value.ts';

export const hashRdb: RdbCodec<HashValue, RdbHash> = {
  decoders: {
    [RDB_HASH]: (reader) => hash(plainTexts(reader, 2)),
    [RDB_HASH_ZIPMAP]: (reader) => hash(readZipmap(reader.bytes(), reader.allowance)),
    [RDB_HASH_ZIPLIST]: (reader) => hash(ziplistTexts(reader)),
    [RDB_HASH_LISTPACK]: (reader) => hash(listpackTexts(reader)),
    [RDB_HASH_DEADLINES]: (reader) => decodeDeadlineHash(reader, true),
    // Valkey's form has the same number.
    [RDB_HASH_DEADLINES_EARLY]: (reader, version) =>
      version === RDB_VERSION_VALKEY_9
        ? decodeValkeyHash(reader)
        : decodeDeadlineHash(reader, false),
    [RDB_HASH_DEADLINES_LISTPACK]: (reader) => decodeDeadlineListpack(reader, true),
    [RDB_HASH_DEADLINES_LISTPACK_EARLY]: (reader) => decodeDeadlineListpack(reader, false),
  },
  spendBuilding: (costs, { pairs }) => costs.put(pairs.length / 2, RESTORED_ELEMENT_BYTES),
  build(decoded, { hash, now, limits }) {
    const value = new HashValue(hash);
    if (value.setAll(decoded.pairs, limits) !== decoded.pairs.length / 2) return DUPLICATE;
    setDeadlines(value, decoded, now);
    return value.size === 0 ? { kind: 'gone' } : { kind: 'value', value };
  },
  extend(value, part, { now, limits }) {
    value.setAll(part.pairs, limits);
    setDeadlines(value, part, now);
    return true;
  },
  dump,
  recordType(value, version) {
    if (version === RDB_VERSION_7_0 || !hasFieldDeadlines(value)) return RDB_HASH;
    return version === RDB_VERSION_VALKEY_9 ? RDB_VALKEY_HASH_DEADLINES : RDB_HASH_DEADLINES;
  },
  record,
};

export function hasFieldDeadlines(value: unknown): boolean {
  return value instanceof HashValue && value.nextDeadline() !== Number.POSITIVE_INFINITY;
}

function hash(pairs: readonly string[]): RdbHash {
  demand(pairs.length > 0 && pairs.length % 2 === 0, 'an empty hash, or half a pair');
  return { type: 'hash', pairs, deadlines: undefined };
}

function setDeadlines(hash: HashValue, { pairs, deadlines }: RdbHash, now: number): void {
  deadlines?.forEach((deadline, i) => {
    const field = pairs[2 * i] as string;
    if (deadline > now) hash.setDeadline(field, deadline);
    else if (deadline !== 0) hash.delete(field);
  });
}

function dump(hash: HashValue, writer: Writer): number {
  let earliest = Number.POSITIVE_INFINITY;
  hash.forEach((_field, _value, deadline) => {
    if (deadline !== undefined && deadline < earliest) earliest = deadline;
  });
  const expires = earliest !== Number.POSITIVE_INFINITY;
  writer.byte(expires ? RDB_HASH_DEADLINES : RDB_HASH);
  if (expires) writer.int64(earliest);
  writer.length(hash.size);
  hash.forEach((field, value, deadline) => {
    // Relative to one less than the earliest deadline; 0 means none.
    if (expires) writer.length(deadline === undefined ? 0 : deadline - earliest + 1);
    writer.text(field);
    writer.text(value);
  });
  return expires ? RDB_VERSION_7_4 : RDB_VERSION_7_0;
}

function* record(value: HashValue, writer: Writer, type: number): Slices {
  const earliest = value.nextDeadline();
  const write = (field: string, text: string, deadline: number | undefined): void => {
    // Relative to one less than the earliest deadline; 0 means none.
    if (type === RDB_HASH_DEADLINES)
      writer.length(deadline === undefined ? 0 : deadline - earliest + 1);
    writer.text(field);
    writer.text(text);
    if (type === RDB_VALKEY_HASH_DEADLINES) writer.int64(deadline ?? -1);
  };
  if (type === RDB_HASH_DEADLINES) writer.int64(earliest);
  writer.length(value.size);
  if (value.encoding() !== 'hashtable') {
    value.forEach(write);
    return;
  }
  for (let at = 0; at < value.fields; at++) {
    const pair = value.pairAt(at);
    if (pair === undefined) continue;
    write(pair[0], pair[1], type === RDB_HASH ? undefined : value.deadline(pair[0]));
    if (writer.size >= SLICE_BYTES) yield;
  }
}
