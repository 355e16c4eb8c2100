/** How near words stand to each other. Each list from `first` on has the positions of one part of a query. */

import { Scratch } from '../tables/scratch.ts';
import type { PositionStack } from './position-stack.ts';

const BEYOND_ALL = 0x7fff_ffff;

const cursorScratch: Scratch = new Scratch();

/** Whether one position of each list can be chosen so that at most `slop` other words lie among them. */
export function isWithin(
  lists: PositionStack,
  first: number,
  slop: number,
  isInOrder: boolean,
): boolean {
  if (lists.count - first < 2) return true;
  const cursors = cursorScratch.take(lists.count);
  for (let i = first; i < lists.count; i++) cursors[i] = lists.starts[i] as number;
  return isInOrder
    ? isWithinInOrder(lists, first, slop, cursors)
    : isWithinInAnyOrder(lists, first, slop, cursors);
}

/** As in Redis, two parts in a row may both be the same word. */
function isWithinInOrder(
  { numbers, starts, ends, count }: PositionStack,
  first: number,
  slop: number,
  cursors: Int32Array,
): boolean {
  for (let at = starts[first] as number; at < (ends[first] as number); at++) {
    let last = numbers[at] as number;
    let between = 0;
    for (let i = first + 1; i < count && between <= slop; i++) {
      const end = ends[i] as number;
      let cursor = cursors[i] as number;
      while (cursor < end && (numbers[cursor] as number) < last) cursor++;
      if (cursor === end) return false;
      cursors[i] = cursor;
      between += (numbers[cursor] as number) - last - 1;
      last = numbers[cursor] as number;
    }
    if (between <= slop) return true;
  }
  return false;
}

/** A window slides over the words: the lowest list moves on, or of several the one that moves least. */
function isWithinInAnyOrder(
  lists: PositionStack,
  first: number,
  slop: number,
  cursors: Int32Array,
): boolean {
  const { numbers, count } = lists;
  let highest = 0;
  for (let i = first; i < count; i++)
    highest = Math.max(highest, numbers[cursors[i] as number] as number);
  for (;;) {
    let lowest = first;
    let least = numbers[cursors[first] as number] as number;
    for (let i = first + 1; i < count; i++) {
      const position = numbers[cursors[i] as number] as number;
      if (position > least) continue;
      if (position < least || nextOf(lists, i, cursors) < nextOf(lists, lowest, cursors))
        lowest = i;
      least = position;
    }
    const width = highest - least;
    if (width > 0 && width - (count - first - 1) <= slop) return true;
    const next = nextOf(lists, lowest, cursors);
    if (next === BEYOND_ALL) return false;
    cursors[lowest] = (cursors[lowest] as number) + 1;
    highest = Math.max(highest, next);
  }
}

function nextOf({ numbers, ends }: PositionStack, list: number, cursors: Int32Array): number {
  const at = (cursors[list] as number) + 1;
  return at < (ends[list] as number) ? (numbers[at] as number) : BEYOND_ALL;
}

/** The root of the summed squares of the least distances between neighbouring lists, rounded down. */
export function spread(lists: PositionStack): number {
  let squares = 0;
  for (let i = 1; i < lists.count; i++) {
    const distance = leastDistance(lists, i - 1, i);
    squares += distance * distance;
  }
  return Math.floor(Math.sqrt(squares));
}

/** It stops at the first two that are neighbours or the same. */
function leastDistance({ numbers, starts, ends }: PositionStack, a: number, b: number): number {
  const firstEnd = ends[a] as number;
  const secondEnd = ends[b] as number;
  let least = BEYOND_ALL;
  for (
    let i = starts[a] as number, j = starts[b] as number;
    least > 1 && i < firstEnd && j < secondEnd;
  ) {
    const difference = (numbers[j] as number) - (numbers[i] as number);
    least = Math.min(least, Math.abs(difference));
    if (difference > 0) i++;
    else j++;
  }
  return least;
}
