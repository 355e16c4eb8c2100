import { Catalog } from '../../../../src/features/sharding/definitions/recipient.ts';
import { EMPTY_BYTES } from '../../../../src/keyspace/state.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type { LogSpace } from '../../../../src/replica/space/log-space.ts';
import { SNAPSHOTS_FAIL } from '../../../../src/replica/space/verdict.ts';
import type { Lock } from '../../../../src/slots/commit/ledger.ts';
import type { Rule } from '../../../../src/slots/placement.ts';
import { rangeAt } from '../../../../src/slots/ranges.ts';
import type { Departure } from '../../../../src/slots/state.ts';
import { SCRIPTS } from '../clients/family-scripts.ts';
import type { Result, Words } from '../connection.ts';
import type { Group, Node } from '../fleet.ts';
import { slotOf, spreadPrefix, TAGS } from '../keys.ts';
import { Periods } from '../periods.ts';
import type { Run } from '../run.ts';
import { canCall, knows } from './links.ts';
import { Locks, locksOf } from './locks.ts';

const SLOTS: readonly number[] = TAGS.map(slotOf);
const OF_CONNECTION = /^(PING|AUTH|HELLO|SELECT|READONLY|MULTI|EXEC|DISCARD|UNWATCH)$/i;
/** On the main port, a node answers these even without its own group. */
const OF_NODE =
  /^(CLUSTER|INFO|RAFT.INFO|(RAFT.)?CONFIG|ROLE|HELLO|CLIENT|TIME|LASTSAVE|\w+LOG|MODULE|LATENCY)$/;
/** Except for these: they need keys, or the feature level, which a restarted node learns from its log. */
const OF_GROUP = /^(CLUSTER (\w+KEYSINSLOT|GETSLOTMIGRATIONS|MYSHARDID)|COMMANDLOG)/;
/** These are answered once the other groups have the change, on any port. */
export const CHANGES_DEFINITIONS =
  /^(ACL (SETUSER|DELUSER|LOAD|\w+ROLE)|(FUNCTION|SCRIPT) (LOAD|DELETE|FLUSH|RESTORE)|FT\.(CREATE|DROPINDEX|ALTER|ALIAS\w+) .*)$/i;
const NOTHING: Needed = {
  isOfNode: true,
  groups: [],
  deciders: [],
  slots: [],
  spansGroups: false,
  isForAllSlots: false,
  lacksHolder: false,
  isInDoubt: false,
  isBetweenGroups: false,
  lacksRoom: false,
};
/** Milliseconds in which the nodes hear of a slot's new group. */
const NEWS = 300;
/** Of `maxmemory`. A command, or a move, may need the rest. */
const NEARLY_FULL = 0.7;

/** What some commands cannot be answered without. */
export interface Needed {
  /** Their node answers them by itself. */
  readonly isOfNode: boolean;
  readonly groups: readonly Group[];
  /** The groups that had to decide a transaction which had locked one of their slots. */
  readonly deciders: readonly Group[];
  readonly slots: readonly number[];
  /** Their slots were in several groups. */
  readonly spansGroups: boolean;
  /** One of them names no key. */
  readonly isForAllSlots: boolean;
  /** One of their slots had no group, or one that was not linked with their node's. */
  readonly lacksHolder: boolean;
  /** One of their slots was locked by a transaction whose deciding group could not be asked. */
  readonly isInDoubt: boolean;
  /** One of their slots was released, and its source's leader could not reach the target's. */
  readonly isBetweenGroups: boolean;
  /** A member of the group of one of their slots was short of memory or disk space. */
  readonly lacksRoom: boolean;
}

/** Records on which groups each slot of the clients' keys depended. */
export class Needs {
  readonly #run: Run;
  readonly #periods: Periods;
  readonly #groups: Set<Group> = new Set();
  readonly locks: Locks;
  /** The slots to which placement rules have ever sent keys, by the prefix of those keys. */
  readonly #ruleSlots: Map<string, Set<number>> = new Map(
    TAGS.map((tag) => [spreadPrefix(tag), new Set()]),
  );

  constructor(run: Run) {
    this.#run = run;
    this.locks = new Locks(run);
    this.#periods = new Periods(
      () => run.now,
      (name) => (name.endsWith('locked') ? 0 : NEWS),
    );
  }

  /** Memory and disk space can run out between two polls, so this is also called when they do. */
  pollRoom(): void {
    for (const { clusterId, nodes, members } of this.#groups) {
      const isShort = members.some(({ space }) => space.isFull || hasShortage(space));
      this.#periods.observe(`${clusterId} short`, isShort || nodes.some(isNearlyFull));
    }
  }

  poll(): void {
    const { groups, missedGroups } = this.#run.fleet;
    for (const group of groups) {
      this.#groups.add(group);
      for (const rule of group.slots?.state.placement?.rules ?? []) this.#noteRule(rule);
    }
    this.pollRoom();
    for (const group of this.#groups) {
      const isFull = hasFullLog(this.#run, group);
      this.#periods.observe(`${group.clusterId} full`, isFull);
      this.#periods.observe(`${group.clusterId} overdue`, isFull && hasExpiredKey(group));
    }
    const isShort = groups.some(({ members }) => members.some(({ space }) => hasShortage(space)));
    this.#periods.observe('definitions differ', isShort && haveOtherDefinitions(groups));
    const locks = this.locks.poll();
    const known = [
      ...groups,
      ...missedGroups.filter((lost) => groups.some((one) => knows(one, lost))),
    ];
    for (const group of this.#groups)
      this.#periods.observe(`all ${group.clusterId}`, known.includes(group));
    this.#periods.observe('all locked', locks.length > 0);
    const stalled = groups.flatMap((group) => stalledDeparture(this.#run, group) ?? []);
    this.#periods.observe('all between', stalled.length > 0);
    for (const slot of SLOTS) {
      const ids = groups.flatMap((group) => partiesTo(group, slot));
      const covers = ({ slots }: Lock): boolean => slots === 'all' || slots.includes(slot);
      const homes = groups.flatMap(locksOf).flatMap((lock) => (covers(lock) ? [lock.home] : []));
      for (const { id, clusterId } of this.#groups) {
        this.#periods.observe(`${slot} ${clusterId}`, ids.includes(id));
        this.#periods.observe(`${slot} decided by ${clusterId}`, homes.includes(id));
      }
      this.#periods.observe(`${slot} unserved`, !groups.some((group) => group.serves(slot)));
      // A lock on all slots is only on those of its own group.
      const ofHolder = groups.filter((group) => group.serves(slot)).flatMap(locksOf);
      this.#periods.observe(
        `${slot} locked`,
        ofHolder.some((lock) => covers(lock) && locks.includes(lock)),
      );
      this.#periods.observe(
        `${slot} between`,
        stalled.some(({ slots }) => rangeAt(slots, slot)),
      );
    }
    this.#pollGroups(groups, locks);
    this.#pollOldMaps();
    for (const { name, home } of this.#run.fleet.gateways) this.#periods.mark(`${name} at ${home}`);
  }

  /** A node that lags behind its leader still sends commands to the former group of a slot. */
  #pollOldMaps(): void {
    for (const { name, replica, group } of this.#run.fleet.nodes) {
      for (const slot of SLOTS) {
        const holder = replica?.keyspace.slots?.holder(slot);
        if (holder !== undefined && holder !== group?.slots?.holder(slot))
          this.#periods.mark(`${name} sends ${slot} to ${holder}`);
      }
    }
  }

  /** Records which groups have one of these locks, miss another group, or have released slots to one. */
  #pollGroups(groups: readonly Group[], locks: readonly Lock[]): void {
    for (const group of groups) {
      const own = group.leader?.replica?.keyspace.crossGroup.ledger.locks;
      this.#periods.observe(
        `${group.clusterId} locked`,
        locks.some(({ id }) => own?.has(id)),
      );
      for (const other of groups)
        this.#periods.observe(
          `${group.clusterId} misses ${other.clusterId}`,
          group !== other && !(canCall(group, other) && knows(other, group)),
        );
      for (const { id, clusterId } of this.#groups)
        this.#periods.observe(
          `${group.clusterId} releases to ${clusterId}`,
          group.slots?.state.departure?.target === id,
        );
    }
  }

  #noteRule(rule: Rule): void {
    for (const [prefix, slots] of this.#ruleSlots)
      if ('db' in rule || rule.prefix === prefix) slots.add(rule.slot);
  }

  /** When `needed` ms have passed since `time` in which all these groups had room in their logs. */
  elapsedWithRoom(groups: readonly Group[], time: number, needed: number): number {
    return this.#periods.elapsed(
      groups.map(({ clusterId }) => `${clusterId} full`),
      time,
      needed,
    );
  }

  /** Whether one of the groups had an expired key, and no room for the entry that deletes it. */
  awaitedExpiry(groups: readonly Group[], start: number, end: number): boolean {
    const names = groups.map(({ clusterId }) => `${clusterId} overdue`);
    return this.#periods.held(names, start, end);
  }

  wasAnyGroupShort({ start, end }: { readonly start: number; readonly end: number }): boolean {
    const names = [...this.#groups].map(({ clusterId }) => `${clusterId} short`);
    return (
      this.#run.conditions.held(['shortage'], start, end) && this.#periods.held(names, start, end)
    );
  }

  hadOtherDefinitions({ start, end }: { readonly start: number; readonly end: number }): boolean {
    return this.#periods.held(['definitions differ'], start, end);
  }

  /** `redirects`: their node does not proxy them. */
  of(commands: readonly Words[], result: Result, redirects: boolean): Needed {
    const { node, start, end, isStandalone } = result;
    if (
      !isStandalone &&
      commands.every(([name, what]) => OF_NODE.test(name) && !OF_GROUP.test(`${name} ${what}`))
    )
      return NOTHING;
    const slots = [...new Set(commands.flatMap((words) => this.#slotsOf(words)))];
    const held = (name: string): boolean => this.#periods.held([name], start, end);
    const ofSlots = (what: string): boolean => slots.some((slot) => held(`${slot} ${what}`));
    // A script that declares no key begins in its node's group.
    const isKeyless = commands.some(([name, , keys]) => name === 'EVAL' && keys === '0');
    const isOwn = (group: Group): boolean => this.#isOwn(group, commands, result);
    // A node has its slot map, users and scripts from the log of its own group.
    const concerned = [...this.#groups].filter((group) => isOwn(group) || ofSlots(group.clusterId));
    const sentOn = commands
      .filter((words) => isStandalone || mayLeaveGroup(words, node, redirects))
      .flatMap((words) => this.#slotsOf(words));
    const isAsked = ({ clusterId }: Group): boolean =>
      held(`${node.group?.clusterId} releases to ${clusterId}`) ||
      sentOn.some((slot) => held(`${slot} ${clusterId}`));
    const isAskedInVain = ({ id }: Group): boolean =>
      sentOn.some((slot) => held(`${node.name} sends ${slot} to ${id}`));
    const groups = [...this.#groups].filter(
      (group) =>
        (concerned.includes(group) && (isOwn(group) || isAsked(group))) || isAskedInVain(group),
    );
    const isMissed = ({ clusterId }: Group): boolean =>
      held(`${node.group?.clusterId} misses ${clusterId}`);
    const isForAllSlots = slots.includes('all');
    const lacksHolder =
      this.#run.conditions.held(['no-holder'], start, end) &&
      (isForAllSlots || ofSlots('unserved') || concerned.some(isMissed));
    const holders = concerned.filter(({ clusterId }) => ofSlots(clusterId));
    const spansGroups = holders.length > 1;
    const lacksRoom = (holders.length === 0 || isKeyless ? groups : holders).some(({ clusterId }) =>
      held(`${clusterId} short`),
    );
    // On the main port, a script that declares no key may use any slot of its node's group.
    const isForGroup = !isStandalone && isKeyless;
    const isInDoubt = ofSlots('locked') || (isForGroup && held(`${node.group?.clusterId} locked`));
    const used = isForAllSlots ? SLOTS : (slots as number[]);
    const deciders = [...this.#groups].filter(({ clusterId }) =>
      ofSlots(`decided by ${clusterId}`),
    );
    return {
      isOfNode: false,
      groups,
      deciders,
      slots: used,
      spansGroups,
      isForAllSlots,
      lacksHolder,
      isInDoubt,
      isBetweenGroups: ofSlots('between'),
      lacksRoom,
    };
  }

  /** A gateway has no group of its own, and uses its home for logins and for scripts without keys. */
  #isOwn(group: Group, commands: readonly Words[], { node, start, end }: Result): boolean {
    if (!node.isGateway) return group === node.group;
    const wasHome = this.#periods.held([`${node.name} at ${group.id}`], start, end);
    return wasHome && commands.some(goesHome);
  }

  #slotsOf(words: Words): (number | 'all')[] {
    if (OF_CONNECTION.test(words[0])) return [];
    const keys = words.filter(isTagged);
    if (keys.length === 0 || findsKeys(words)) return ['all'];
    return keys.flatMap((key) => {
      const prefix = spreadPrefix(key[1]);
      const ruled = key.startsWith(prefix) ? this.#ruleSlots.get(prefix) : [];
      return [SLOTS[TAGS.indexOf(key[1])], ...ruled];
    });
  }
}

function goesHome([name, , keys]: Words): boolean {
  return name === 'AUTH' || (/^(EVAL|FCALL)/.test(name) && keys === '0');
}

function isTagged(word: string): boolean {
  return word[0] === '{' && word[2] === '}' && TAGS.includes(word[1]);
}

/** Whether a command on the main port may wait for another group. One without keys stays in its node's. */
function mayLeaveGroup(words: Words, { server }: Node, redirects: boolean): boolean {
  const [name, what, count] = words;
  if (CHANGES_DEFINITIONS.test(`${name} ${what}`)) return true;
  if (redirects) return false;
  if (words.some(isTagged)) return true;
  if (/^(EVAL|FCALL)/i.test(name)) return count !== '0';
  const command = server?.table.get(name.toLowerCase());
  return command === undefined || command.keys?.length > 0;
}

function haveOtherDefinitions(groups: readonly Group[]): boolean {
  const keyspaces = groups.flatMap(({ leader }) => leader?.replica?.keyspace ?? []);
  return new Set(keyspaces.map((keyspace) => new Catalog(keyspace).digest)).size > 1;
}

/** Whether a command may use keys that it does not name. */
function findsKeys(words: Words): boolean {
  const [name, ...rest] = words[0] === 'EVAL' ? words.slice(4) : words;
  const hasPattern = /^SORT/i.test(name) && rest.some((word) => word.includes('*'));
  return hasPattern || /^(FT\.|DBSIZE|KEYS|FLUSH|SWAPDB)/i.test(name) || SCRIPTS.includes(words[1]);
}

/** The ids of the groups that a slot depends on, as far as this group has a part in that. */
function partiesTo(group: Group, slot: number): string[] {
  const { id, slots } = group;
  if (slots === null) return group.holdsAll ? [id] : [];
  const { departure } = slots.state;
  const isLeaving = departure && rangeAt(departure.slots, slot);
  // A group that has not heard of a move yet asks the former holder.
  return [slots.holder(slot) ?? '', ...(isLeaving ? [departure.target] : [])];
}

function stalledDeparture(
  { availability, fleet }: Run,
  { slots, leader }: Group,
): Departure | null {
  const departure = slots?.state.departure ?? null;
  const target = fleet.groups.find(({ id }) => id === departure?.target)?.leader;
  return leader && target && !availability.areLinked(leader, target) ? departure : null;
}

/** A leader that holds writes without being at work on its own files waits for somebody else, wrongly. */
export function hasFullLog(run: Run, group: Group): boolean {
  const makesRoom = ({ snapshots: { bound, checkpoints, reserve } }: Replica): boolean =>
    bound.holdsWrites &&
    (checkpoints.isBusy || checkpoints.isCompacting || checkpoints.isFailing || reserve.isDraining);
  return group.members.some(makesRoom) || awaitsFollower(run, group);
}

function hasExpiredKey({ leader }: Group): boolean {
  return leader?.replica.keyspace.hasDue(leader.replica.clock.read()) === true;
}

/** No majority can commit without a member that delays appends until its log has room. */
function awaitsFollower({ availability }: Run, { members, voters, nodes }: Group): boolean {
  const impaired = nodes.filter((node) => availability.isImpaired(node));
  const running = members
    .filter(({ self }) => voters.some(({ id }) => id === self))
    .filter((member) => !impaired.some(({ replica }) => replica === member));
  const full = running.filter(({ snapshots }) => snapshots.appends.count > 0);
  return full.length > 0 && 2 * (running.length - full.length) <= voters.length;
}

/** Whether a leader refuses writes because of the disk reserve, or of failing snapshots. */
export function hasShortage(space: LogSpace): boolean {
  const { verdict } = space;
  return verdict.growthRefusal !== null || verdict.refusal === SNAPSHOTS_FAIL;
}

/** It has yet to learn that slots have left its own group, which has no room. */
export function asksFormerHolder({ replica, group }: Node, { slots }: Needed): boolean {
  const hasLeft = (slot: number): boolean =>
    replica?.keyspace.slots?.serves(slot) === true && group.slots?.serves(slot) === false;
  return slots.some(hasLeft) && group.members.some(({ space }) => hasShortage(space));
}

export function isNearlyFull({ replica, server }: Node): boolean {
  const limit = server?.settings.maxmemory ?? 0;
  return limit > 0 && (replica?.keyspace.bytes ?? EMPTY_BYTES) > NEARLY_FULL * limit;
}
