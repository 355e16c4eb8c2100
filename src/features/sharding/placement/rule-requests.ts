import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import { LIMITS } from '../../../base/limits.ts';
import { SLOT_LOCKED } from '../../../commands/cross-group/scope.ts';
import {
  CHECK_RULES,
  cannotChangeRules,
  mapWithRules,
  RULES_CHANGED,
  rulesRefusal,
  SET_RULES,
} from '../../../commands/slots/placement-entry.ts';
import { NOT_SHARDED } from '../../../commands/slots/slot-entry.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../../resp/reply.ts';
import { whenAllKnow } from '../../../server/access/news.ts';
import { NO_CLUSTER } from '../../../server/errors.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import { SLOTS } from '../../../slots/key-slot.ts';
import {
  hasSameAutomaticRules,
  hasZones,
  needsFourthLevel,
  type Placement,
  type Rule,
  type Scope,
} from '../../../slots/placement.ts';
import { ALL_SLOTS } from '../../../slots/ranges.ts';
import {
  changedRules,
  nextPlacement,
  type RuleChange,
  ruleFor,
  scopeText,
  withSpread,
} from '../../../slots/rule-changes.ts';
import type { Coordinator } from '../cross-group/coordinator.ts';
import type { LockQueue } from '../cross-group/lock-queue.ts';
import { ABORTED } from '../cross-group/result.ts';
import type { Founding } from '../founding.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { Moves } from '../moves/moves.ts';
import type { SlotStore } from '../slot-store.ts';
import { carry, type GroupSurvey, surveyGroups } from './carrying.ts';

const SYNTAX = new ErrorReply(
  'ERR RAFT.SLOTS RULE takes LIST, ADD <PREFIX prefix | DB index>... [SLOT slot] [ZONE zone], ' +
    'or DROP <PREFIX prefix | DB index>...',
);
const MOVING = cannotChangeRules('slots are being moved. Try again when that has ended');
const ZONES_NEED_LEVEL = cannotChangeRules(
  'a zone needs all groups to answer, and to be at feature level 4. See balsa-admin cluster status',
);

interface Parts {
  readonly store: SlotStore;
  readonly founding: Pick<Founding, 'isPending'>;
  readonly moves: Pick<Moves, 'isIdle'>;
  readonly locks: Pick<LockQueue, 'locksAnyOf'>;
  readonly crossGroup: Coordinator;
}

/** RAFT.SLOTS RULE, on a leader. A change may be repeated. */
export function ruleRequest(host: GroupsHost, parts: Parts, args: Args, done: Done): void {
  const { leader, decides, lastView } = parts.store;
  if (leader === null) done(NO_CLUSTER);
  else if (leader.keyspace.slots === null ? parts.founding.isPending : !decides)
    done(LEADER_CHANGED);
  else if (args.count === 1 && args.is(0, 'LIST')) {
    const rules = lastView?.state.placement?.rules ?? [];
    done(rules.map(ruleReply));
  } else {
    const change = parseChange(args, leader.keyspace.count);
    const next = isError(change) ? change : placementAfter(leader, change);
    if (next === null) confirmUnchanged(parts.store, done);
    else if (isError(next)) done(next);
    else if (!parts.moves.isIdle) done(MOVING);
    else withSurvey(parts, leader, next, (change) => commit(host, parts, leader, change, done));
  }
}

function ruleReply(rule: Rule): Reply {
  return [
    ...('db' in rule ? ['db', rule.db] : ['prefix', rule.prefix]),
    ...['slot', rule.slot],
    ...(rule.isAutomatic ? ['automatic', 1] : []),
    ...(rule.zone === undefined ? [] : ['zone', rule.zone]),
  ];
}

function parseChange(args: Args, databases: number): RuleChange | ErrorReply {
  const action = args.string(0).toLowerCase();
  if ((action !== 'add' && action !== 'drop') || args.count % 2 === 0) return SYNTAX;
  const scopes: Scope[] = [];
  let slot: number | undefined;
  let zone: string | undefined;
  for (let i = 1; i < args.count; i += 2) {
    const value = args.string(i + 1);
    const isBelow = (limit: number): boolean => /^\d{1,10}$/.test(value) && Number(value) < limit;
    if (args.is(i, 'PREFIX')) scopes.push({ prefix: value });
    else if (args.is(i, 'DB')) {
      if (!isBelow(databases)) return cannotChangeRules(`databases go from 0 to ${databases - 1}`);
      scopes.push({ db: Number(value) });
    } else if (args.is(i, 'SLOT') && action === 'add' && slot === undefined) {
      if (!isBelow(SLOTS)) return cannotChangeRules(`slots go from 0 to ${SLOTS - 1}`);
      slot = Number(value);
    } else if (args.is(i, 'ZONE') && action === 'add' && zone === undefined) zone = value;
    else return SYNTAX;
  }
  return scopes.length === 0 ? SYNTAX : { action, scopes, slot, zone };
}

/** Null: nothing changes. */
function placementAfter(
  { keyspace, clusterId }: Replica,
  change: RuleChange,
): Placement | ErrorReply | null {
  const state = mapWithRules(keyspace, clusterId);
  const before = state.placement?.rules ?? [];
  const rules = changedRules(before, change);
  if (typeof rules === 'string') return cannotChangeRules(rules);
  const next = nextPlacement(state, rules);
  const isSame = rules.length === before.length && rules.every((rule, i) => rule === before[i]);
  return rulesRefusal(keyspace, state, next) ?? (isSame ? null : next);
}

interface Change {
  readonly placement: Placement;
  /** An automatic rule ends. The operator has not put its keys where they are, so they are taken along. */
  readonly carriesKeys: boolean;
  /** Null unless all groups have shown that they are at level 4. */
  readonly groups: readonly GroupSurvey[] | null;
}

/** The rules that end are recorded, if all groups can read that record. */
function withSurvey(
  { store, crossGroup }: Parts,
  { keyspace, clusterId }: Replica,
  next: Placement,
  then: (change: Change) => void,
): void {
  const before = mapWithRules(keyspace, clusterId).placement;
  const ended = (before?.rules ?? []).filter((rule) => !next.rules.includes(rule));
  const dropped = ended.filter((rule) => ruleFor(next.rules, rule) === undefined);
  const surveyed = (groups: readonly GroupSurvey[] | null): void => {
    const records = groups !== null || needsFourthLevel(before);
    const carriesKeys = !hasSameAutomaticRules(before, next);
    then({ placement: records ? withSpread(next, dropped) : next, carriesKeys, groups });
  };
  if ((ended.length === 0 && !hasZones(next)) || keyspace.level < FOURTH_LEVEL) surveyed(null);
  else if (store.view === null) surveyed([]);
  else if (store.isApart) surveyed(null);
  else crossGroup.caller.run(surveyGroups(crossGroup), 'node', surveyed);
}

/** Only an entry proves that this node still leads. Without a map the entry answers with an error. */
function confirmUnchanged(store: SlotStore, done: Done): void {
  const version = store.lastView?.rulesVersion;
  store.change({ kind: 'fence' }, (reply) => {
    if (store.lastView?.rulesVersion !== version) done(RULES_CHANGED);
    else done(reply === NOT_SHARDED ? OK : reply);
  });
}

function commit(
  { world, logger }: GroupsHost,
  parts: Parts,
  leader: Replica,
  { placement, carriesKeys, groups }: Change,
  done: Done,
): void {
  const { store, crossGroup } = parts;
  const finish: Done = (reply) => {
    if (isError(reply)) {
      done(reply);
      return;
    }
    const rules = placement.rules.map((rule) => `${scopeText(rule)} in slot ${rule.slot}`);
    logger.notice(`The placement rules are now: ${rules.join(', ') || 'none'}`);
    // Followers refuse keys of several slots by themselves.
    whenAllKnow(world, leader, leader.applied, () => done(OK));
  };
  const text = JSON.stringify(placement);
  const isFirstZone = hasZones(placement) && !needsFourthLevel(store.lastView?.state.placement);
  const isAlone = store.isApart && leader.keyspace.level >= FOURTH_LEVEL;
  if (isFirstZone && groups === null && !isAlone) done(ZONES_NEED_LEVEL);
  else if (store.view?.servesAll !== false) commitAlone(parts, leader, placement, finish);
  else if (store.isApart) done(cannotChangeRules('the groups are not linked. Use CLUSTER MEET'));
  else if (!carriesKeys) crossGroup.inAllGroups([CHECK_RULES, text], [SET_RULES, text], finish);
  else if (groups === null) done(ABORTED);
  else
    crossGroup.caller.run(carry(crossGroup, groups, placement, LIMITS.lentBytes), 'node', finish);
}

/** A group with all slots needs one entry. Keys must not enter or leave a locked slot by it. */
function commitAlone(
  { store, locks }: Parts,
  leader: Replica,
  placement: Placement,
  done: Done,
): void {
  if (store.isChangingRules) done(RULES_CHANGED);
  else if (locks.locksAnyOf(leader, ALL_SLOTS)) done(SLOT_LOCKED);
  else store.change({ kind: 'rules', cluster: leader.clusterId, placement }, done);
}
