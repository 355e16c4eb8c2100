import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Database } from '../../keyspace/database.ts';
import type { Consumer, ConsumerGroup } from '../../keyspace/stream/group.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import { rerunsOnEveryChange } from '../level-1/data-rules.ts';
import { findAs, readAs } from '../lookup.ts';

/** The stream at `key` for a read, if there is one. */
export function readStream(context: RunContext, key: string): Stream | undefined | ErrorReply {
  return readAs(context, key, Stream);
}

/** The same for a write. */
export function findStream(db: Database, key: string): Stream | undefined | ErrorReply {
  return findAs(db, key, Stream);
}

/** What subscribers are told when a command makes the consumer that it names. */
export const CONSUMER_CREATED = 'xgroup-createconsumer';

/** A stream and one of its groups. */
export interface StreamAndGroup {
  readonly stream: Stream;
  readonly group: ConsumerGroup;
}

/** Both, for a write; undefined if either is missing. */
export function findGroup(
  db: Database,
  key: string,
  name: string,
): StreamAndGroup | undefined | ErrorReply {
  const stream = findStream(db, key);
  if (stream === undefined || isError(stream)) return stream;
  const group = stream.group(name);
  return group === undefined ? undefined : { stream, group };
}

/**
 * Records a change to a group of the stream at `key` that gives blocked readers nothing to read, so
 * they are not rerun. As in Redis, WATCH ignores it.
 */
export function noteGroupChange({ keyspace, db }: RunContext, key: string, changes = 1): void {
  keyspace.interests.isMuted = !rerunsOnEveryChange(keyspace);
  db.touchAside(key, changes);
  keyspace.interests.isMuted = false;
}

/** Records that entries were removed, which gives blocked readers nothing to read either. */
export function noteRemoval({ keyspace, db }: RunContext, key: string, removed: number): void {
  keyspace.interests.isMuted = !rerunsOnEveryChange(keyspace);
  db.touch(key, removed);
  keyspace.interests.isMuted = false;
}

/** The time of the log entry in whole ms. */
export function timeOf(context: RunContext): number {
  return Math.floor(context.now);
}

/** As in Redis, a limit of 0 also admits entries whose delivery was timed by a clock that is ahead. */
export function leastIdleTime({ keyspace }: RunContext, minIdle: number): number {
  return minIdle === 0 && keyspace.level >= FIFTH_LEVEL ? Number.NEGATIVE_INFINITY : minIdle;
}

/** Charges for going through the consumers, as one may have to be added. */
export function spendConsumer({ budget }: RunContext, group: ConsumerGroup): void {
  budget.spendSteps(group.consumers.length);
}

/** The consumer with this name, active at `time`; created if missing. */
export function findConsumer(group: ConsumerGroup, name: string, time: number): Consumer {
  const consumer = group.consumer(name) ?? group.addConsumer(name, time);
  consumer.seenTime = time;
  return consumer;
}
