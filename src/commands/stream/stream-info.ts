import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Budget } from '../../budget/budget.ts';
import { type Consumer, type ConsumerGroup, UNKNOWN_READ } from '../../keyspace/stream/group.ts';
import { MAX_ID, type StreamId } from '../../keyspace/stream/id.ts';
import type { Stream } from '../../keyspace/stream/stream.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, MapReply, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { RunContext } from '../command.ts';
import { subcommandError } from './errors.ts';
import { producerFactsOf } from './idempotence.ts';
import { type StreamAndGroup, timeOf } from './lookup.ts';
import { chargedEntry, entryReply, idReply } from './replies.ts';

export interface StreamInfoRequest {
  readonly key: string;
  /** Undefined: only facts. Otherwise everything, with at most this many elements of each kind. */
  readonly full: number | undefined | ErrorReply;
}

const DEFAULT_COUNT = 10;
/** Bytes of the facts about a group or a consumer in a reply, and of a pending entry. */
export const INFO_BYTES = 800;
const PENDING_BYTES = 150;

/** `XINFO STREAM key [FULL [COUNT count]]`; errors in the options come after those of the key. */
export function parseStreamInfo(args: Args): StreamInfoRequest {
  return { key: args.string(2), full: readFull(args) };
}

function readFull(args: Args): number | undefined | ErrorReply {
  const options = args.count - 3;
  if (options === 0) return undefined;
  const known = args.is(3, 'FULL') && (options === 1 || (options === 3 && args.is(4, 'COUNT')));
  if (!known) return subcommandError('XINFO', args.string(1));
  if (options === 1) return DEFAULT_COUNT;
  const count = readNumber(args, 5);
  if (isError(count)) return count;
  if (count === 0) return Number.POSITIVE_INFINITY;
  return count < 0 ? DEFAULT_COUNT : count;
}

export function runStreamInfo(
  context: RunContext,
  stream: Stream,
  { full }: StreamInfoRequest,
): Reply {
  if (isError(full)) return full;
  const { budget } = context;
  const { entries } = stream;
  // Programs for Redis 7 count the fields of FULL, so it has the newer ones only where they are used.
  const showsProducers =
    context.keyspace.level >= FIFTH_LEVEL && (full === undefined || stream.producers !== undefined);
  const facts: (readonly [Reply, Reply])[] = [
    ['length', stream.size],
    ['radix-tree-keys', entries.nodeCount],
    ['radix-tree-nodes', treeNodes(entries.nodeCount)],
    ['last-generated-id', idReply(stream.lastId)],
    ['max-deleted-entry-id', idReply(stream.maxDeletedId)],
    ['entries-added', stream.entriesAdded],
    ['recorded-first-entry-id', idReply(entries.first)],
    ...(showsProducers ? producerFacts(context, stream) : []),
  ];
  if (full === undefined) {
    facts.push(['groups', stream.groups.length]);
    facts.push(
      ['first-entry', firstEntries(budget, stream, 1)[0] ?? null],
      ['last-entry', lastEntry(stream)],
    );
  } else {
    facts.push(['entries', firstEntries(budget, stream, full)]);
    facts.push([
      'groups',
      stream.groups.map((group) => groupReply(budget, { stream, group }, full)),
    ]);
  }
  return new MapReply(facts);
}

function producerFacts(context: RunContext, stream: Stream): (readonly [Reply, Reply])[] {
  const { duration, maxSize, added, duplicates } = producerFactsOf(context.keyspace, stream);
  const { producers = 0, receipts = 0 } = stream.producers?.tracked(timeOf(context)) ?? {};
  // It has gone through the expired ones.
  context.budget.find((stream.producers?.size ?? 0) - receipts);
  return [
    ['idmp-duration', duration],
    ['idmp-maxsize', maxSize],
    ['pids-tracked', producers],
    ['iids-tracked', receipts],
    ['iids-added', added],
    ['iids-duplicates', duplicates],
  ];
}

/**
 * Nodes of Redis's tree over the first ids of `keys` stream nodes, if these all branch at one
 * place: one for the common prefix, one for the branch, and two per id. There is no such tree here,
 * and the true number would have to be counted.
 */
function treeNodes(keys: number): number {
  if (keys < 2) return keys + 1;
  return 2 * keys + 2;
}

function lastEntry(stream: Stream): Reply {
  let reply: Reply = null;
  stream.entries.walkBack((entry) => {
    reply = entryReply(entry);
    return false;
  }, MAX_ID);
  return reply;
}

function firstEntries(budget: Budget, stream: Stream, count: number): Reply[] {
  const replies: Reply[] = [];
  stream.entries.walk((entry) => replies.push(chargedEntry(budget, entry)) < count);
  return replies;
}

function groupReply(budget: Budget, { stream, group }: StreamAndGroup, count: number): Reply {
  budget.answer(1, INFO_BYTES);
  const { name, lastId, entriesRead, pending, consumers } = group;
  const shown: Reply[] = [];
  group.forEachPending((id, { consumer, time, count: deliveries }) => {
    budget.answer(1, PENDING_BYTES);
    return shown.push([idReply(id), consumer.name, time, deliveries]) < count;
  });
  return new MapReply([
    ['name', name],
    ['last-delivered-id', idReply(lastId)],
    ['entries-read', entriesRead === UNKNOWN_READ ? null : entriesRead],
    ['lag', stream.lag(group) ?? null],
    ['pel-count', pending.size],
    // Clients for Redis 7 may reject a field that they do not know.
    ...(group.releasedCount > 0 ? [['nacked-count', group.releasedCount] as const] : []),
    ['pending', shown],
    ['consumers', consumers.map((consumer) => consumerReply(budget, { group, consumer }, count))],
  ]);
}

function consumerReply(
  budget: Budget,
  { group, consumer }: { readonly group: ConsumerGroup; readonly consumer: Consumer },
  count: number,
): Reply {
  budget.answer(1, INFO_BYTES);
  const { name, seenTime, activeTime, pending } = consumer;
  const shown: Reply[] = [];
  consumer.forEachPending((id: StreamId) => {
    budget.find(1);
    budget.spendBytes(PENDING_BYTES);
    const entry = group.find(id);
    return entry === undefined || shown.push([idReply(id), entry.time, entry.count]) < count;
  });
  return new MapReply([
    ['name', name],
    ['seen-time', seenTime],
    ['active-time', activeTime],
    ['pel-count', pending.size],
    ['pending', shown],
  ]);
}
