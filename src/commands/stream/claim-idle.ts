import type { Budget } from '../../budget/budget.ts';
import { type Consumer, countUp } from '../../keyspace/stream/group.ts';
import type { StreamId } from '../../keyspace/stream/id.ts';
import type { Reply } from '../../resp/reply.ts';
import type { StreamAndGroup } from './lookup.ts';
import { entryReply, spendEntry } from './replies.ts';

/**
 * Ids of pending entries last delivered at `time` or before, the longest idle first: up to `count`
 * that still exist, and deleted ones among them. Charges for delivering them.
 */
export function findIdle(
  budget: Budget,
  { stream, group }: StreamAndGroup,
  { time, count }: { readonly time: number; readonly count: number },
): readonly StreamId[] {
  // Charges are stored behaviour, so they are those of a search without an index.
  budget.look(group.pending.size);
  const deliveries = group.deliveries();
  budget.sort(deliveries.countUpTo(time));
  const ids: StreamId[] = [];
  let left = count;
  for (const id of deliveries.idsUpTo(time)) {
    ids.push(id);
    budget.put(1);
    const entry = stream.entries.find(id);
    if (entry === undefined) continue;
    spendEntry(budget, entry);
    if (--left === 0) break;
  }
  return ids;
}

interface Claiming extends StreamAndGroup {
  readonly consumer: Consumer;
  readonly time: number;
  readonly minIdle: number;
}

/**
 * Gives idle entries to the consumer. Each is returned with its idle time and the number of its
 * earlier deliveries. A deleted entry among them is no longer pending.
 */
export function claimIdle(claiming: Claiming, ids: readonly StreamId[]): Reply[] {
  const { stream, group, consumer, time, minIdle } = claiming;
  const replies: Reply[] = [];
  for (const id of ids) {
    const entry = stream.entries.find(id);
    const pending = group.find(id);
    // The same stream may be given twice, and its entries are claimed once.
    if (pending === undefined || time - pending.time < minIdle) continue;
    if (entry === undefined) {
      group.acknowledge(id);
      continue;
    }
    group.put(id, { consumer, time, count: countUp(pending.count) });
    consumer.activeTime = time;
    replies.push([...entryReply(entry), time - pending.time, pending.count]);
  }
  return replies;
}
