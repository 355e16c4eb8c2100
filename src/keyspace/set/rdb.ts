import {
  type BuildContext,
  type Built,
  DUPLICATE,
  type RdbCodec,
  SLICE_BYTES,
  type Slices,
} from '../rdb/codec.ts';
import { readIntset } from '../rdb/intset.ts';
import { demand } from '../rdb/malformed.ts';
import { RDB_SET, RDB_SET_INTSET, RDB_SET_LISTPACK, RDB_VERSION_7_0 } from '../rdb/rdb-type.ts';
import type { RdbSet } from '../rdb/rdb-value.ts';
import { listpackTexts, plainTexts } from '../rdb/texts.ts';
import type { Writer } from '../rdb/writer.ts';
import { RESTORED_ELEMENT_BYTES } from '../types/costs.ts';
import { SetValue } from './value.ts';

export const setRdb: RdbCodec<SetValue, RdbSet> = {
  decoders: {
    [RDB_SET]: (reader) => set(plainTexts(reader, 1)),
    [RDB_SET_INTSET]: (reader) => set(readIntset(reader.bytes(), reader.allowance)),
    [RDB_SET_LISTPACK]: (reader) => set(listpackTexts(reader)),
  },
  spendBuilding: (costs, { members }) => costs.put(members.length, RESTORED_ELEMENT_BYTES),
  build: buildSet,
  extend(value, { members }, { limits }) {
    for (const member of members) value.add(member, false, limits);
    return true;
  },
  dump(value, writer) {
    writer.byte(RDB_SET);
    writer.length(value.size);
    value.forEach((member) => {
      writer.text(member);
    });
    return RDB_VERSION_7_0;
  },
  recordType: () => RDB_SET,
  record,
};

function set(members: readonly string[]): RdbSet {
  demand(members.length > 0, 'an empty set');
  return { type: 'set', members };
}

function buildSet({ members }: RdbSet, { hash, limits }: BuildContext): Built {
  const built = SetValue.expecting(hash, members[0] ?? '', members.length, limits);
  for (const member of members) if (!built.add(member, false, limits)) return DUPLICATE;
  return { kind: 'value', value: built };
}

function* record(value: SetValue, writer: Writer): Slices {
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
