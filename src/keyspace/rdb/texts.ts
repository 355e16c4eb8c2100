import { readListpack } from './listpack.ts';
import type { Reader } from './reader.ts';
import { readZiplist } from './ziplist.ts';

/** Reads a number of elements of `each` strings, then those strings. */
export function plainTexts(reader: Reader, each: number): string[] {
  const found: string[] = [];
  for (let left = reader.count(each) * each; left > 0; left--) found.push(reader.text());
  return found;
}

export function listpackTexts(reader: Reader): string[] {
  return readListpack(reader.bytes(), reader.allowance);
}

export function ziplistTexts(reader: Reader): string[] {
  return readZiplist(reader.bytes(), reader.allowance);
}
