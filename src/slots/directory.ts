import { learn } from './hand-over.ts';
import { hasSameManualRules, isSamePlacement } from './placement.ts';
import { formatRanges, overlap, type SlotRange, segments, within, without } from './ranges.ts';
import {
  type GroupNode,
  type GroupRecord,
  groupOf,
  type HeldRange,
  heldBy,
  type News,
  newest,
  type SlotState,
  served,
} from './state.ts';

/** Far above any epoch that the lost group can have reached unseen. */
const SEIZE_STEP = 1_000_000;
/** The same for the version of a group's record. */
const FORGET_STEP = 1_000_000;
/** Above the versions that a group may have announced to some others before it was lost and restored. */
const RESTORE_STEP = 10_000;
/** Above what a rival may have reached by moves, and below a seizure. */
const KEEP_STEP = 1001;

/** Takes in what another group knows. */
export function merge(state: SlotState, news: News): SlotState {
  const byId = new Map(state.groups.map((group) => [group.id, group]));
  for (const heard of news.groups) {
    const known = byId.get(heard.id);
    if (known === undefined || isNewer(heard, known)) byId.set(heard.id, heard);
  }
  const all = [...byId.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  const members = all.flatMap(({ status, nodes }) => (status === 'active' ? nodes : []));
  const groups = all.map((group) => (hasJoined(group, members) ? forgotten(group) : group));
  return learn({ ...state, groups }, news.ranges);
}

/** Whether others know of slots that this group has taken, and it does not. It has then been rolled back. */
export function showsMissedMove(state: SlotState, news: News): boolean {
  return segments(state.ranges, heldBy(news, state.self)).some(
    ({ a, b }) => a !== undefined && b !== undefined && b.epoch > a.epoch,
  );
}

/** Slots for which two maps name different holders at one epoch. */
export interface Dispute extends SlotRange {
  readonly epoch: number;
  /** The lower id. */
  readonly winner: string;
  readonly loser: string;
}

export function disputes(ours: readonly HeldRange[], theirs: readonly HeldRange[]): Dispute[] {
  return segments(ours, theirs).flatMap(({ first, last, a, b }) => {
    if (a === undefined || a.epoch !== b?.epoch || a.group === b.group) return [];
    const [winner, loser] = a.group < b.group ? [a.group, b.group] : [b.group, a.group];
    return [{ first, last, epoch: a.epoch, winner, loser }];
  });
}

/**
 * From feature level 3 on, before a merge: disputed slots go to the lower id. This group keeps those in which
 * it has keys, until an operator decides, and those that it has released, because their next epoch decides.
 */
export function withTiesBroken(
  state: SlotState,
  heard: readonly HeldRange[],
  hasKeys: (slots: readonly SlotRange[]) => boolean,
): SlotState {
  const won = without(disputes(state.ranges, heard), state.departure?.slots ?? [])
    .filter((dispute) => dispute.loser !== state.self || !hasKeys([dispute]))
    .map(({ first, last, epoch, winner }) => ({ first, last, group: winner, epoch }));
  return won.length === 0 ? state : { ...state, ranges: newest(won, state.ranges) };
}

/** The claim by which an operator ends a dispute over these slots in favour of this group. */
export function kept(state: SlotState, slots: readonly SlotRange[]): HeldRange[] {
  return within(served(state), slots).map((range) => ({
    ...range,
    epoch: range.epoch + KEEP_STEP,
  }));
}

function isNewer(heard: GroupRecord, known: GroupRecord): boolean {
  if (heard.version !== known.version) return heard.version > known.version;
  // Any rule will do that all groups share: the record's own group then corrects it.
  return JSON.stringify(heard) > JSON.stringify(known);
}

/** The version of a group's next record, if `cluster` runs it. */
export function nextVersion(before: GroupRecord | undefined, cluster: string | undefined): number {
  return (before?.version ?? 0) + (isReplacedBy(before, cluster) ? RESTORE_STEP : 1);
}

function isReplacedBy(before: GroupRecord | undefined, cluster: string | undefined): boolean {
  return before?.cluster !== undefined && before.cluster !== cluster;
}

/** A restored group that an operator links takes its original's place, however old its backup is. */
export function withSenderFirst(ours: News, theirs: News, sender: string | null): News {
  const groups = theirs.groups.map((heard) => {
    const known = heard.id === sender ? groupOf(ours, sender) : undefined;
    if (!isReplacedBy(known, heard.cluster)) return heard;
    return { ...heard, version: Math.max(heard.version, nextVersion(known, heard.cluster)) };
  });
  return { ...theirs, groups };
}

/** A guest that has joined a group has another name there. */
function hasJoined({ status, nodes }: GroupRecord, members: readonly GroupNode[]): boolean {
  return status === 'guest' && isAmong(nodes, members);
}

/**
 * The first state of the group that an unassigned node founds. If it has the address of a dead member, the
 * others have taken it for that member and forgotten it, one version later. This record outranks that.
 */
export function asActive(state: SlotState): SlotState {
  const active = (own: GroupRecord): GroupRecord => ({
    ...own,
    version: own.version + 2,
    status: 'active',
  });
  const groups = state.groups.map((group) => (group.id === state.self ? active(group) : group));
  return { ...state, groups };
}

/** Whether the group is forgotten, and its server is a member of another: nothing answers for it any more. */
export function isAbsorbed(state: SlotState, id: string): boolean {
  const group = groupOf(state, id);
  if (group?.status !== 'forgotten' || group.nodes.length !== 1) return false;
  return state.groups.some(
    ({ status, nodes }) => status === 'active' && isAmong(group.nodes, nodes),
  );
}

function isAmong(nodes: readonly GroupNode[], members: readonly GroupNode[]): boolean {
  return members.some(({ host, port }) => host === nodes[0]?.host && port === nodes[0].port);
}

/** It keeps its addresses, in case slots are still on their way to it. */
export function forgotten(group: GroupRecord): GroupRecord {
  return { ...group, version: group.version + 1, status: 'forgotten' };
}

/** Forgotten on request. No record that the group has sent meanwhile, or only to others, outranks this. */
export function dismissed(group: GroupRecord): GroupRecord {
  return { ...forgotten(group), version: group.version + FORGET_STEP };
}

/** Whether the group has slots, or may be about to get some. A forgotten one then announces itself again. */
export function isInUse(state: SlotState, id: string): boolean {
  if (heldBy(state, id).length > 0 || state.departure?.target === id) return true;
  return id === state.self && state.arrivals.length > 0;
}

/**
 * Why two sides must not be linked; null: they may. Different holders of a slot are only a matter of
 * old news if the epochs differ and one side knows both groups.
 */
export function conflict(ours: News, theirs: News): string | null {
  const knows = (news: News, group: string): boolean =>
    groupOf(news, group) !== undefined || heldBy(news, group).length > 0;
  const disputed = segments(ours.ranges, theirs.ranges).filter(({ a, b }) => {
    if (a === undefined || b === undefined || a.group === b.group) return false;
    return a.epoch === b.epoch || !(knows(ours, b.group) || knows(theirs, a.group));
  });
  const [first] = disputed;
  if (first === undefined) return null;
  const same = disputed.filter(
    ({ a, b }) => a?.group === first.a?.group && b?.group === first.b?.group,
  );
  return (
    `groups ${first.a?.group} and ${first.b?.group} both hold slots ${formatRanges(same)}. ` +
    'Start a new group without slots, and move slots to it'
  );
}

/** The same if one side would serve slots by older placement rules. `sender`: the other, if it is known. */
export function rulesConflict(ours: SlotState, theirs: News, sender: string | null): string | null {
  if (isSamePlacement(ours.placement, theirs.placement)) return null;
  const [own, other] = [ours.placement?.version ?? 0, theirs.placement?.version ?? 0];
  // The older side adopts automatic rules, as it does the moves that it has missed.
  if (own !== other && hasSameManualRules(ours.placement, theirs.placement)) return null;
  const older = own > other ? sender : ours.self;
  if (!newest(ours.ranges, theirs.ranges).some(({ group }) => group === older)) return null;
  return (
    `the placement rules differ (versions ${own} and ${other}), so keys of group ${older} could be hidden. ` +
    'Restore all groups from one backup, or give up that group with RAFT.SLOTS SEIZE'
  );
}

/** The other group, if the two maps differ only in slots that have moved between it and this one. */
export function partnerOf(before: SlotState, after: SlotState): string | null {
  if (before.groups !== after.groups) return null;
  const changed = segments(before.ranges, after.ranges).filter(({ a, b }) => a?.epoch !== b?.epoch);
  const involved = new Set(changed.flatMap(({ a, b }) => [a?.group, b?.group]));
  if (involved.size !== 2 || !involved.delete(after.self)) return null;
  return [...involved][0] ?? null;
}

/** Gives this group slots that nobody holds. Returns the first slot that somebody holds instead. */
export function claim(state: SlotState, slots: readonly SlotRange[]): SlotState | number {
  const [busy] = within(state.ranges, slots);
  if (busy !== undefined) return busy.first;
  const claimed = slots.map(({ first, last }) => ({ first, last, group: state.self, epoch: 1 }));
  return { ...state, ranges: newest(state.ranges, claimed) };
}

/**
 * Takes over the slots of a group that is lost for good, without its keys, and takes back those that were
 * released to it. Null while keys of an unfinished move are still in the way.
 */
export function seize(state: SlotState, lost: string): SlotState | null {
  const theirs = heldBy(state, lost);
  const leftOvers = [state.stale, ...state.arrivals.map(({ slots }) => slots)];
  if (leftOvers.some((slots) => overlap(slots, theirs))) return null;
  const isOwed = state.departure?.target === lost;
  const raised = (ranges: readonly HeldRange[]): HeldRange[] =>
    ranges.map((range) => ({ ...range, group: state.self, epoch: range.epoch + SEIZE_STEP }));
  const owed = isOwed ? within(state.ranges, state.departure?.slots ?? []) : [];
  return {
    ...state,
    ranges: newest(newest(state.ranges, raised(theirs)), raised(owed)),
    groups: state.groups.map((group) => (group.id === lost ? forgotten(group) : group)),
    departure: isOwed ? null : state.departure,
  };
}

/** A restored copy must not call the groups of the original: it waits until it is introduced. */
export function restoredAs(state: SlotState, cluster: string): SlotState {
  const groups = state.groups
    .filter(({ status }) => status === 'active')
    .map((group) => (group.id === state.self ? group : { ...group, version: 0, nodes: [] }));
  return { ...state, cluster, groups };
}

/** Whether it is such a copy. It has the original's id, so it must not answer calls for that either. */
export function awaitsIntroduction(
  { self, cluster, groups }: SlotState,
  clusterId: string,
): boolean {
  if (cluster !== clusterId) return true;
  return self !== cluster && groups.every(({ id, nodes }) => id === self || nodes.length === 0);
}

/** How many slots have been taken without their keys, counting each time. It never falls. */
export function seizedSlots({ ranges }: News): number {
  return ranges.reduce(
    (sum, { first, last, epoch }) => sum + (last - first + 1) * Math.floor(epoch / SEIZE_STEP),
    0,
  );
}
