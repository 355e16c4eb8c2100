import { BloomFilter } from '../../keyspace/bloom/filter.ts';
import type { Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { type Items, NO, READS, readItems, spendItems, YES } from './common.ts';

/** As in Redis, a key of another type has no items, and is no error. */
function lookUp(context: RunContext, items: Items): Reply[] {
  const value = context.db.lookupRead(items.key, context.now);
  const filter = value instanceof BloomFilter ? value : undefined;
  spendItems(context.budget, items, filter?.probes ?? 0);
  const replies: Reply[] = [];
  for (let i = 0; i < items.hashes.count; i++)
    replies.push(filter?.has(items.hashes, i) === true ? YES : NO);
  return replies;
}

export const bfExists: DataCommand = dataCommand<Items>({
  ...READS,
  name: 'bf.exists',
  kind: 'read',
  arity: 3,
  summary: 'Tells whether an item was probably added to a Bloom filter.',
  complexity: 'O(K) with K hash functions in all sub-filters',
  syntax: 'key item',
  parse: readItems,
  run: (context, items) => lookUp(context, items)[0] as Reply,
});

export const bfMexists: DataCommand = dataCommand<Items>({
  ...READS,
  name: 'bf.mexists',
  kind: 'read',
  arity: -3,
  summary: 'Tells which items were probably added to a Bloom filter.',
  complexity: 'O(N*K) with N items and K hash functions in all sub-filters',
  syntax: 'key item [item ...]',
  parse: readItems,
  run: lookUp,
});
