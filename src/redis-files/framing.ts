import type { StreamForm } from '../keyspace/rdb/decode-stream.ts';
import { demand } from '../keyspace/rdb/malformed.ts';
import {
  ITEM_END,
  ITEM_FLOAT,
  ITEM_STRING,
  ITEM_UNSIGNED,
  moduleName,
} from '../keyspace/rdb/module.ts';
import { ID_BYTES } from '../keyspace/rdb/packed-id.ts';
import * as rdb from '../keyspace/rdb/rdb-type.ts';
import { MAX_STRING_BYTES } from '../keyspace/string/value.ts';
import type { Window } from './window.ts';

// Finds where the building blocks of an RDB file end, without decoding them.

const FIRST_SPECIAL = 0xc0;
export const LZF = 0xc3;
const TIME_BYTES = 8;

/** A length. Beyond 2^53 it is rounded. */
export function readLength(window: Window): number {
  const first = window.byte();
  if (first < 0x40) return first;
  if (first < 0x80) return ((first & 0x3f) << 8) | window.byte();
  demand(first <= 0x81, 'a length in an unknown form');
  const at = window.take(first === 0x80 ? 4 : 8);
  const { buffer } = window;
  return first === 0x80 ? buffer.readUInt32BE(at) : Number(buffer.readBigUInt64BE(at));
}

/** Returns how long the string is when unpacked; for an integer, about that. */
export function skipString(window: Window): number {
  window.need(1);
  const first = window.buffer[window.at] as number;
  if (first < FIRST_SPECIAL) {
    const length = readLength(window);
    window.take(length);
    return checked(length);
  }
  window.at++;
  if (first < LZF) {
    window.take(1 << (first - FIRST_SPECIAL));
    return 8;
  }
  demand(first === LZF, 'a string in an unknown form');
  const packed = readLength(window);
  const length = checked(readLength(window));
  window.take(packed);
  return length;
}

function checked(length: number): number {
  demand(length <= MAX_STRING_BYTES, 'a string of more than 512 MB');
  return length;
}

function skipLengths(window: Window, count: number): void {
  for (let i = 0; i < count; i++) readLength(window);
}

/** How the values of a type are laid out. */
export interface Layout {
  /** Bytes before the rest. */
  readonly prefix: number;
  /** After a count: skips one element and returns its unpacked size. Null: the value is one string. */
  readonly element: ((window: Window) => number) | null;
}

const pair = (window: Window): number => skipString(window) + skipString(window);
const afterLength = (next: (window: Window) => number) => (window: Window) => {
  readLength(window);
  return next(window);
};
const beforeEightBytes = (first: (window: Window) => number) => (window: Window) => {
  const size = first(window);
  window.take(8);
  return size + 8;
};

/** From 253 on, the length of a score stands for NaN or an infinity. */
function memberAndScoreText(window: Window): number {
  const size = skipString(window);
  const length = window.byte();
  if (length < 253) window.take(length);
  return size + 8;
}

const ONE_STRING: Layout = { prefix: 0, element: null };
export const PAIRS: Layout = { prefix: 0, element: pair };
const STRINGS: Layout = { prefix: 0, element: skipString };
const VALKEY_HASH: Layout = { prefix: 0, element: beforeEightBytes(pair) };

const LAYOUTS: ReadonlyMap<number, Layout> = new Map([
  ...[
    ...[rdb.RDB_HASH_ZIPMAP, rdb.RDB_LIST_ZIPLIST, rdb.RDB_SET_INTSET, rdb.RDB_ZSET_ZIPLIST],
    ...[rdb.RDB_HASH_ZIPLIST, rdb.RDB_HASH_LISTPACK, rdb.RDB_ZSET_LISTPACK, rdb.RDB_SET_LISTPACK],
    rdb.RDB_HASH_DEADLINES_LISTPACK_EARLY,
  ].map((type): [number, Layout] => [type, ONE_STRING]),
  [rdb.RDB_LIST, STRINGS],
  [rdb.RDB_SET, STRINGS],
  [rdb.RDB_LIST_QUICKLIST, STRINGS],
  [rdb.RDB_HASH, PAIRS],
  [rdb.RDB_ZSET, { prefix: 0, element: memberAndScoreText }],
  [rdb.RDB_ZSET_2, { prefix: 0, element: beforeEightBytes(skipString) }],
  [rdb.RDB_LIST_QUICKLIST_2, { prefix: 0, element: afterLength(skipString) }],
  [rdb.RDB_HASH_DEADLINES_EARLY, { prefix: 0, element: afterLength(pair) }],
  [rdb.RDB_HASH_DEADLINES, { prefix: TIME_BYTES, element: afterLength(pair) }],
  [rdb.RDB_HASH_DEADLINES_LISTPACK, { prefix: TIME_BYTES, element: null }],
]);

/** For lists, sets, sorted sets and hashes; otherwise undefined. */
export function layoutOf(type: number, version: number): Layout | undefined {
  if (version !== rdb.RDB_VERSION_VALKEY_9 || type < rdb.RDB_VALKEY_HASH_DEADLINES)
    return LAYOUTS.get(type);
  return type === rdb.RDB_VALKEY_HASH_DEADLINES ? VALKEY_HASH : undefined;
}

/** Skips what follows the nodes of a stream. Returns what of it the feature levels below 5 cannot keep. */
export function skipStreamEnd(window: Window, form: StreamForm): string[] {
  const changes: string[] = [];
  skipLengths(window, form >= 2 ? 8 : 3);
  for (let groups = readLength(window); groups > 0; groups--) skipGroup(window, form);
  if (form < 4) return changes;
  skipLengths(window, 2);
  const producers = readLength(window);
  for (let left = producers; left > 0; left--) {
    skipString(window);
    for (let ids = readLength(window); ids > 0; ids--) {
      skipString(window);
      skipLengths(window, 2);
    }
  }
  skipLengths(window, 2);
  if (producers > 0) changes.push('the ids that XADD IDMP remembers are left out');
  return changes;
}

function skipGroup(window: Window, form: StreamForm): void {
  skipString(window);
  skipLengths(window, form >= 2 ? 3 : 2);
  for (let pending = readLength(window); pending > 0; pending--) {
    window.take(ID_BYTES + TIME_BYTES);
    readLength(window);
  }
  for (let consumers = readLength(window); consumers > 0; consumers--) {
    skipString(window);
    window.take(form >= 3 ? 2 * TIME_BYTES : TIME_BYTES);
    window.take(readLength(window) * ID_BYTES);
  }
  const released = form >= 5 ? readLength(window) : 0;
  window.take(released * ID_BYTES);
}

/** Reads the id of a module's type. */
export function readModuleName(window: Window): string {
  demand(window.byte() === 0x81, 'a module without a name');
  const at = window.take(8);
  return moduleName(window.buffer.readBigUInt64BE(at));
}

/** Returns the unpacked size of the strings among them. With `keeps` the window holds on to all. */
export function skipModuleItems(window: Window, keeps = false): number {
  let bytes = 0;
  for (let kind = readLength(window); kind !== ITEM_END; kind = readLength(window)) {
    demand(kind <= ITEM_STRING, 'an unknown item among the data of a module');
    if (kind <= ITEM_UNSIGNED) readLength(window);
    else if (kind === ITEM_STRING) bytes += skipString(window);
    else window.take(kind === ITEM_FLOAT ? 4 : 8);
    if (!keeps) window.mark = window.at;
  }
  return bytes;
}

/** An array of Redis 8.8: a count, perhaps a cursor, then index, kind and value of each element. */
export function skipArray(window: Window): void {
  const count = readLength(window);
  if (readLength(window) !== 0) readLength(window);
  for (let left = count; left > 0; left--) {
    readLength(window);
    const kind = readLength(window);
    demand(kind <= 3, 'an array element of an unknown kind');
    if (kind === 1 || kind === 2) window.take(8);
    else skipString(window);
    window.mark = window.at;
  }
}
