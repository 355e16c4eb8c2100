import { type Budget, Overspent } from '../../budget/budget.ts';
import type { Database } from '../../keyspace/keyspace.ts';
import { isString } from '../../keyspace/value.ts';
import type { Args } from '../../resp/args.ts';
import {
  DoubleReply,
  MapReply,
  PairsReply,
  ProtocolReply,
  type Reply,
  SetReply,
} from '../../resp/reply.ts';
import type { Step } from '../step.ts';

// What a command charges only has to stop one call that is far too large. A script is held to two
// close limits: it may do what Redis does in a second, and must end within ten. So this file corrects
// the charges by measurements of each command in a loop. The numbers are rules of the feature level.

/** Lua and its commands together: about as long as Redis lets a script run before it answers BUSY. */
const MAX_SCRIPT_STEPS = 5_000_000_000;

/** The scripts of one transaction share the limit. */
export function spendOnScript(budget: Budget, steps: number): void {
  if (budget.spentSteps + steps > MAX_SCRIPT_STEPS) {
    throw new Overspent(
      `the script would take too long: more than ${MAX_SCRIPT_STEPS} steps of work`,
    );
  }
  budget.spendSteps(steps);
}

export interface Correction {
  /** Multiplies what the command has charged. */
  readonly factor: number;
  /** For each argument after the key and each element, if the value is a listpack that it searches. */
  readonly searchSteps: number;
}

const CORRECTIONS: ReadonlyMap<string, Correction> = new Map(
  (
    [
      [0.25, 0, 'bitop flushall swapdb'],
      [0.55, 0, 'pfadd'],
      [0.65, 0, 'bitcount sintercard dump'],
      [0.75, 0, 'get exists type strlen ttl pttl dbsize incr decr incrby decrby getbit'],
      [0.75, 0, 'llen hlen scard zcard xlen lpush rpush'],
      [0.7, 0, 'publish spublish del unlink'],
      [0.8, 8, 'hget hmget hexists hstrlen hdel'],
      [1.2, 8, 'hset hmset hsetnx hincrby hincrbyfloat hexpire hpexpire httl hpttl hgetex hsetex'],
      [0.9, 26, 'sismember smismember sadd srem smove'],
      [0.7, 40, 'zscore'],
      [1, 40, 'zmscore zrem zcount zlexcount'],
      [1, 55, 'zadd zincrby'],
      [1, 80, 'zrank zrevrank'],
      [1, 15, 'zrange zrevrange zrangebyscore zrevrangebyscore zrangebylex zrevrangebylex'],
      [1, 30, 'zremrangebyscore zremrangebylex zremrangebyrank'],
      [1.5, 15, 'geoadd geodist geopos geohash'],
      [1.5, 0, 'lmove rpoplpush bitfield zrangestore linsert lcs'],
      [2, 0, 'incrbyfloat'],
      [3, 0, 'keys'],
      [3.5, 0, 'lindex zscan'],
    ] as const
  ).flatMap(([factor, searchSteps, names]) =>
    names.split(' ').map((name) => [name, { factor, searchSteps }] as const),
  ),
);

export function correctionOf(name: string): Correction | undefined {
  return CORRECTIONS.get(name);
}

/** Steps to add, or to refund, after a command has run and charged `charged`. */
export function correctionFor(
  { factor, searchSteps }: Correction,
  step: Step & { readonly source: Args },
  db: Database,
  charged: number,
): number {
  const searched =
    searchSteps === 0 ? 0 : listpackSize(db, keyOf(step.request, step.source)) * (step.words - 2);
  return Math.round(charged * (factor - 1)) + searched * searchSteps;
}

const IN_PLACE_SHARE = 0.4;
const MAX_IN_PLACE_REFUND = 1100;

/** The basic charge allows for a dataset that grows, and so misses the processor's caches. */
export function inPlaceRefund(charged: number): number {
  return Math.min(Math.round(charged * IN_PLACE_SHARE), MAX_IN_PLACE_REFUND);
}

/** The first argument. Most requests have it as a string, which the key table has just looked up. */
function keyOf(request: unknown, args: Args): string {
  return (request as { readonly key?: string }).key ?? args.string(1);
}

function listpackSize(db: Database, key: string): number {
  const value = db.peek(key);
  if (value === undefined || isString(value)) return 0;
  const encoding = value.encoding();
  return encoding === 'listpack' || encoding === 'listpackex' ? value.size : 0;
}

const ELEMENT_STEPS = 120;
const DOUBLE_STEPS = 300;

/** For building the elements of a reply, and for collecting them later. */
export function replySteps(reply: Reply): number {
  if (typeof reply !== 'object' || reply === null) return 0;
  if (reply instanceof DoubleReply) return DOUBLE_STEPS;
  if (reply instanceof MapReply) return replySteps(reply.pairs);
  if (reply instanceof SetReply || reply instanceof PairsReply) return replySteps(reply.items);
  if (reply instanceof ProtocolReply) return replySteps(reply.resp3);
  if (!Array.isArray(reply)) return 0;
  const items: readonly Reply[] = reply;
  let steps = items.length * ELEMENT_STEPS;
  for (const item of items) steps += replySteps(item);
  return steps;
}
