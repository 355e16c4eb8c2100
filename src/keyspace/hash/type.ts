import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { RdbHash } from '../rdb/rdb-value.ts';
import { memberSender } from '../transfer/member-senders.ts';
import { membersOfHash, patchHash } from '../transfer/members.ts';
import { spendMembersCopy } from '../types/costs.ts';
import { MAX_PACKED_VALUE_CHARS, type ValueType } from '../types/value-type.ts';
import { hasFieldDeadlines, hashRdb } from './rdb.ts';
import { hashForm } from './snapshot-form.ts';
import { HashValue } from './value.ts';

export const TAG_HASH = 4;

export const hashType: ValueType<HashValue, RdbHash> = {
  level: FIRST_LEVEL,
  mayBeEmpty: false,
  tag: TAG_HASH,
  snapshot: hashForm,
  packing: {
    maxChars: MAX_PACKED_VALUE_CHARS,
    text: (value) => value.packed,
    unpack: (hash, text, size) => HashValue.ofPacked(hash, text, size),
  },
  rdb: hashRdb,
  transfer: {
    patchType: 4,
    sender: (value) => memberSender(membersOfHash(value)),
    patch: patchHash,
    needsPatches: hasFieldDeadlines,
  },
  spendCopy: spendMembersCopy,
};
