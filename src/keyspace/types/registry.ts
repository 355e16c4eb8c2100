import { assert } from '../../base/assert.ts';
import { bloomType } from '../bloom/type.ts';
import type { TypeName } from '../collection.ts';
import { hashType } from '../hash/type.ts';
import { jsonType } from '../json/type.ts';
import { listType } from '../list/type.ts';
import type { RdbValue } from '../rdb/rdb-value.ts';
import { setType } from '../set/type.ts';
import { sortedSetType } from '../sorted-set/type.ts';
import { streamType } from '../stream/type.ts';
import { stringType } from '../string/type.ts';
import { typeName, type Value } from '../value.ts';
import type { ValueType } from './value-type.ts';

/** Its methods must only be given values of its own type, which {@link typeOf} ensures. */
export type AnyType = ValueType<Value, RdbValue>;

/** Every data type. */
export const TYPES: Readonly<Record<TypeName, AnyType>> = {
  string: stringType,
  hash: hashType,
  list: listType,
  set: setType,
  zset: sortedSetType,
  stream: streamType,
  'ReJSON-RL': jsonType,
  'MBbloom--': bloomType,
};

export function typeOf(value: Value): AnyType {
  return TYPES[typeName(value)];
}

/** The type that Redis has in a module under this name; undefined if balsa lacks it. */
export function typeOfModule(name: string): AnyType | undefined {
  return Object.values(TYPES).find(({ rdb }) => rdb.module === name);
}

type Index = readonly (AnyType | undefined)[];

function indexBy(numbersOf: (type: AnyType) => readonly number[]): Index {
  const index: AnyType[] = [];
  for (const type of Object.values(TYPES)) {
    for (const number of numbersOf(type)) {
      assert(index[number] === undefined, 'no two types share a number');
      index[number] = type;
    }
  }
  return index;
}

export const BY_TAG: Index = indexBy(({ tag }) => [tag]);
export const BY_PATCH_TYPE: Index = indexBy(({ transfer }) => [transfer.patchType]);
export const BY_RDB_TYPE: Index = indexBy(({ rdb }) => Object.keys(rdb.decoders).map(Number));
