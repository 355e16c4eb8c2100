import {
  type BuildContext,
  DUPLICATE,
  type RdbCodec,
  SLICE_BYTES,
  type Slices,
} from '../rdb/codec.ts';
import { demand } from '../rdb/malformed.ts';
import {
  RDB_VERSION_7_0,
  RDB_ZSET,
  RDB_ZSET_2,
  RDB_ZSET_LISTPACK,
  RDB_ZSET_ZIPLIST,
} from '../rdb/rdb-type.ts';
import type { RdbSortedSet } from '../rdb/rdb-value.ts';
import type { Reader } from '../rdb/reader.ts';
import { parseScore } from '../rdb/score.ts';
import { listpackTexts, ziplistTexts } from '../rdb/texts.ts';
import type { Writer } from '../rdb/writer.ts';
import { SortedSet } from './sorted-set.ts';
import type { UnsortedSet } from './unsorted-set.ts';

/** Bytes per restored member, besides its text. */
const SCORED_BYTES = 70;
/** Members that are fetched at once. */
const SLICE_ELEMENTS = 128;

export const sortedSetRdb: RdbCodec<SortedSet, RdbSortedSet> = {
  decoders: {
    [RDB_ZSET]: (reader) => sortedSet(reader, false),
    [RDB_ZSET_2]: (reader) => sortedSet(reader, true),
    [RDB_ZSET_ZIPLIST]: (reader) => packedSortedSet(ziplistTexts(reader)),
    [RDB_ZSET_LISTPACK]: (reader) => packedSortedSet(listpackTexts(reader)),
  },
  spendBuilding: (costs, { members }) => costs.put(members.length, SCORED_BYTES),
  build(decoded, context) {
    const value = new SortedSet(context.hash);
    extend(value, decoded, context);
    return value.size === decoded.members.length ? { kind: 'value', value } : DUPLICATE;
  },
  extend,
  dump,
  recordType: () => RDB_ZSET_2,
  record,
};

/** Bytes that replace the length of a score. */
const SCORE_NEGATIVE_INFINITY = 255;
const SCORE_INFINITY = 254;
const SCORE_NAN = 253;

function sortedSet(reader: Reader, binary: boolean): RdbSortedSet {
  const members: string[] = [];
  const scores: number[] = [];
  for (let left = reader.count(2); left > 0; left--) {
    members.push(reader.text());
    const score = binary ? reader.double() : readScore(reader);
    demand(!Number.isNaN(score), 'a score that is no number');
    scores.push(score);
  }
  demand(members.length > 0, 'an empty sorted set');
  return { type: 'zset', members, scores };
}

function readScore(reader: Reader): number {
  const length = reader.byte();
  if (length === SCORE_NEGATIVE_INFINITY) return Number.NEGATIVE_INFINITY;
  if (length === SCORE_INFINITY) return Number.POSITIVE_INFINITY;
  return length === SCORE_NAN ? Number.NaN : parseScore(reader.raw(length));
}

function packedSortedSet(elements: readonly string[]): RdbSortedSet {
  demand(elements.length > 0 && elements.length % 2 === 0, 'an empty sorted set, or half a pair');
  const members: string[] = [];
  const scores: number[] = [];
  for (let i = 0; i < elements.length; i += 2) {
    members.push(elements[i] as string);
    scores.push(parseScore(elements[i + 1] as string));
  }
  return { type: 'zset', members, scores };
}

function extend(
  value: SortedSet,
  { members, scores }: RdbSortedSet,
  { limits }: BuildContext,
): true {
  members.forEach((member, i) => {
    value.set(member, scores[i] as number, limits);
  });
  return true;
}

/** Greatest first: Redis then inserts each at the head of its list. */
function dump(set: SortedSet, writer: Writer): number {
  writer.byte(RDB_ZSET_2);
  writer.length(set.size);
  const members: string[] = [];
  const scores: number[] = [];
  set.collect({ first: 0, count: set.size }, { members, scores });
  for (let i = members.length - 1; i >= 0; i--) {
    writer.text(members[i] as string);
    writer.double(scores[i] as number);
  }
  return RDB_VERSION_7_0;
}

function* record(value: SortedSet, writer: Writer): Slices {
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

export function* unsortedRecord(value: UnsortedSet, writer: Writer): Slices {
  writer.length(value.size);
  const pages = value.pages((member, score) => {
    writer.text(member);
    writer.double(score);
  });
  for (const _ of pages) if (writer.size >= SLICE_BYTES) yield;
}
