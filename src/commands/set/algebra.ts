import type { Budget } from '../../budget/budget.ts';
import type { DataLimits } from '../../keyspace/limits.ts';
import { SetValue } from '../../keyspace/set/value.ts';
import type { KeyHash } from '../../keyspace/tables/key-hash.ts';
import { everyScattered } from '../../keyspace/tables/scatter.ts';

/** The sets of an operation in the order of their keys; undefined: no such key, so empty. */
export type Sources = readonly (SetValue | undefined)[];

/** Bytes per member of a new set, which shares its text with the old one. */
const MEMBER_BYTES = 40;

/**
 * Visits the members common to all sets until `visit` returns false: goes through the smallest set
 * and looks in the others, smaller ones first. `views` tells whether the members may be views.
 */
export function intersect(
  sources: Sources,
  budget: Budget,
  visit: (member: string, views: boolean) => boolean,
): void {
  const [smallest, ...others] = smallestFirst(sources);
  if (smallest === undefined) return;
  const views = smallest.lendsViews;
  smallest.every((member) => {
    budget.find(1 + others.length, others.length * member.length);
    return !isInAll(others, member) || visit(member, views);
  });
}

/** Counts the members common to all sets, up to `limit`, which may be infinite. */
export function intersectionSize(sources: Sources, budget: Budget, limit: number): number {
  const [smallest, ...others] = smallestFirst(sources);
  if (smallest === undefined) return 0;
  let size = 0;
  const count = (member: string): boolean => {
    budget.find(1 + others.length, others.length * member.length);
    return !isInAll(others, member) || ++size < limit;
  };
  // Members added at about the same time are often all in the other sets, or all not.
  if (limit < smallest.size && !smallest.lendsViews) {
    everyScattered(smallest.size, (number) => count(smallest.at(number)));
  } else {
    smallest.every(count);
  }
  return size;
}

/** The distinct sets by size; none if one of them is empty. */
function smallestFirst(sources: Sources): SetValue[] {
  const sets = new Set<SetValue>();
  for (const set of sources) {
    if (set === undefined) return [];
    sets.add(set);
  }
  return [...sets].sort((a, b) => a.size - b.size);
}

function isInAll(sets: readonly SetValue[], member: string): boolean {
  for (const set of sets) if (!set.has(member)) return false;
  return true;
}

/** Up to this many members, a JS Set is faster than a table that has to be built first. */
const SMALL_UNION = 1000;

/** The members of all sets, without duplicates. */
export function unionList(sources: Sources, budget: Budget, hash: KeyHash): string[] {
  let total = 0;
  for (const set of sources) total += set?.size ?? 0;
  if (total > SMALL_UNION) {
    const union = new SetValue(hash, 'hashtable');
    unite(sources, budget, union);
    return union.members();
  }
  budget.put(total);
  const members = new Set<string>();
  for (const set of sources) {
    set?.forEach((member) => {
      budget.text(member.length);
      members.add(member);
    });
  }
  return [...members];
}

/** Adds the members of all sets to `target`. */
export function unite(
  sources: Sources,
  budget: Budget,
  target: SetValue,
  limits?: DataLimits,
): void {
  for (const set of new Set(sources)) if (set !== undefined) addAll(target, set, budget, limits);
}

/** The members of the first set that are in no other, as a set in the encoding that Redis leaves. */
export function difference(
  sources: Sources,
  budget: Budget,
  hash: KeyHash,
  limits?: DataLimits,
): SetValue {
  const result = new SetValue(hash);
  const [first, ...others] = sources;
  if (first === undefined || others.includes(first)) return result;
  if (looksUp(sources)) {
    const views = first.lendsViews;
    visitDifference(sources, budget, (member) => {
      budget.put(1, MEMBER_BYTES, member.length);
      result.add(member, views, limits);
    });
  } else {
    addAll(result, first, budget, limits);
    removeAll(result, others, budget);
  }
  return result;
}

/** The same as a list. */
export function differenceList(sources: Sources, budget: Budget, hash: KeyHash): string[] {
  const [first, ...others] = sources;
  if (first === undefined || others.includes(first)) return [];
  if (!looksUp(sources)) {
    const rest = new SetValue(hash, 'hashtable');
    addAll(rest, first, budget);
    removeAll(rest, others, budget);
    return rest.members();
  }
  const members: string[] = [];
  visitDifference(sources, budget, (member) => {
    budget.answer(1);
    members.push(member);
  });
  return members;
}

/**
 * Whether to look up each member of the first set in the others, rather than remove their members
 * from a copy of it. Look-ups count half, as they often end at the first set that has the member.
 */
function looksUp(sources: Sources): boolean {
  const first = sources[0]?.size ?? 0;
  let lookups = 0;
  let removals = 0;
  for (const set of sources) {
    if (set === undefined) continue;
    lookups += first;
    removals += set.size;
  }
  return Math.floor(lookups / 2) <= removals;
}

function visitDifference(
  [first, ...others]: Sources,
  budget: Budget,
  visit: (member: string) => void,
): void {
  const sets = others.filter((set) => set !== undefined);
  // The largest set is the most likely to have a member.
  sets.sort((a, b) => b.size - a.size);
  first?.forEach((member) => {
    for (const set of sets) {
      budget.find(1, member.length);
      if (set.has(member)) return;
    }
    visit(member);
  });
}

function addAll(target: SetValue, set: SetValue, budget: Budget, limits?: DataLimits): void {
  const views = set.lendsViews;
  set.forEach((member) => {
    budget.put(1, target.add(member, views, limits) ? MEMBER_BYTES : 0, member.length);
  });
}

function removeAll(target: SetValue, sets: Sources, budget: Budget): void {
  for (const set of sets) {
    if (target.size === 0) return;
    set?.forEach((member) => {
      budget.find(1, member.length);
      target.remove(member);
    });
  }
}
