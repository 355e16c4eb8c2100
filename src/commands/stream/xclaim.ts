import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { type Consumer, countUp, isIdle, type Pending } from '../../keyspace/stream/group.ts';
import { compareIds, MIN_ID, type StreamId, type Uint64 } from '../../keyspace/stream/id.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readInteger, readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { RELEASE_MARK } from '../feed/group-changes.ts';
import { groups } from '../feed/stream-effects.ts';
import { noKeyOrGroup, quoted } from './errors.ts';
import { readId } from './ids.ts';
import {
  CONSUMER_CREATED,
  findConsumer,
  findGroup,
  leastIdleTime,
  noteGroupChange,
  type StreamAndGroup,
  spendConsumer,
  timeOf,
} from './lookup.ts';
import { entryReply, idReply, spendEntry } from './replies.ts';
import { releaseEntries } from './xnack.ts';

interface ClaimRequest {
  readonly key: string;
  readonly group: string;
  readonly consumer: string;
  /** An error is reported only if the group exists. */
  readonly claim: Claim | ErrorReply;
  /** It stands for an XNACK in a replication stream. */
  readonly releases: boolean;
}

interface Claim {
  /** In ms. */
  readonly minIdle: number;
  readonly ids: readonly StreamId[];
  /** When the entries count as delivered: at a time, or this many ms ago. Undefined: now. */
  readonly delivered: { readonly kind: 'at' | 'ago'; readonly milliseconds: number } | undefined;
  /** Negative: one more than before. */
  readonly retryCount: number | bigint;
  /** Also claim entries that no consumer has received. */
  readonly force: boolean;
  /** Return only ids, which does not count as a delivery. */
  readonly justId: boolean;
  readonly lastId: StreamId;
}

const FIRST_ID = 5;

function parseClaim(args: Args): ClaimRequest {
  const claim = readClaim(args);
  const markAt = args.count - RELEASE_MARK.length;
  const releases =
    args.size(3) === 0 && RELEASE_MARK.every((word, i) => args.string(markAt + i) === word);
  return { key: args.string(1), group: args.string(2), consumer: args.string(3), claim, releases };
}

function readClaim(args: Args): Claim | ErrorReply {
  const minIdle = readNumber(args, 4);
  if (isError(minIdle)) return invalid('min-idle-time');
  const ids: StreamId[] = [];
  let at = FIRST_ID;
  for (; at < args.count; at++) {
    const id = readId(args, at);
    if (isError(id)) break;
    ids.push(id);
  }
  return readClaimOptions(args, at, Math.max(0, minIdle), ids);
}

function readClaimOptions(
  args: Args,
  from: number,
  minIdle: number,
  ids: readonly StreamId[],
): Claim | ErrorReply {
  let delivered: Claim['delivered'];
  let retryCount: number | bigint = -1;
  let lastId = MIN_ID;
  let force = false;
  let justId = false;
  for (let i = from; i < args.count; i++) {
    const more = i + 1 < args.count;
    if (args.is(i, 'FORCE')) {
      force = true;
    } else if (args.is(i, 'JUSTID')) {
      justId = true;
    } else if (more && (args.is(i, 'IDLE') || args.is(i, 'TIME'))) {
      const kind = args.is(i, 'IDLE') ? 'ago' : 'at';
      const milliseconds = readNumber(args, ++i);
      if (isError(milliseconds)) return invalid(kind === 'ago' ? 'IDLE option' : 'TIME option');
      delivered = { kind, milliseconds };
    } else if (more && args.is(i, 'RETRYCOUNT')) {
      const count = readInteger(args, ++i);
      if (isError(count)) return invalid('RETRYCOUNT option');
      retryCount = count;
    } else if (more && args.is(i, 'LASTID')) {
      const id = readId(args, ++i);
      if (isError(id)) return id;
      lastId = id;
    } else {
      return new ErrorReply(`ERR Unrecognized XCLAIM option '${quoted(args.string(i))}'`);
    }
  }
  return { minIdle, ids, delivered, retryCount, lastId, force, justId };
}

function invalid(what: string): ErrorReply {
  return new ErrorReply(`ERR Invalid ${what} argument for XCLAIM`);
}

function runClaim(context: RunContext, request: ClaimRequest): Reply {
  const { key, claim } = request;
  const found = findGroup(context.db, key, request.group);
  if (isError(found)) return found;
  if (found === undefined) return noKeyOrGroup(key, request.group);
  if (isError(claim)) return claim;
  if (request.releases && claim.retryCount >= 0 && context.keyspace.level > SECOND_LEVEL)
    return releaseEntries(context, key, found, { ...claim, count: claim.retryCount }).map(idReply);
  const { stream, group } = found;
  spendConsumer(context, group);
  for (const id of claim.ids) {
    const entry = stream.entries.find(id);
    if (entry !== undefined && !claim.justId) spendEntry(context.budget, entry);
  }
  const isAhead = compareIds(claim.lastId, group.lastId) > 0;
  if (isAhead) group.lastId = claim.lastId;
  const consumers = group.consumers.length;
  const now = timeOf(context);
  const consumer = findConsumer(group, request.consumer, now);
  const time = deliveryTime(claim, now);
  const minIdle = leastIdleTime(context, claim.minIdle);
  const claiming: Claiming = { stream, group, claim, consumer, now, time, minIdle };
  const replies: Reply[] = [];
  let gone = 0;
  for (const id of claim.ids) {
    const reply = claimEntry(claiming, id);
    if (reply === null) gone++;
    else if (reply !== undefined) replies.push(reply);
  }
  // As in Redis, a new last id counts as a change only if no entry is claimed with it.
  const changes = Math.max(replies.length + gone, isAhead ? 1 : 0);
  if (group.consumers.length > consumers) context.db.tell(key, CONSUMER_CREATED);
  noteGroupChange(context, key, group.consumers.length - consumers + changes);
  return replies;
}

function deliveryTime(claim: Claim, now: number): number {
  const { delivered } = claim;
  if (delivered === undefined) return now;
  const { kind, milliseconds } = delivered;
  const time = kind === 'ago' ? now - milliseconds : milliseconds;
  // Impossible times come from clocks that differ, and are no reason to fail.
  return time < 0 || time > now ? now : time;
}

interface Claiming extends StreamAndGroup {
  readonly claim: Claim;
  readonly consumer: Consumer;
  readonly now: number;
  readonly time: number;
  readonly minIdle: number;
}

/** Claims one entry; undefined if it cannot be claimed, null if it is no longer pending. */
function claimEntry(claiming: Claiming, id: StreamId): Reply | undefined {
  const { stream, group, claim, consumer, now, time, minIdle } = claiming;
  const entry = stream.entries.find(id);
  if (entry === undefined) {
    // The entry was deleted, so no consumer can receive and acknowledge it.
    return group.acknowledge(id) ? null : undefined;
  }
  const pending = group.find(id);
  if (pending === undefined && !claim.force) return undefined;
  if (pending !== undefined && !isIdle(pending, now, minIdle)) return undefined;
  group.put(id, { consumer, time, count: countAfter(pending, claim) });
  consumer.activeTime = now;
  return claim.justId ? idReply(id) : entryReply(entry);
}

/** The delivery count of the entry once it is claimed. */
function countAfter(pending: Pending | undefined, claim: Claim): Uint64 {
  if (claim.retryCount >= 0) return claim.retryCount;
  const before = pending?.count ?? 1;
  return claim.justId ? before : countUp(before);
}

export const xclaim: DataCommand = dataCommand<ClaimRequest>({
  name: 'xclaim',
  kind: 'write',
  arity: -6,
  flags: ['write', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['update'] }],
  group: 'stream',
  since: '5.0.0',
  summary: 'Transfers pending entries of a group to another consumer, by their ids.',
  complexity: 'O(log N) for each id, with N pending entries',
  syntax:
    'key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-milliseconds] ' +
    '[RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]',
  tips: ['nondeterministic_output'],
  event: null,
  effect: groups,
  parse: parseClaim,
  run: runClaim,
});
