/** What entries do to the placement rules, from feature level 3 on: see `slots/SPEC.md`. */
import { FOURTH_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Reslotted } from '../../keyspace/tables/slot-keys.ts';
import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import { dropArrival, sweepable } from '../../slots/hand-over.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import {
  hasSameAutomaticRules,
  hasSameManualRules,
  MAX_PREFIX_BYTES,
  needsFourthLevel,
  type Placement,
  RuleTable,
} from '../../slots/placement.ts';
import { ALL_SLOTS, formatRanges, rangeAt, type SlotRange, without } from '../../slots/ranges.ts';
import { nameText, nextPlacement, STRANDED } from '../../slots/rule-changes.ts';
import { heldBy, type SlotState } from '../../slots/state.ts';
import { wholeState } from '../../slots/unsharding.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { storeKeys } from '../cross-group/loans.ts';
import { sendMark } from '../feed/marks.ts';
import { entryExclusion } from '../load/exclusions.ts';

export const CHECK_RULES = 'raft.rules-check';
export const SET_RULES = 'raft.rules-set';
export const RULES_CHANGED: ErrorReply = new ErrorReply(
  'TRYAGAIN the placement rules or the slot map have changed meanwhile',
);

/** Whether a command is a step of a transaction that changes the placement rules. */
export function isOfRuleChange({ name }: { readonly name: string }): boolean {
  return name.startsWith('raft.rules-');
}

export function cannotChangeRules(why: string): ErrorReply {
  return new ErrorReply(`ERR cannot change the placement rules: ${why}`);
}

/** The map that has a group's rules. Those of a group that is not sharded wait in its former map. */
export function mapWithRules({ slots, formerSlots }: Keyspace, cluster: string): SlotState {
  return (slots ?? formerSlots)?.state ?? wholeState(cluster, undefined);
}

/** Why a group cannot get these rules now, whatever keys it has; null: it can. */
export function rulesRefusal(
  keyspace: Keyspace,
  state: SlotState,
  next: Placement,
): ErrorReply | null {
  if (keyspace.level <= SECOND_LEVEL) {
    return cannotChangeRules(
      `they need feature level 3, and group ${state.self} is at level ${keyspace.level}. ` +
        'Upgrade all nodes, and check raft.max-feature-level',
    );
  }
  if (state.external !== undefined) return cannotChangeRules('an orchestrator makes the slot map');
  const free = formatRanges(without(ALL_SLOTS, state.ranges));
  if (free !== '')
    return cannotChangeRules(`slots ${free} have no group. Take them first: CLUSTER ADDSLOTSRANGE`);
  const least = nextPlacement(state, next.rules);
  if (next.version < least.version || next.epochShift < least.epochShift) return RULES_CHANGED;
  return entryExclusion(keyspace, 'new-rules');
}

/** The keys of these slots that get another, in an order that differs between nodes. */
function* reslotted(
  keyspace: Keyspace,
  slots: readonly SlotRange[],
  next: Placement | undefined,
): Generator<Reslotted> {
  const rules = new RuleTable(next?.rules ?? []);
  const isMarked = new Uint8Array(SLOTS);
  for (const { first, last } of slots) isMarked.fill(1, first, last + 1);
  for (const { index: db, slotKeys } of keyspace.databases().filter(({ size }) => size > 0))
    yield* slotKeys.reslotted(isMarked, rules, db);
}

function byName(a: Reslotted, b: Reslotted): number {
  return a.db - b.db || (a.key < b.key ? -1 : 1);
}

/** The keys of this group's own slots that get another, in the same order on all nodes. */
export function reslottedKeys(
  keyspace: Keyspace,
  state: SlotState,
  next: Placement | undefined,
): Reslotted[] {
  return [...reslotted(keyspace, heldBy(state, state.self), next)].sort(byName);
}

/**
 * Deletes the keys that go to another group, and writes the others anew, so that indexes notice their
 * slots.
 */
function reslot(keyspace: Keyspace, state: SlotState, next: Placement | undefined): void {
  const messages = keyspace.outbox.length;
  for (const { db, key, to } of reslottedKeys(keyspace, state, next)) {
    const database = keyspace.database(db);
    const stays = rangeAt(state.ranges, to)?.group === state.self;
    const value = stays ? database.lookupWrite(key) : undefined;
    const deadline = database.deadline(key);
    database.delete(key, 0);
    if (value === undefined) continue;
    database.set(key, value, 0);
    if (deadline !== undefined) database.expireAt(key, deadline, 0);
  }
  keyspace.outbox.truncate(messages);
}

/** It names the least such key, so that all nodes answer alike. */
function strandedRefusal(keyspace: Keyspace, state: SlotState, next: Placement): ErrorReply | null {
  const holder = (slot: number): string | undefined => rangeAt(state.ranges, slot)?.group;
  let least: Reslotted | null = null;
  let count = 0;
  for (const one of reslotted(keyspace, without(ALL_SLOTS, sweepable(state)), next)) {
    if (holder(one.from) === holder(one.to)) continue;
    count++;
    if (least === null || one.key < least.key) least = one;
  }
  if (least === null) return null;
  return cannotChangeRules(
    `${count} of the keys in group ${state.self} ${STRANDED}, such as ` +
      `${nameText(least.key.slice(0, MAX_PREFIX_BYTES))} in database ${least.db} (from slot ${least.from} to ${least.to}). ` +
      'Delete or rename such keys, or move all slots to one group first: balsa-admin cluster keep or unkeep with --gather',
  );
}

/** Copies and left-over keys of moves were chosen by the old rules, and must not reach a served slot. */
export function setPlacement(
  keyspace: Keyspace,
  before: SlotState,
  placement: Placement | undefined,
): SlotState {
  const { placement: _, ...rest } = before.arrivals.reduce<SlotState>(dropArrival, before);
  const strays = [...reslotted(keyspace, sweepable(rest), placement)];
  strays.sort(byName);
  for (const { db, key } of strays) keyspace.database(db).delete(key);
  if (!hasSameAutomaticRules(before.placement, placement)) reslot(keyspace, rest, placement);
  const state = { ...rest, ...(placement && { placement }) };
  keyspace.setSlots(state);
  return state;
}

/** The change in a group that has all slots, where no key can change its group. */
export function setRulesAlone(keyspace: Keyspace, cluster: string, placement: Placement): Reply {
  const state = mapWithRules(keyspace, cluster);
  const refusal = rulesRefusal(keyspace, state, placement);
  if (refusal !== null) return refusal;
  if (keyspace.slots === null) keyspace.setFormerSlots({ ...state, placement });
  else if (keyspace.slots.servesAll) setPlacement(keyspace, state, placement);
  else return RULES_CHANGED;
  return OK;
}

/**
 * A group without slots takes no part in a change, and hears of it later. One with slots has a lock
 * until it has applied the change. If it has none, it was restored or recovered from before that.
 */
export function learnsRules({ level, slots, crossGroup }: Keyspace, heard: Placement): boolean {
  if (slots === null || level <= SECOND_LEVEL || heard.version <= slots.rulesVersion) return false;
  const { state } = slots;
  if (slots.isMoving || state.external !== undefined) return false;
  if (level < FOURTH_LEVEL && needsFourthLevel(heard)) return false;
  if (heldBy(state, state.self).length === 0) return true;
  return !crossGroup.ledger.hasLocks && hasSameManualRules(state.placement, heard);
}

const COMMON = {
  arity: 2,
  group: 'raft',
  since: '0.3.0',
  complexity: 'O(N) with N keys in the group',
  syntax: 'placement',
} as const;

/** The change in several groups. All slots of the cluster are locked from the first command to the second. */
export const placementCommands: readonly DataCommand[] = [
  dataCommand<Placement>({
    ...COMMON,
    name: CHECK_RULES,
    kind: 'read',
    flags: ['admin'],
    summary: 'Tells whether this group can get these placement rules.',
    parse: (args) => JSON.parse(args.string(1)),
    run({ keyspace }, next): Reply {
      const state = keyspace.slots?.state;
      if (state === undefined) return RULES_CHANGED;
      return rulesRefusal(keyspace, state, next) ?? strandedRefusal(keyspace, state, next) ?? OK;
    },
  }),
  dataCommand<{ readonly next: Placement; readonly parcels: readonly string[] }>({
    ...COMMON,
    arity: -2,
    syntax: 'placement [keys ...]',
    name: SET_RULES,
    kind: 'write',
    flags: ['write', 'admin'],
    summary:
      'Replaces the placement rules. From level 4 on, it stores the keys that these bring here.',
    effect: null,
    parse: (args) => ({ next: JSON.parse(args.string(1)), parcels: readStrings(args, 2) }),
    run({ keyspace }, { next, parcels }): Reply {
      sendMark(keyspace, { kind: 'rules' });
      if (keyspace.slots !== null) setPlacement(keyspace, keyspace.slots.state, next);
      for (const keys of parcels) storeKeys(keyspace, Buffer.from(keys, 'latin1'));
      return OK;
    },
  }),
];
