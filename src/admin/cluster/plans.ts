import type { Rule } from '../../slots/placement.ts';
import { countSlots, normalized, rangeAt, type SlotRange, without } from '../../slots/ranges.ts';

export interface Place {
  readonly host: string;
  /** Empty: not set. */
  readonly zone: string;
  /** Its `raft.leader-zone`. */
  readonly leaderZone?: string;
}

export interface Holding {
  readonly id: string;
  /** The zone that the group prefers for its leader. */
  readonly zone?: string;
  readonly slots: readonly SlotRange[];
}

export interface PlannedMove {
  readonly from: string;
  readonly to: string;
  readonly slots: readonly SlotRange[];
}

/** Two members on one host are worse than any number in one zone. */
export const SAME_HOST = 1000;

/** Servers that prefer different zones are meant for different groups, whatever their hosts. */
const OTHER_PREFERENCE: number = 100 * SAME_HOST;
const NO_MEMBER_AT_HOME = 100;
/** This only breaks ties, because a spare server may have no preference yet. */
const MISSING_PREFERENCE: number = 1 / 128;

/** The zones that members prefer for their leader, and in which none of them is. */
export function vacantZones(members: readonly Place[]): string[] {
  const preferred = new Set(members.flatMap(({ leaderZone }) => leaderZone || []));
  return [...preferred].filter((wanted) => !members.some(({ zone }) => zone === wanted));
}

function crowding(members: readonly Place[]): number {
  let cost = members.length > 1 ? NO_MEMBER_AT_HOME * vacantZones(members).length : 0;
  for (const [i, a] of members.entries()) {
    for (const b of members.slice(0, i)) {
      cost += SAME_HOST * Number(a.host === b.host) + Number(a.zone !== '' && a.zone === b.zone);
      if (a.leaderZone !== b.leaderZone)
        cost += a.leaderZone && b.leaderZone ? OTHER_PREFERENCE : MISSING_PREFERENCE;
    }
  }
  return cost;
}

/**
 * Deals servers to groups, so that few members of a group share a host or a zone. A group has `members`
 * already, and room for `seats` more. Returns the new members of each.
 */
export function placeServers<S extends Place>(
  groups: readonly { readonly members: readonly Place[]; readonly seats: number }[],
  servers: readonly S[],
): S[][] {
  const compare = (a: string, b: string): number => Number(a > b) - Number(a < b);
  const left = servers.toSorted((a, b) => compare(a.zone, b.zone) || compare(a.host, b.host));
  const dealt = groups.map(({ members, seats }) => ({ members, seats, added: [] as S[] }));
  // If there are too few servers, they go to the groups that lack the most.
  for (let lack = Math.max(...groups.map(({ seats }) => seats)); lack > 0; lack--) {
    for (const { seats, added } of dealt) if (seats >= lack) added.push(...left.splice(0, 1));
  }
  const seats = dealt.flatMap((group) => group.added.map((_, at) => ({ group, at })));
  const cost = ({ group }: (typeof seats)[number]): number =>
    crowding([...group.members, ...group.added]);
  const swap = (a: (typeof seats)[number], b: (typeof seats)[number]): void => {
    const [ours, theirs] = [a.group.added, b.group.added];
    [ours[a.at], theirs[b.at]] = [theirs[b.at] as S, ours[a.at] as S];
  };
  // It ends, because each swap that stays lowers the cost.
  for (let isBetter = true; isBetter; ) {
    isBetter = false;
    for (const a of seats) {
      for (const b of seats) {
        const before = cost(a) + cost(b);
        if (before === 0) continue;
        swap(a, b);
        if (cost(a) + cost(b) < before) isBetter = true;
        else swap(a, b);
      }
    }
  }
  return dealt.map(({ added }) => added);
}

/** The first `count` slots. */
export function firstSlots(ranges: readonly SlotRange[], count: number): SlotRange[] {
  const taken: SlotRange[] = [];
  let left = count;
  for (const { first, last } of ranges) {
    const size = Math.min(left, last - first + 1);
    if (size > 0) taken.push({ first, last: first + size - 1 });
    left -= size;
  }
  return taken;
}

/** Cuts slots into parts of equal size, at the bounds that `redis-cli --cluster create` chooses. */
export function splitSlots(ranges: readonly SlotRange[], parts: number): SlotRange[][] {
  const upTo = (part: number): SlotRange[] =>
    firstSlots(ranges, Math.round((part * countSlots(ranges)) / parts));
  return Array.from({ length: parts }, (_, i) => without(upTo(i + 1), upTo(i)));
}

/**
 * The moves that bring the slots of rules to their zones, each to the group there with the fewest rules.
 * With `leaving`, only the slots of that group move.
 */
export function planHomeMoves(
  groups: readonly Holding[],
  rules: readonly Rule[],
  leaving?: string,
): PlannedMove[] {
  const holders = new Map(
    rules.map(({ slot }) => [slot, groups.find(({ slots }) => rangeAt(slots, slot) !== undefined)]),
  );
  const load = (group: Holding): number =>
    [...holders.values()].filter((one) => one === group).length;
  return rules.flatMap(({ slot, zone }) => {
    const from = holders.get(slot);
    if (zone === undefined || from === undefined || from.id !== (leaving ?? from.id)) return [];
    const homes = groups.filter((group) => group.zone === zone && group.id !== leaving);
    const [to] = homes.toSorted((a, b) => load(a) - load(b));
    if (to === undefined || homes.includes(from)) return [];
    holders.set(slot, to);
    return { from: from.id, to: to.id, slots: [{ first: slot, last: slot }] };
  });
}

/**
 * The fewest moves that give all groups equally many slots; with `leaving`, only those that empty it.
 * The slots of rules with a zone go home first, and stay there.
 */
export function planMoves(
  groups: readonly Holding[],
  leaving?: string,
  rules: readonly Rule[] = [],
): PlannedMove[] {
  const moves = planHomeMoves(groups, rules, leaving);
  const homed = normalized(
    rules.flatMap(({ slot, zone }) => (zone ? { first: slot, last: slot } : [])),
  );
  const gone = normalized(moves.flatMap(({ slots }) => slots));
  const all = groups.map(({ id, slots }) => {
    const arrived = moves.flatMap((move) => (move.to === id ? move.slots : []));
    return { id, slots: normalized([...without(normalized(slots), gone), ...arrived]), spare: 0 };
  });
  const total = all.reduce((sum, { slots }) => sum + countSlots(slots), 0);
  const staying = all
    .filter(({ id }) => id !== leaving)
    .sort((a, b) => countSlots(b.slots) - countSlots(a.slots));
  for (const group of all) group.spare = countSlots(group.slots);
  for (const [i, group] of staying.entries()) {
    group.spare -= Math.floor(total / staying.length) + Number(i < total % staying.length);
  }
  for (const group of staying) group.slots = without(group.slots, homed);
  for (const to of staying.toSorted((a, b) => a.spare - b.spare)) {
    for (const from of all.filter(({ id }) => id === (leaving ?? id))) {
      const count = Math.min(from.spare, -to.spare, countSlots(from.slots));
      if (count <= 0) continue;
      const kept = firstSlots(from.slots, countSlots(from.slots) - count);
      moves.push({ from: from.id, to: to.id, slots: without(from.slots, kept) });
      from.slots = kept;
      from.spare -= count;
      to.spare += count;
    }
  }
  return moves;
}

/** For each group the host that is to lead it, so that hosts lead equally many as far as they can. */
export function planLeaders(
  groups: readonly { readonly leader: string; readonly hosts: readonly string[] }[],
): string[] {
  const leaders = groups.map(({ leader }) => leader);
  const load = (host: string): number => leaders.filter((one) => one === host).length;
  /** Passes one leadership from `host` along a chain of groups to a host with less than `limit`. */
  const relieve = (host: string, limit: number, seen: Set<string>): boolean => {
    seen.add(host);
    const options = groups.flatMap(({ hosts }, i) =>
      leaders[i] === host ? hosts.map((next) => ({ i, next })) : [],
    );
    const found =
      options.find(({ next }) => load(next) < limit) ??
      options.find(({ next }) => !seen.has(next) && relieve(next, limit, seen));
    if (found !== undefined) leaders[found.i] = found.next;
    return found !== undefined;
  };
  // It ends, because each chain lowers the sum of the squared loads.
  while (leaders.some((host) => relieve(host, load(host) - 1, new Set())));
  return leaders;
}
