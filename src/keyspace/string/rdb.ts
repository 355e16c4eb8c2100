import { type RdbCodec, SLICE_BYTES, stringSlices } from '../rdb/codec.ts';
import { RDB_STRING, RDB_VERSION_7_0 } from '../rdb/rdb-type.ts';
import type { RdbString } from '../rdb/rdb-value.ts';
import { RawString } from './raw-string.ts';
import { replyOf, type StringValue } from './value.ts';

export const stringRdb: RdbCodec<StringValue, RdbString> = {
  decoders: { [RDB_STRING]: (reader) => ({ type: 'string', value: reader.value() }) },
  spendBuilding() {},
  build: ({ value }) => ({ kind: 'value', value }),
  extend(value, part) {
    if (!(value instanceof RawString)) return false;
    value.append(replyOf(part.value));
    return true;
  },
  dump(value, writer) {
    writer.byte(RDB_STRING);
    writer.value(value);
    return RDB_VERSION_7_0;
  },
  recordType: () => RDB_STRING,
  record(value, writer) {
    if (value instanceof RawString && value.length > SLICE_BYTES)
      return stringSlices(writer, value.length, [value.view()]);
    writer.value(value);
    return null;
  },
};
