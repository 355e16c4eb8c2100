import type { Collection } from '../../keyspace/collection.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { ListNode } from '../../keyspace/list/node.ts';
import { ListValue } from '../../keyspace/list/value.ts';
import { SetValue } from '../../keyspace/set/value.ts';
import { SortedSet } from '../../keyspace/sorted-set/sorted-set.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { isString, sizeOf } from '../../keyspace/value.ts';
import { keyBytes } from '../../keyspace/weight.ts';
import type { Reply } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import type { UsageRequest } from '../keys/memory.ts';

/*
 * At level 1 MEMORY USAGE extrapolates from samples. A script may store the result, so the numbers
 * here are frozen, whatever the structures take today.
 */

export function runSampledUsage(context: RunContext, { key, samples }: UsageRequest): Reply {
  const value = context.db.peek(key);
  if (value === undefined) return null;
  const limit = samples === 0 ? Number.POSITIVE_INFINITY : samples;
  context.budget.find(Math.min(limit, sizeOf(value)));
  // The value 0 takes no memory, which leaves that of the key.
  return isString(value) ? keyBytes(key, value) : keyBytes(key, 0) + collectionBytes(value, limit);
}

function collectionBytes(value: Collection, limit: number): number {
  if (value instanceof HashValue) return hashBytes(value, limit);
  if (value instanceof ListValue) return 56 + listBytes(value, limit);
  if (value instanceof SetValue) return 56 + setBytes(value, limit);
  if (value instanceof SortedSet) return sortedSetBytes(value, limit);
  return value instanceof Stream ? streamBytes(value, limit) : value.memory();
}

function sum(count: number, term: (i: number) => number): number {
  let total = 0;
  for (let i = 0; i < count; i++) total += term(i);
  return total;
}

function hashBytes(hash: HashValue, limit: number): number {
  const { fields } = hash;
  const looked = Math.min(limit, fields);
  const sampled = sum(looked, (i) => {
    const [field, value] = hash.pairAt(i) ?? ['', ''];
    return field.length + value.length;
  });
  const chars = Math.round((sampled * fields) / looked);
  if (hash.encoding() === 'listpack' && chars + 2 * fields <= 2048) return 72 + chars + 2 * fields;
  const deadlines = Number.isFinite(hash.nextDeadline()) ? fields * 10 : 0;
  const isLarge = hash.encoding() === 'hashtable' && fields > 64;
  return chars + deadlines + (isLarge ? 600 + fields * 74 : 112 + fields * 56);
}

function listBytes({ body }: ListValue, limit: number): number {
  if (typeof body === 'string') return body.length;
  if (body instanceof ListNode) return listNodeBytes(body);
  const looked = Math.min(limit, body.nodes);
  return Math.round((sum(looked, (i) => listNodeBytes(body.node(i))) / looked) * body.nodes);
}

function listNodeBytes({ packed, bytes, count }: ListNode): number {
  return 160 + (packed?.length ?? bytes + count * 24);
}

function setBytes(set: SetValue, limit: number): number {
  if (set.table === undefined) return 16 + set.packedBytes;
  const looked = Math.min(limit, set.size);
  return Math.round(set.size * (32 + sum(looked, (i) => 16 + set.at(i).length) / looked));
}

function sortedSetBytes(set: SortedSet, limit: number): number {
  if (set.large === undefined) return 64 + set.packedBytes;
  const count = Math.min(limit, set.size);
  let chars = 0;
  set.walk({ first: 0, count }, (member) => {
    chars += member.length;
  });
  return Math.round(2048 + (72 + chars / count) * set.size);
}

function streamBytes({ entries: { nodes }, groups }: Stream, limit: number): number {
  const looked = Math.min(limit + 1, nodes.count);
  const sampled = sum(looked, (i) => 400 + nodes.at(nodes.end - 1 - i).used);
  let bytes = 300 + (looked === 0 ? 0 : Math.round((sampled * nodes.count) / looked));
  for (const group of groups) {
    bytes += ownerBytes(group.name, group.pending.size, 36);
    for (const { name, pending } of group.consumers) bytes += ownerBytes(name, pending.size, 16);
  }
  return bytes;
}

/** A group or a consumer with its pending entries. */
function ownerBytes(name: string, pending: number, bytesEach: number): number {
  return 250 + name.length + pending * bytesEach + Math.ceil(pending / 64) * 300;
}
