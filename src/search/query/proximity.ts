/** How near words stand to each other. Each list has the positions of one part of a query, ascending. */

export type Positions = readonly number[];

/** Whether one position of each list can be chosen so that at most `slop` other words lie among them. */
export function isWithin(lists: readonly Positions[], slop: number, isInOrder: boolean): boolean {
  if (lists.length < 2) return true;
  return isInOrder ? isWithinInOrder(lists, slop) : isWithinInAnyOrder(lists, slop);
}

/** As in Redis, two parts in a row may both be the same word. */
function isWithinInOrder(lists: readonly Positions[], slop: number): boolean {
  const cursors = lists.map(() => 0);
  for (const first of lists[0] as Positions) {
    let last = first;
    let between = 0;
    for (let i = 1; i < lists.length && between <= slop; i++) {
      const list = lists[i] as Positions;
      let cursor = cursors[i] as number;
      while (cursor < list.length && (list[cursor] as number) < last) cursor++;
      if (cursor === list.length) return false;
      cursors[i] = cursor;
      between += (list[cursor] as number) - last - 1;
      last = list[cursor] as number;
    }
    if (between <= slop) return true;
  }
  return false;
}

/** A window slides over the words: the lowest list moves on, or of several the one that moves least. */
function isWithinInAnyOrder(lists: readonly Positions[], slop: number): boolean {
  const cursors = lists.map(() => 0);
  const at = (i: number): number | undefined => lists[i]?.[cursors[i] as number];
  const after = (i: number): number =>
    lists[i]?.[(cursors[i] as number) + 1] ?? Number.POSITIVE_INFINITY;
  let highest = lists.reduce((most, [first = 0]) => Math.max(most, first), 0);
  for (;;) {
    let lowest = 0;
    for (let i = 1; i < lists.length; i++) {
      const difference = (at(i) as number) - (at(lowest) as number);
      if (difference < 0 || (difference === 0 && after(i) < after(lowest))) lowest = i;
    }
    const width = highest - (at(lowest) as number);
    if (width > 0 && width - (lists.length - 1) <= slop) return true;
    cursors[lowest] = (cursors[lowest] as number) + 1;
    const next = at(lowest);
    if (next === undefined) return false;
    highest = Math.max(highest, next);
  }
}

/** The root of the summed squares of the least distances between neighbouring lists, rounded down. */
export function spread(lists: readonly Positions[]): number {
  let squares = 0;
  for (let i = 1; i < lists.length; i++) {
    const distance = leastDistance(lists[i - 1] as Positions, lists[i] as Positions);
    squares += distance * distance;
  }
  return Math.floor(Math.sqrt(squares));
}

/** It stops at the first two that are neighbours or the same. */
function leastDistance(a: Positions, b: Positions): number {
  let least = Number.POSITIVE_INFINITY;
  for (let i = 0, j = 0; least > 1 && i < a.length && j < b.length; ) {
    const difference = (b[j] as number) - (a[i] as number);
    least = Math.min(least, Math.abs(difference));
    if (difference > 0) i++;
    else j++;
  }
  return least;
}
