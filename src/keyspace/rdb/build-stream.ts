import { type FeatureLevel, NEWEST_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import { ConsumerGroup } from '../stream/group.ts';
import { Stream } from '../stream/stream.ts';
import type { RdbGroup, RdbStream } from './rdb-value.ts';

/** Builds a stream with the same nodes: an approximate trim shows where they end. */
export function buildStream(value: RdbStream, level?: FeatureLevel): Stream {
  return extendStream(new Stream(), value, level);
}

/** Adds later nodes to a stream without groups, which gets the groups and counters of `value`. */
export function extendStream(
  stream: Stream,
  value: RdbStream,
  level: FeatureLevel = NEWEST_LEVEL,
): Stream {
  for (const node of value.nodes) stream.entries.restoreNode(node);
  stream.lastId = value.lastId;
  stream.maxDeletedId = value.maxDeletedId;
  stream.entriesAdded = value.entriesAdded;
  for (const group of value.groups)
    stream.addGroup(level > SECOND_LEVEL ? buildWithReleased(group) : buildGroup(group));
  return stream;
}

/** Older forms have released entries with a consumer "" that was never seen, ordered by their times. */
function buildWithReleased(decoded: RdbGroup): ConsumerGroup {
  const standIn = decoded.consumers.find(({ name, seenAt }) => name === '' && seenAt === 0);
  const group = buildGroup({
    ...decoded,
    consumers: decoded.consumers.filter((one) => one !== standIn),
  });
  const held = standIn?.pending.toSorted((a, b) => a.deliveredAt - b.deliveredAt) ?? [];
  let place = 0;
  for (const { id, deliveries } of new Set([...(decoded.released ?? []), ...held]))
    group.release(id, deliveries, ++place);
  return group;
}

function buildGroup({ name, lastId, entriesRead, consumers }: RdbGroup): ConsumerGroup {
  const group = new ConsumerGroup(name, lastId, entriesRead);
  for (const { name, seenAt, activeAt, pending } of consumers) {
    const consumer = group.addConsumer(name, seenAt);
    consumer.activeTime = activeAt;
    for (const { id, deliveredAt, deliveries } of pending) {
      group.put(id, { consumer, time: deliveredAt, count: deliveries });
    }
  }
  return group;
}
