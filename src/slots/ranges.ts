import { SLOTS } from './key-slot.ts';

/**
 * Consecutive slots, both ends included. A list of ranges is sorted and has no overlaps; what else a range
 * carries holds for each of its slots.
 */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
}

export const ALL_SLOTS: readonly SlotRange[] = [{ first: 0, last: SLOTS - 1 }];

/** Slots in which neither of two lists changes, with the range of each list that covers them. */
export interface Segment<A, B> extends SlotRange {
  readonly a: A | undefined;
  readonly b: B | undefined;
}

/** Cuts the slots that either list covers at every border of both. */
export function segments<A extends SlotRange, B extends SlotRange>(
  listA: readonly A[],
  listB: readonly B[],
): Segment<A, B>[] {
  const found: Segment<A, B>[] = [];
  let i = 0;
  let j = 0;
  for (let first = 0; i < listA.length || j < listB.length; ) {
    const nextA = listA[i];
    const nextB = listB[j];
    const a = nextA !== undefined && nextA.first <= first ? nextA : undefined;
    const b = nextB !== undefined && nextB.first <= first ? nextB : undefined;
    const last = Math.min(unchangedUntil(nextA, first), unchangedUntil(nextB, first));
    if (a !== undefined || b !== undefined) found.push({ first, last, a, b });
    if (a?.last === last) i++;
    if (b?.last === last) j++;
    first = last + 1;
  }
  return found;
}

function unchangedUntil(next: SlotRange | undefined, slot: number): number {
  if (next === undefined) return Number.POSITIVE_INFINITY;
  return next.first <= slot ? next.last : next.first - 1;
}

/** Whether this is a list of ranges: sorted, and without overlaps. */
export function isOrdered(ranges: readonly SlotRange[]): boolean {
  return ranges.every(({ first, last }, i) => first <= last && first > (ranges[i - 1]?.last ?? -1));
}

/** Joins neighbours that are alike. */
export function joined<R extends SlotRange>(
  ranges: readonly R[],
  areAlike: (a: R, b: R) => boolean = () => true,
): R[] {
  const list: R[] = [];
  for (const range of ranges) {
    const before = list.at(-1);
    if (before?.last === range.first - 1 && areAlike(before, range)) {
      list[list.length - 1] = { ...before, last: range.last };
    } else list.push(range);
  }
  return list;
}

/** Only the slots, of ranges in any order that may overlap. */
export function normalized(ranges: readonly SlotRange[]): SlotRange[] {
  const list: SlotRange[] = [];
  for (const { first, last } of ranges.toSorted((a, b) => a.first - b.first)) {
    const before = list.at(-1);
    if (before === undefined || before.last < first - 1) list.push({ first, last });
    else list[list.length - 1] = { first: before.first, last: Math.max(before.last, last) };
  }
  return list;
}

/** The parts of `ranges` that `others` cover. */
export function within<R extends SlotRange>(
  ranges: readonly R[],
  others: readonly SlotRange[],
): R[] {
  return segments(ranges, others).flatMap(({ first, last, a, b }) =>
    a === undefined || b === undefined ? [] : [{ ...a, first, last }],
  );
}

/** The parts of `ranges` that `others` do not cover. */
export function without<R extends SlotRange>(
  ranges: readonly R[],
  others: readonly SlotRange[],
): R[] {
  return segments(ranges, others).flatMap(({ first, last, a, b }) =>
    a === undefined || b !== undefined ? [] : [{ ...a, first, last }],
  );
}

export function overlap(a: readonly SlotRange[], b: readonly SlotRange[]): boolean {
  return within(a, b).length > 0;
}

export function rangeAt<R extends SlotRange>(ranges: readonly R[], slot: number): R | undefined {
  let low = 0;
  let high = ranges.length - 1;
  while (low <= high) {
    const middle = (low + high) >> 1;
    const range = ranges[middle] as R;
    if (slot < range.first) high = middle - 1;
    else if (slot > range.last) low = middle + 1;
    else return range;
  }
  return undefined;
}

export function countSlots(ranges: readonly SlotRange[]): number {
  return ranges.reduce((count, { first, last }) => count + last - first + 1, 0);
}

export function* slotsOf(ranges: readonly SlotRange[]): Generator<number, void> {
  for (const { first, last } of ranges) for (let slot = first; slot <= last; slot++) yield slot;
}

/** As CLUSTER NODES writes them: `0-5460 7000`. */
export function formatRanges(ranges: readonly SlotRange[]): string {
  return normalized(ranges)
    .map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`))
    .join(' ');
}
