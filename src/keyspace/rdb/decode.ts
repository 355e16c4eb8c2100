import { BY_RDB_TYPE } from '../types/registry.ts';
import type { Decoder } from './codec.ts';
import { demand } from './malformed.ts';
import { decodeModule } from './module.ts';
import {
  RDB_MODULE,
  RDB_VALKEY_HASH_DEADLINES,
  RDB_VERSION_7_4,
  RDB_VERSION_VALKEY_9,
} from './rdb-type.ts';
import type { RdbValue } from './rdb-value.ts';
import type { Reader } from './reader.ts';

/** Reads a value whose first byte was `type`. Throws `Malformed` if it is not one. */
export function decodeValue(
  type: number,
  reader: Reader,
  version: number = RDB_VERSION_7_4,
): RdbValue {
  return decoderOf(type, version)(reader, version, false);
}

/** Like {@link decodeValue}, for a value of a file or a part of one. */
export function decodeFileValue(type: number, reader: Reader, version: number): RdbValue {
  return decoderOf(type, version)(reader, version, true);
}

function decoderOf(type: number, version: number): Decoder<RdbValue> {
  if (type === RDB_MODULE) return decodeModule;
  const decoder = BY_RDB_TYPE[type]?.rdb.decoders[type];
  const isOfValkey = version === RDB_VERSION_VALKEY_9 && type > RDB_VALKEY_HASH_DEADLINES;
  demand(decoder !== undefined && !isOfValkey, 'a value of an unknown type');
  return decoder;
}
