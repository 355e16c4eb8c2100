import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { RdbString } from '../rdb/rdb-value.ts';
import { patchRawString, RawStringSender } from '../transfer/string.ts';
import type { ValueType } from '../types/value-type.ts';
import { stringRdb } from './rdb.ts';
import { rawStringForm } from './snapshot-form.ts';
import type { StringValue } from './value.ts';

/** Snapshots and moves handle short texts and integers themselves, and ask this for `RawString`. */
export const stringType: ValueType<StringValue, RdbString> = {
  level: FIRST_LEVEL,
  mayBeEmpty: true,
  tag: 3,
  snapshot: rawStringForm,
  packing: null,
  rdb: stringRdb,
  transfer: { patchType: 2, sender: (value) => new RawStringSender(value), patch: patchRawString },
  spendCopy(costs, value) {
    if (typeof value === 'object') costs.raw(value.length);
  },
};
