import { PART_FIRST, PART_LAST, PART_MIDDLE } from '../commands/load/piece.ts';
import { RDB_STREAM } from '../keyspace/rdb/rdb-type.ts';
import { Writer } from '../keyspace/rdb/writer.ts';
import { MAX_UINT64 } from '../keyspace/stream/id.ts';
import { MAX_HELD_BYTES, type Window } from './window.ts';

/** A collection is cut between its elements once they take this many bytes when unpacked. */
export const PART_BYTES: number = 256 * 1024;
/** A longer string is cut. */
export const STRING_PART_BYTES: number = 4 * 1024 * 1024;
/** Counted for each element besides its text. */
export const ELEMENT_BYTES = 16;

/** A stretch of a large value, as a record of its own. */
export interface Part {
  readonly part: number;
  readonly bytes: Buffer;
  /** Its size when unpacked. */
  readonly weight: number;
}

/** The next part at each step. The last one is returned, with the window behind the value. */
export type Parts = Generator<Part, Part>;

/** What has been read of a collection. */
export interface Collection {
  /** Type, key and prefix. */
  readonly head: Buffer;
  readonly count: number;
  readonly element: (window: Window) => number;
  /** For a stream: skips what follows its nodes. */
  readonly skipEnd: (() => void) | null;
}

/** Elements that were skipped. */
export interface Stretch {
  readonly count: number;
  readonly weight: number;
}

/** Skips `most` elements, or as many as fill a part. */
export function skipElements(
  window: Window,
  element: Collection['element'],
  most: number,
): Stretch {
  let count = 0;
  let weight = 0;
  for (; count < most && weight < PART_BYTES; count++) weight += ELEMENT_BYTES + element(window);
  return { count, weight };
}

/** `first` begins at the window's mark, and is not all. */
export function* collectionParts(window: Window, collection: Collection, first: Stretch): Parts {
  const { head, element, skipEnd } = collection;
  let left = collection.count;
  for (let stretch = first; ; stretch = skipElements(window, element, left)) {
    left -= stretch.count;
    if (left === 0) skipEnd?.();
    const writer = new Writer(2 * MAX_HELD_BYTES);
    writer.rawBytes(head);
    writer.length(stretch.count);
    writer.copy(window.buffer, window.mark, window.at);
    window.mark = window.at;
    const { weight } = stretch;
    if (left === 0) return { part: PART_LAST, bytes: writer.written(), weight };
    if (skipEnd !== null) endStreamPart(writer);
    yield { part: stretch === first ? PART_FIRST : PART_MIDDLE, bytes: writer.written(), weight };
  }
}

/** Makes nodes a stream of the oldest form without groups. The last part brings the real counters. */
function endStreamPart(writer: Writer): void {
  writer.written()[0] = RDB_STREAM;
  for (const number of [0, MAX_UINT64, MAX_UINT64, 0]) writer.length(number);
}

/** `head`: type and key. `next` gives the following bytes of the string. */
export function* stringParts(head: Buffer, length: number, next: (count: number) => Buffer): Parts {
  for (let at = 0; ; at += STRING_PART_BYTES) {
    const weight = Math.min(STRING_PART_BYTES, length - at);
    const writer = new Writer();
    writer.rawBytes(head);
    writer.bytes(next(weight));
    if (at + weight === length) return { part: PART_LAST, bytes: writer.written(), weight };
    yield { part: at === 0 ? PART_FIRST : PART_MIDDLE, bytes: writer.written(), weight };
  }
}
