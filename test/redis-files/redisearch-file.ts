import { ModuleWriter, moduleId } from '../../src/keyspace/rdb/module.ts';
import { Writer } from '../../src/keyspace/rdb/writer.ts';

/** An integer, a string, or a double in a list. */
export type Item = number | bigint | string | readonly [number];

export const UNSORTED: bigint = 2n ** 64n - 1n;
const TAG: readonly Item[] = ['t\0', 0, 8, 0, UNSORTED, 6, ','];

/** An index on hashes with one field and an alias. */
export function savedIndex(name: string, field: readonly Item[] = TAG, version = 26): Item[] {
  const rule: Item[] = ['HASH\0', 1, '\0', 0, 0, 0, 0, [1], 0, ...(version >= 24 ? [0] : [])];
  return [`${name}\0`, 0x53, 1, ...field, ...rule, 0, 1, `${name}-alias\0`];
}

/** An RDB file without keys or a checksum. */
export function rediSearchFile(version: number, ...indexes: readonly (readonly Item[])[]): Buffer {
  const writer = new Writer();
  const items = new ModuleWriter(writer);
  writer.raw('REDIS0012\xf7');
  writer.length(moduleId('ft_index0', version));
  for (const item of [1, indexes.length, ...indexes.flat()]) {
    if (typeof item === 'string') Array.from(items.string(item.length, [item]));
    else if (typeof item === 'object') items.double(item[0]);
    else items.unsigned(item);
  }
  writer.raw(`\0\xff${'\0'.repeat(8)}`);
  return writer.written();
}
