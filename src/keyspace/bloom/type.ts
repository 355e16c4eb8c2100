import type { ValueType } from '../types/value-type.ts';
import { type BloomFilter, FILTER_BYTES } from './filter.ts';
import { bloomRdb } from './rdb.ts';
import { bloomForm } from './snapshot-form.ts';
import { bloomTransfer } from './transfer.ts';

export const bloomType: ValueType<BloomFilter> = {
  level: 3,
  mayBeEmpty: true,
  tag: 10,
  snapshot: bloomForm,
  packing: null,
  rdb: bloomRdb,
  transfer: bloomTransfer,
  isOffHeap: ({ bits }) => bits.length > FILTER_BYTES,
  spendCopy(costs, { bits }) {
    costs.spendBytes(FILTER_BYTES);
    costs.raw(bits.length);
  },
};
