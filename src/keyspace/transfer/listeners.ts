/*
 * What the large forms of values tell a copy in parts. A listener changes nothing in the value, so
 * the node that has one stays equal to the others. Those of streams are in `stream/`.
 */

/** Of a hash, set or sorted set. New members come last, where the copy finds them by itself. */
export interface MemberListener {
  beforeChange(at: number): void;
  /** The last member will take the number of the removed one. */
  beforeRemoval(at: number): void;
}

/** Each number counts in the list as the changes reported before have left it. */
export interface ListListener {
  inserted(at: number, element: string): void;
  replaced(at: number, element: string): void;
  /** More than one element is removed only at an end. */
  removed(at: number, count: number): void;
}

export interface BytesListener {
  /** Bytes `start` to `end` - 1 are about to be changed, added or removed. */
  beforeBytes(start: number, end: number): void;
}
