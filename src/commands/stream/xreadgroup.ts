import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { type Consumer, type ConsumerGroup, countUp } from '../../keyspace/stream/group.ts';
import { compareIds, idAfter, MAX_ID, type StreamId } from '../../keyspace/stream/id.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, NULL_ARRAY, type Reply, WaitReply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { groups } from '../feed/stream-effects.ts';
import { rerunsOnEveryChange } from '../level-1/data-rules.ts';
import { claimIdle, findIdle } from './claim-idle.ts';
import { noKeyOrGroup } from './errors.ts';
import { readId } from './ids.ts';
import {
  CONSUMER_CREATED,
  findConsumer,
  findGroup,
  noteGroupChange,
  type StreamAndGroup,
  spendConsumer,
  timeOf,
} from './lookup.ts';
import { type ReadOptions, readOptions } from './read-options.ts';
import { entryReply, idReply, spendEntry, streamsReply } from './replies.ts';

/** `new`: what no consumer has received. An id: what this one got after it. Key errors come first. */
type ReadFrom = 'new' | StreamId | ErrorReply;

interface ReadGroupRequest {
  readonly group: string;
  readonly consumer: string;
  readonly count: number;
  readonly block: number | undefined;
  /** New entries count as acknowledged at once. */
  readonly acknowledge: boolean;
  /** In ms: see {@link ReadOptions}. */
  readonly minIdle: number | undefined;
  readonly keys: readonly string[];
  readonly from: readonly ReadFrom[];
  /** It has found nothing before, and is blocked. Never set at level 1. */
  readonly isBlocked?: true;
}

/** A blocked consumer that gets nothing counts as seen again at most this often, in ms. */
const SEEN_INTERVAL = 1000;

const END_IN_GROUP: ErrorReply = meaningless('$');
const LAST_IN_GROUP: ErrorReply = meaningless('+');

function meaningless(id: string): ErrorReply {
  return new ErrorReply(
    `ERR The ${id} ID is meaningless in the context of XREADGROUP: you want to read the history of ` +
      'this consumer by specifying a proper ID, or use the > ID to get new messages. ' +
      `The ${id} ID would just return an empty result set.`,
  );
}

function parseReadGroup(args: Args): ReadGroupRequest | ErrorReply {
  const options = readOptions(args, true);
  if (isError(options)) return options;
  const { group = '', consumer, count, block, acknowledge, minIdle, streamsAt, streams } = options;
  const keys: string[] = [];
  const from: ReadFrom[] = [];
  for (let i = streamsAt; i < streamsAt + streams; i++) {
    keys.push(args.string(i));
    from.push(readFrom(args, i + streams));
  }
  return { group, consumer, count, block, acknowledge, minIdle, keys, from };
}

function readFrom(args: Args, i: number): ReadFrom {
  if (args.is(i, '>')) return 'new';
  if (args.is(i, '$')) return END_IN_GROUP;
  if (args.is(i, '+')) return LAST_IN_GROUP;
  const id = readId(args, i);
  // Nothing follows the greatest id, and Redis takes it as a request for new entries.
  return isError(id) || compareIds(id, MAX_ID) < 0 ? id : 'new';
}

/** A stream to read, and where from. */
interface Source extends StreamAndGroup {
  readonly key: string;
  readonly from: 'new' | StreamId;
  /** Pending entries to claim. */
  readonly idle: readonly StreamId[];
}

function runReadGroup(context: RunContext, request: ReadGroupRequest): Reply {
  if (staysBlocked(context, request)) return new WaitReply(request);
  const sources = findSources(context, request);
  if (isError(sources)) return sources;
  for (const source of sources) spendSource(context, source, request);
  const time = timeOf(context);
  const pairs: [string, Reply][] = [];
  for (const { key, stream, group, from, idle } of sources) {
    const consumers = group.consumers.length;
    const consumer = findConsumer(group, request.consumer, time);
    if (group.consumers.length > consumers) context.db.tell(key, CONSUMER_CREATED);
    const answered = pairs.length;
    if (from !== 'new') {
      const { count } = request;
      pairs.push([key, readHistory({ stream, group, consumer, time, from, count })]);
    } else {
      const entries = readNext({ stream, group, consumer, time }, idle, request);
      if (entries.length > 0) pairs.push([key, entries]);
    }
    const changes = group.consumers.length - consumers + pairs.length - answered;
    noteGroupChange(context, key, changes);
  }
  if (pairs.length > 0 || request.block === undefined) return streamsReply(pairs);
  return new WaitReply(rerunsOnEveryChange(context.keyspace) ? request : blocked(request));
}

/** Spelled out: V8 gives each spread copy with a new field its own shape, and reads those slowly. */
function blocked(request: ReadGroupRequest): ReadGroupRequest {
  const { group, consumer, count, block, acknowledge, minIdle, keys, from } = request;
  return { group, consumer, count, block, acknowledge, minIdle, keys, from, isBlocked: true };
}

/** An XADD reruns all consumers of a group and serves one. This lets the others off without a write. */
function staysBlocked({ db, now }: RunContext, request: ReadGroupRequest): boolean {
  if (request.isBlocked !== true || request.minIdle !== undefined) return false;
  for (const key of request.keys) {
    const stream = db.peek(key);
    if (!(stream instanceof Stream)) return false;
    const group = stream.group(request.group);
    if (group === undefined || compareIds(stream.lastId, group.lastId) > 0) return false;
    const consumer = group.consumer(request.consumer);
    if (consumer === undefined || now - consumer.seenTime >= SEEN_INTERVAL) return false;
  }
  return true;
}

/** Charges for what will be read, before any group is changed. */
function spendSource(context: RunContext, source: Source, request: ReadGroupRequest): void {
  const { budget } = context;
  const { stream, group, from } = source;
  spendConsumer(context, group);
  let left = request.count;
  if (from === 'new') {
    stream.entries.walk((entry) => {
      spendEntry(budget, entry);
      return --left > 0;
    }, idAfter(group.lastId));
    return;
  }
  group.consumer(request.consumer)?.forEachPending((id) => {
    budget.put(1);
    const entry = stream.entries.find(id);
    if (entry !== undefined) spendEntry(budget, entry);
    return --left > 0;
  }, idAfter(from));
}

/** Finds all streams and groups, so that nothing is done if one of them is missing. */
function findSources(context: RunContext, request: ReadGroupRequest): Source[] | ErrorReply {
  const sources: Source[] = [];
  for (const [i, key] of request.keys.entries()) {
    const found = findGroup(context.db, key, request.group);
    if (isError(found)) return found;
    if (found === undefined) {
      return noKeyOrGroup(key, request.group, ' in XREADGROUP with GROUP option');
    }
    const from = request.from[i] ?? 'new';
    if (isError(from)) return from;
    const { stream, group } = found;
    const { minIdle, count } = request;
    const claims = minIdle !== undefined && from === 'new';
    const time = timeOf(context) - (minIdle ?? 0);
    const idle = claims ? findIdle(context.budget, found, { time, count }) : [];
    // From level 5 on a deleted entry stays pending, as in Redis.
    const exists = (id: StreamId): boolean => stream.entries.find(id) !== undefined;
    const taken = claims && context.keyspace.level >= FIFTH_LEVEL ? idle.filter(exists) : idle;
    sources.push({ stream, group, key, from, idle: taken });
  }
  return sources;
}

interface Reading extends StreamAndGroup {
  readonly consumer: Consumer;
  readonly time: number;
}

/** Delivers what was idle, and then entries that the group has not received yet. */
function readNext(
  reading: Reading,
  idle: readonly StreamId[],
  request: ReadGroupRequest,
): readonly Reply[] {
  const { stream, group, consumer, time } = reading;
  const { minIdle } = request;
  const entries = minIdle === undefined ? [] : claimIdle({ ...reading, minIdle }, idle);
  if (entries.length >= request.count || stream.size === 0) return entries;
  if (compareIds(stream.entries.last, group.lastId) <= 0) return entries;
  const pending = { consumer, time, count: 1 };
  stream.entries.walk((entry) => {
    const { id } = entry;
    stream.noteRead(group, id);
    if (!request.acknowledge) {
      group.put(id, pending);
      consumer.activeTime = time;
    }
    const reply = entryReply(entry);
    // With CLAIM every entry has an idle time and a number of earlier deliveries.
    if (minIdle !== undefined) reply.push(0, 0);
    return entries.push(reply) < request.count;
  }, idAfter(group.lastId));
  return entries;
}

interface HistoryReading extends Reading {
  /** The id after which to begin. */
  readonly from: StreamId;
  readonly count: number;
}

/** What the consumer received and has not acknowledged; this counts as one more delivery. */
function readHistory(reading: HistoryReading): Reply {
  const { stream, group, consumer, time, count } = reading;
  const ids = idsAfter(consumer, reading.from, count);
  return ids.map((id) => {
    const entry = stream.entries.find(id);
    if (entry === undefined) return [idReply(id), NULL_ARRAY];
    redeliver(group, id, time);
    return entryReply(entry);
  });
}

function idsAfter(consumer: Consumer, from: StreamId, count: number): StreamId[] {
  const ids: StreamId[] = [];
  consumer.forEachPending((id) => ids.push(id) < count, idAfter(from));
  return ids;
}

function redeliver(group: ConsumerGroup, id: StreamId, time: number): void {
  const pending = group.find(id);
  if (pending === undefined) return;
  const { consumer, count } = pending;
  group.put(id, { consumer, time, count: countUp(count) });
}

export const xreadgroup: DataCommand = dataCommand<ReadGroupRequest>({
  name: 'xreadgroup',
  kind: 'write',
  arity: -7,
  flags: ['write', 'blocking', 'movablekeys'],
  keys: [
    {
      keyword: 'STREAMS',
      startFrom: 4,
      last: -1,
      step: 1,
      limit: 2,
      access: 'RO',
      effects: ['access'],
    },
  ],
  group: 'stream',
  since: '5.0.0',
  summary:
    'Delivers new entries of streams to a consumer of a group, or those it has not acknowledged.',
  complexity: 'O(N) for N entries returned',
  syntax:
    'GROUP group consumer [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] ' +
    'STREAMS key [key ...] id [id ...]',
  event: null,
  effect: groups,
  parse: parseReadGroup,
  run: runReadGroup,
  blocking: {
    type: 'stream',
    waits: ({ block }) => block !== undefined,
    keys: ({ keys }) => keys,
    timeout: ({ block = 0 }) => block,
    timedOut: NULL_ARRAY,
    empty: NULL_ARRAY,
    noticesDeletion: true,
    // Entries become idle.
    waitsForTime: ({ minIdle }) => minIdle !== undefined,
  },
});
