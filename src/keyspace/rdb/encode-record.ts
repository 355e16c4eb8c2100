import { fail } from '../../base/assert.ts';
import { HashValue } from '../hash/value.ts';
import { ListValue } from '../list/value.ts';
import { SetValue } from '../set/value.ts';
import { SortedSet } from '../sorted-set/sorted-set.ts';
import { UnsortedSet } from '../sorted-set/unsorted-set.ts';
import { Stream } from '../stream/stream.ts';
import { RawString } from '../string/raw-string.ts';
import { isString, type Value } from '../value.ts';
import { encodeStreamEnd, encodeStreamNode } from './encode-stream.ts';
import {
  RDB_DEADLINE,
  RDB_HASH,
  RDB_HASH_DEADLINES,
  RDB_LIST,
  RDB_SET,
  RDB_STREAM_2,
  RDB_STREAM_3,
  RDB_STRING,
  RDB_VALKEY_HASH_DEADLINES,
  RDB_VERSION_7_0,
  RDB_VERSION_VALKEY_9,
  RDB_ZSET_2,
} from './rdb-type.ts';
import type { Writer } from './writer.ts';

/** Members of a sorted set that are fetched at once. */
const SLICE_ELEMENTS = 128;
/** A large value pauses whenever the writer holds this much. */
export const SLICE_BYTES: number = 256 * 1024;

export interface KeyRecord {
  readonly key: string;
  readonly value: Value | UnsortedSet;
  readonly deadline: number | undefined;
}

/** Writes the rest of a value, a slice at each step. The value must not change meanwhile. */
export type Slices = Generator<void, void>;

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
  const type = typeOf(value, version);
  writer.byte(type);
  writer.text(key);
  if (value instanceof UnsortedSet) return unsortedSet(value, writer);
  if (value instanceof RawString && value.length > SLICE_BYTES) return longString(value, writer);
  if (value instanceof ListValue) return list(value, writer);
  if (value instanceof SetValue) return set(value, writer);
  if (value instanceof SortedSet) return sortedSet(value, writer);
  if (value instanceof HashValue) return hash(value, type, writer);
  if (value instanceof Stream) return stream(value, type === RDB_STREAM_3, writer);
  if (isString(value)) writer.value(value);
  return null;
}

export function hasFieldDeadlines(value: KeyRecord['value']): boolean {
  return value instanceof HashValue && value.nextDeadline() !== Number.POSITIVE_INFINITY;
}

function typeOf(value: KeyRecord['value'], version: number): number {
  if (value instanceof UnsortedSet) return RDB_ZSET_2;
  if (isString(value)) return RDB_STRING;
  if (value instanceof ListValue) return RDB_LIST;
  if (value instanceof SetValue) return RDB_SET;
  if (value instanceof SortedSet) return RDB_ZSET_2;
  if (value instanceof Stream) return version === RDB_VERSION_7_0 ? RDB_STREAM_2 : RDB_STREAM_3;
  if (!(value instanceof HashValue)) fail(`no form for a ${value.type}`);
  if (version === RDB_VERSION_7_0 || !hasFieldDeadlines(value)) return RDB_HASH;
  return version === RDB_VERSION_VALKEY_9 ? RDB_VALKEY_HASH_DEADLINES : RDB_HASH_DEADLINES;
}

function* longString(value: RawString, writer: Writer): Slices {
  const bytes = value.view();
  writer.length(bytes.length);
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    writer.copy(bytes, at, Math.min(bytes.length, at + SLICE_BYTES));
    yield;
  }
}

function* list(value: ListValue, writer: Writer): Slices {
  writer.length(value.size);
  // Finding the start of a stretch takes time in a long list, so stretches are long.
  const stretch = SLICE_ELEMENTS * 32;
  for (let from = 0; from < value.size; from += stretch) {
    for (const element of value.range(from, Math.min(value.size, from + stretch))) {
      writer.text(element);
      if (writer.size >= SLICE_BYTES) yield;
    }
  }
}

function* set(value: SetValue, writer: Writer): Slices {
  writer.length(value.size);
  if (value.table === undefined) {
    for (const member of value.members()) writer.text(member);
    return;
  }
  for (let at = 0; at < value.size; at++) {
    writer.text(value.at(at));
    if (writer.size >= SLICE_BYTES) yield;
  }
}

/** Greatest first: Redis then inserts each at the head of its list. */
function* sortedSet(value: SortedSet, writer: Writer): Slices {
  writer.length(value.size);
  for (let end = value.size; end > 0; end -= SLICE_ELEMENTS) {
    const first = Math.max(0, end - SLICE_ELEMENTS);
    const members: string[] = [];
    const scores: number[] = [];
    value.collect({ first, count: end - first }, { members, scores });
    for (let i = members.length - 1; i >= 0; i--) {
      writer.text(members[i] as string);
      writer.double(scores[i] as number);
      if (writer.size >= SLICE_BYTES) yield;
    }
  }
}

function* unsortedSet(value: UnsortedSet, writer: Writer): Slices {
  writer.length(value.size);
  const pages = value.pages((member, score) => {
    writer.text(member);
    writer.double(score);
  });
  for (const _ of pages) if (writer.size >= SLICE_BYTES) yield;
}

function* hash(value: HashValue, type: number, writer: Writer): Slices {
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

function* stream(value: Stream, activity: boolean, writer: Writer): Slices {
  const { nodes, nodeCount } = value.entries;
  writer.length(nodeCount);
  for (let i = nodes.start; i < nodes.end; i++) {
    encodeStreamNode(nodes.at(i).save(), writer);
    if (writer.size >= SLICE_BYTES) yield;
  }
  encodeStreamEnd(value, activity, writer);
}
