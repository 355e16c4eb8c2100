import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { RdbSet } from '../rdb/rdb-value.ts';
import { memberSender } from '../transfer/member-senders.ts';
import { membersOfSet, patchSet } from '../transfer/members.ts';
import { spendMembersCopy } from '../types/costs.ts';
import { MAX_PACKED_VALUE_CHARS, type ValueType } from '../types/value-type.ts';
import { setRdb } from './rdb.ts';
import { setForm } from './snapshot-form.ts';
import { SetValue } from './value.ts';

export const setType: ValueType<SetValue, RdbSet> = {
  level: FIRST_LEVEL,
  mayBeEmpty: false,
  tag: 6,
  snapshot: setForm,
  packing: {
    maxChars: MAX_PACKED_VALUE_CHARS,
    text: (value) => value.packed,
    variant: (value) => value.width,
    unpack: (hash, text, size, width) => SetValue.ofPacked(hash, text, size, width),
  },
  rdb: setRdb,
  transfer: { patchType: 5, sender: (value) => memberSender(membersOfSet(value)), patch: patchSet },
  spendCopy: spendMembersCopy,
};
