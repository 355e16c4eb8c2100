import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { RdbSortedSet } from '../rdb/rdb-value.ts';
import { memberSender } from '../transfer/member-senders.ts';
import { membersOfSortedSet, patchSortedSet } from '../transfer/members.ts';
import { spendMembersCopy } from '../types/costs.ts';
import { MAX_PACKED_VALUE_CHARS, type ValueType } from '../types/value-type.ts';
import { sortedSetRdb } from './rdb.ts';
import { sortedSetForm } from './snapshot-form.ts';
import { SortedSet } from './sorted-set.ts';

export const sortedSetType: ValueType<SortedSet, RdbSortedSet> = {
  level: FIRST_LEVEL,
  mayBeEmpty: false,
  tag: 7,
  snapshot: sortedSetForm,
  packing: {
    maxChars: MAX_PACKED_VALUE_CHARS,
    text: (value) => value.packed,
    unpack: (hash, text, size) => SortedSet.ofPacked(hash, text, size),
  },
  rdb: sortedSetRdb,
  transfer: {
    patchType: 6,
    sender: (value) => memberSender(membersOfSortedSet(value)),
    patch: patchSortedSet,
  },
  spendCopy: spendMembersCopy,
};
