import { type RdbCodec, SLICE_BYTES, type Slices } from '../rdb/codec.ts';
import { demand } from '../rdb/malformed.ts';
import {
  RDB_LIST,
  RDB_LIST_QUICKLIST,
  RDB_LIST_QUICKLIST_2,
  RDB_LIST_ZIPLIST,
  RDB_VERSION_7_0,
} from '../rdb/rdb-type.ts';
import type { RdbList } from '../rdb/rdb-value.ts';
import type { Reader } from '../rdb/reader.ts';
import { listpackTexts, plainTexts, ziplistTexts } from '../rdb/texts.ts';
import type { Writer } from '../rdb/writer.ts';
import { ListValue } from './value.ts';

export const listRdb: RdbCodec<ListValue, RdbList> = {
  decoders: {
    [RDB_LIST]: (reader) => list(plainTexts(reader, 1)),
    [RDB_LIST_ZIPLIST]: (reader) => list(ziplistTexts(reader)),
    [RDB_LIST_QUICKLIST]: (reader) => quicklist(reader, false),
    [RDB_LIST_QUICKLIST_2]: (reader) => quicklist(reader, true),
  },
  spendBuilding: (costs, { elements }) => costs.answer(elements.length),
  build: ({ elements }) => ({ kind: 'value', value: ListValue.of(elements) }),
  extend(value, { elements }) {
    value.push('tail', elements);
    return true;
  },
  dump(value, writer) {
    writer.byte(RDB_LIST);
    writer.length(value.size);
    value.forEach((element) => {
      writer.text(element);
    });
    return RDB_VERSION_7_0;
  },
  recordType: () => RDB_LIST,
  record,
};

function list(elements: readonly string[]): RdbList {
  demand(elements.length > 0, 'an empty list');
  return { type: 'list', elements };
}

/** What a node of a quicklist is: a single element, or a packed list. */
const NODE_PLAIN = 1;
const NODE_PACKED = 2;

/** Reads ziplist nodes or, with `typed`, listpacks and single elements. Nodes may be empty. */
function quicklist(reader: Reader, typed: boolean): RdbList {
  const elements: string[] = [];
  for (let left = reader.count(1); left > 0; left--) {
    const container = typed ? reader.length() : NODE_PACKED;
    if (container === NODE_PLAIN) {
      elements.push(reader.text());
      continue;
    }
    demand(container === NODE_PACKED, 'a node of an unknown kind');
    for (const text of typed ? listpackTexts(reader) : ziplistTexts(reader)) elements.push(text);
  }
  return list(elements);
}

function* record(value: ListValue, writer: Writer): Slices {
  writer.length(value.size);
  // Finding the start of a stretch takes time in a long list, so stretches are long.
  const stretch = 4096;
  for (let from = 0; from < value.size; from += stretch) {
    for (const element of value.range(from, Math.min(value.size, from + stretch))) {
      writer.text(element);
      if (writer.size >= SLICE_BYTES) yield;
    }
  }
}
