/** Sets of ids as arrays. */

/** A set with at least one in so many of all ids is handled by a pass over all of them. */
const DENSE_ONE_IN = 256;

export function isDense(count: number, lastId: number): boolean {
  return count * DENSE_ONE_IN >= lastId;
}

/** A byte for each id: 1 for those in `ids`. */
function marksOf(ids: Int32Array, lastId: number): Uint8Array {
  const marks = new Uint8Array(lastId + 1);
  for (let i = 0; i < ids.length; i++) marks[ids[i] as number] = 1;
  return marks;
}

/** Removes duplicates in place. The result ascends, so that columns are then read in order. */
export function distinct(ids: Int32Array, lastId: number): Int32Array {
  let count = 0;
  if (isDense(ids.length, lastId)) {
    const marks = marksOf(ids, lastId);
    for (let id = 0; id <= lastId; id++) if (marks[id] === 1) ids[count++] = id;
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

/** Removes `others` in place. Both ascend. */
export function without(ids: Int32Array, others: Int32Array): Int32Array {
  let count = 0;
  for (let i = 0, other = 0; i < ids.length; i++) {
    const id = ids[i] as number;
    while (other < others.length && (others[other] as number) < id) other++;
    if (other === others.length || others[other] !== id) ids[count++] = id;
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
