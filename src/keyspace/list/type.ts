import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { RdbList } from '../rdb/rdb-value.ts';
import { ListSender, patchList } from '../transfer/list.ts';
import { COPIED_NODE_BYTES } from '../types/costs.ts';
import { MAX_PACKED_VALUE_CHARS, type ValueType } from '../types/value-type.ts';
import { listRdb } from './rdb.ts';
import { listForm } from './snapshot-form.ts';
import { ListValue } from './value.ts';

export const listType: ValueType<ListValue, RdbList> = {
  level: FIRST_LEVEL,
  mayBeEmpty: false,
  tag: 5,
  snapshot: listForm,
  packing: {
    maxChars: MAX_PACKED_VALUE_CHARS,
    text: ({ body }) => (typeof body === 'string' ? body : undefined),
    unpack: (_hash, text, size) => new ListValue(text, size),
  },
  rdb: listRdb,
  transfer: { patchType: 3, sender: (value) => new ListSender(value), patch: patchList },
  spendCopy: (costs, value) => costs.answer(value.nodes, COPIED_NODE_BYTES),
};
