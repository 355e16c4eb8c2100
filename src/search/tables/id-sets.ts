/** Sets of ids as arrays. */

import { temporary } from './workspace.ts';

/** A set with at least one in so many of all ids is handled by a pass over all of them. */
const DENSE_ONE_IN = 256;

export function isDense(count: number, lastId: number): boolean {
  return count * DENSE_ONE_IN >= lastId;
}

/** A byte for each id: 1 for those in `ids`. */
function marksOf(ids: Int32Array, lastId: number): Uint8Array {
  const marks = temporary(Uint8Array, lastId + 1);
  for (let i = 0; i < ids.length; i++) marks[ids[i] as number] = 1;
  return marks;
}

/** Removes duplicates in place. The result ascends, so that columns are then read in order. */
export function distinct(ids: Int32Array, lastId: number): Int32Array {
  let count = 0;
  if (isDense(ids.length, lastId)) {
    const marks = marksOf(ids, lastId);
    for (let id = 0; id <= lastId && count < ids.length; id++) {
      ids[count] = id;
      count += marks[id] as number;
    }
  } else {
    for (const id of ids.sort()) if (count === 0 || id !== ids[count - 1]) ids[count++] = id;
  }
  return ids.subarray(0, count);
}

/** Filters in place. */
export function retain(ids: Int32Array, isKept: (id: number) => boolean): Int32Array {
  let count = 0;
  for (let i = 0; i < ids.length; i++) {
    const id = ids[i] as number;
    if (isKept(id)) ids[count++] = id;
  }
  return ids.subarray(0, count);
}

/** Removes `others` in place. */
export function without(ids: Int32Array, others: Int32Array, lastId: number): Int32Array {
  if (isDense(ids.length + others.length, lastId))
    return keepMarked(ids, marksOf(others, lastId), 0);
  const isOther = membership(others, lastId);
  return retain(ids, (id) => !isOther(id));
}

/** Keeps those that are among `others`, in place. */
export function within(ids: Int32Array, others: Int32Array, lastId: number): Int32Array {
  if (isDense(ids.length + others.length, lastId))
    return keepMarked(ids, marksOf(others, lastId), 1);
  return retain(ids, membership(others, lastId));
}

/** Without a branch, which the processor could not predict. */
function keepMarked(ids: Int32Array, marks: Uint8Array, wanted: 0 | 1): Int32Array {
  let count = 0;
  for (let i = 0; i < ids.length; i++) {
    const id = ids[i] as number;
    ids[count] = id;
    count += (marks[id] as number) ^ wanted ^ 1;
  }
  return ids.subarray(0, count);
}

export function concatenated(lists: readonly Int32Array[]): Int32Array {
  if (lists.length === 1) return lists[0] as Int32Array;
  const all = new Int32Array(lists.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const list of lists) {
    all.set(list, at);
    at += list.length;
  }
  return all;
}

/** A test for being one of `ids`. */
export function membership(ids: Int32Array, lastId: number): (id: number) => boolean {
  if (isDense(ids.length, lastId)) {
    const marks = marksOf(ids, lastId);
    return (id) => marks[id] === 1;
  }
  const set = new Set(ids);
  return (id) => set.has(id);
}
