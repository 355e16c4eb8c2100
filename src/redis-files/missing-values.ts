// Finds where the values of types that balsa lacks end, so that a file can be read without them.
import * as rdb from '../keyspace/rdb/rdb-type.ts';
import { readLength, skipArray, skipString } from './framing.ts';
import type { Window } from './window.ts';

const TIME_BYTES = 8;

/** For a first byte that `missingRdbType` knows. The window stands behind the key. */
export function skipMissingValue(window: Window, type: number): void {
  switch (type) {
    case rdb.RDB_ARRAY:
      skipArray(window);
      break;
    case rdb.RDB_BITMAP:
      skipNumberAndString(window);
      break;
    case rdb.RDB_SET_DEADLINES_LISTPACK:
      window.take(TIME_BYTES);
      skipString(window);
      break;
    case rdb.RDB_SET_DEADLINES:
      window.take(TIME_BYTES);
      repeat(window, readLength(window), skipNumberAndString);
      break;
    case rdb.RDB_GCRA:
      readLength(window);
      break;
    default:
      repeat(window, readLength(window), skipPath);
  }
}

/** The window drops each element, so the size of the value does not matter. */
function repeat(window: Window, count: number, skip: (window: Window) => unknown): void {
  for (let left = count; left > 0; left--) {
    skip(window);
    window.mark = window.at;
  }
}

function skipNumberAndString(window: Window): void {
  readLength(window);
  skipString(window);
}

/** A path hash of Valkey has, for each path, its name and its fields with their values. */
function skipPath(window: Window): void {
  skipString(window);
  repeat(window, 2 * readLength(window), skipString);
}
