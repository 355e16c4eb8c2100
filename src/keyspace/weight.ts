import { packedMemory } from './hash/memory.ts';
import { lengthOf, type StringValue } from './string/value.ts';
import { cellBytesFor, fitsCell, keyCellBytes, MAX_CELL_CHARS } from './tables/key-entries.ts';
import { isString, type Value } from './value.ts';

/** Approximate bytes of a key besides its name and value: its columns, and its share of the table. */
const KEY_BYTES = 48;
/** The header of a JS string; its chars follow, rounded up to words. */
const STRING_BYTES = 16;
const WORD_BYTES = 8;
const NUMBER_BYTES = 16;
const BIGINT_BYTES = 24;
/** The objects of an edited string: its own, and that of its bytes outside the heap. */
const RAW_BYTES = 120;
/** Integers of 31 bits are stored in the value column itself. */
const SMALL_INTEGER: number = 2 ** 30;

/** Approximate bytes of a key and its value in memory. */
export function keyBytes(key: string, value: Value): number {
  return KEY_BYTES + keyCellBytes(key, value) + heapBytes(key) + heapBytes(value);
}

/** Like {@link keyBytes}, from the lengths of a short name and a string value. */
export function textKeyBytes(name: number, text: number): number {
  if (text <= MAX_CELL_CHARS) return KEY_BYTES + cellBytesFor(name, text);
  return KEY_BYTES + cellBytesFor(name, 0) + WORD_BYTES + textBytes(text);
}

/** Like {@link keyBytes}, from the lengths of a short name and the text of a packed hash. */
export function packedHashKeyBytes(name: number, text: number): number {
  return KEY_BYTES + cellBytesFor(name, 0) + WORD_BYTES + packedMemory(text);
}

function heapBytes(value: Value): number {
  if (fitsCell(value)) return 0;
  return WORD_BYTES + (isString(value) ? stringBytes(value) : value.memory());
}

function stringBytes(value: StringValue): number {
  switch (typeof value) {
    case 'number':
      return value >= -SMALL_INTEGER && value < SMALL_INTEGER ? 0 : NUMBER_BYTES;
    case 'bigint':
      return BIGINT_BYTES;
    case 'string':
      return textBytes(value.length);
    default:
      return RAW_BYTES + lengthOf(value);
  }
}

function textBytes(length: number): number {
  return STRING_BYTES + Math.ceil(length / WORD_BYTES) * WORD_BYTES;
}
