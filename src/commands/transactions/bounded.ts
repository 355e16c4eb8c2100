import type { Step } from '../step.ts';

/** So that even the costliest of these commands add up to little. */
const MAX_STEPS = 1000;

type Test = (step: Step) => boolean;

const always: Test = () => true;
const withoutCount: Test = ({ words }) => words === 2;

/**
 * Commands whose time and memory are bounded by their arguments or by what they delete, and that a
 * budget of their own never refuses. Which they are is a rule of the feature level.
 */
const BOUNDED: ReadonlyMap<string, Test> = new Map([
  ...named(always, 'get setex psetex setnx mset incr incrby decr decrby publish'),
  ...named(always, 'del unlink exists expire pexpire expireat pexpireat persist ttl pttl'),
  ...named(always, 'hset hmset hsetnx hget hexists hdel hincrby hlen'),
  ...named(always, 'sadd srem sismember scard zadd zincrby zrem zscore zcard'),
  ...named(always, 'lpush rpush lmove rpoplpush ltrim llen xack xlen'),
  ...named(withoutCount, 'lpop rpop'),
  // IFEQ and its like read the whole old value; DELREF and ACKED visit entries that may stay.
  ...named(({ request }) => typeof optionOf(request, 'condition') === 'string', 'set'),
  ...named(({ request }) => optionOf(request, 'references') === 'keep', 'xadd'),
]);

function named(test: Test, names: string): [string, Test][] {
  return names.split(' ').map((name) => [name, test]);
}

function optionOf(request: unknown, name: string): unknown {
  return typeof request === 'object' && request !== null ? Reflect.get(request, name) : undefined;
}

/** Whether a transaction is sure to finish cheaply, and so needs no undo journal. Most are. */
export function isBounded(steps: readonly Step[]): boolean {
  return steps.length <= MAX_STEPS && steps.every((step) => BOUNDED.get(step.command.name)?.(step));
}
