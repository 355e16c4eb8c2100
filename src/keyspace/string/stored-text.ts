import type { Keyspace } from '../keyspace.ts';
import { isString } from '../value.ts';
import { textOf } from './value.ts';

/** A string of the system keyspace. */
export function storedText({ programs }: Keyspace, key: string): string | undefined {
  const value = programs.peek(key);
  return value !== undefined && isString(value) ? textOf(value) : undefined;
}
