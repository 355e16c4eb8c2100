/**
 * The reads before a change of the automatic placement rules, which takes keys along: see
 * `slots/SPEC.md`.
 */

import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { hasGroupReplicas } from '../../keyspace/feed.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Reply } from '../../resp/reply.ts';
import { automaticRules, type Placement, type PrefixRule } from '../../slots/placement.ts';
import { rangeAt } from '../../slots/ranges.ts';
import { STRANDED } from '../../slots/rule-changes.ts';
import type { HeldRange } from '../../slots/state.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { encodeKeys, lendableBytes, memoryOf } from '../cross-group/loans.ts';
import {
  cannotChangeRules,
  RULES_CHANGED,
  reslottedKeys,
  rulesRefusal,
} from './placement-entry.ts';

/** A slot with more keys is not searched for those of its rule. */
const FEW_KEYS = 1000;

export interface CarryRequest {
  readonly placement: Placement;
  /** The coordinator's map. The locks confirm it, while a group may have old news of the others. */
  readonly ranges: readonly HeldRange[];
  /** For each group, the milliseconds by which its clock is ahead of a common one. */
  readonly offsets: Readonly<Record<string, number>>;
  /** The most memory that may leave one group. */
  readonly maxBytes: number;
}

/** Returns whether this group is short of room, then the id of each other group and the keys that it gets. */
function leavingKeys({ keyspace, isShort }: RunContext, request: CarryRequest): Reply {
  const { placement, ranges, offsets, maxBytes } = request;
  const { slots } = keyspace;
  if (slots === null) return RULES_CHANGED;
  const { self } = slots.state;
  const refusal = rulesRefusal(keyspace, slots.state, placement);
  if (refusal !== null) return refusal;
  const leaving = reslottedKeys(keyspace, slots.state, placement).filter(
    ({ to }) => !slots.serves(to),
  );
  if (memoryOf(keyspace, leaving) > Math.min(maxBytes, lendableBytes(keyspace))) {
    return cannotChangeRules(
      `${leaving.length} of the keys in group ${self} ${STRANDED}, and are too large to move at once. ` +
        'Move all slots to one group first: balsa-admin cluster keep or unkeep with --gather',
    );
  }
  const targets = [...new Set(leaving.map(({ to }) => rangeAt(ranges, to)?.group ?? ''))];
  const parcels = targets.map((target) => {
    const keys = leaving.filter(({ to }) => rangeAt(ranges, to)?.group === target);
    return [target, encodeKeys(keyspace, keys, (offsets[target] ?? 0) - (offsets[self] ?? 0))];
  });
  return [Number(isShort === true), ...parcels];
}

function isUnused(keyspace: Keyspace, { prefix, slot }: PrefixRule): boolean {
  if (keyspace.slots?.serves(slot) !== true) return false;
  return keyspace.databases().every((db) => {
    const names = db.size === 0 ? [] : db.slotKeys.names(slot, FEW_KEYS);
    return names.length < FEW_KEYS && !names.some((name) => name.includes(prefix));
  });
}

/** From level 4 on. */
export const carryRules: DataCommand = dataCommand<CarryRequest>({
  name: 'raft.rules-carry',
  kind: 'read',
  arity: 2,
  flags: ['admin'],
  group: 'raft',
  since: '0.4.0',
  summary: 'Returns the keys that would leave this group under these placement rules.',
  complexity: 'O(N) with N keys in the group',
  syntax: 'request',
  parse: (args) => JSON.parse(args.string(1)),
  run: leavingKeys,
});

/** It is only ever read. The reply is null below level 4. */
export const surveyRules: DataCommand = dataCommand<undefined>({
  name: 'raft.rules-survey',
  kind: 'read',
  arity: 1,
  flags: ['admin'],
  group: 'raft',
  since: '0.4.0',
  summary:
    'Returns the number of keys, whether replicas follow, and the automatic rules without keys.',
  complexity: 'O(N) with N rules',
  syntax: '',
  parse: () => undefined,
  run({ keyspace }) {
    if (keyspace.level < FOURTH_LEVEL) return null;
    const keys = keyspace.databases().reduce((sum, { size }) => sum + size, 0);
    const rules = automaticRules(keyspace.slots?.state.placement);
    const unused = rules.filter((rule) => isUnused(keyspace, rule)).map(({ prefix }) => prefix);
    return [keys, Number(hasGroupReplicas(keyspace.feed, keyspace.clock)), ...unused];
  },
});
