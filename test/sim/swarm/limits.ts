import { LIMITS, type Limits } from '../../../src/base/limits.ts';
import type { Prng } from '../../../src/base/prng.ts';
import { MemoryGuard } from '../../../src/server/memory-guard.ts';
import { pick } from './random.ts';

/**
 * `replyRoom`: bytes that all clients of a node may hold in large replies. A server derives it from its
 * memory.
 */
export type SmallLimits = Partial<Limits & { readonly replyRoom: number }>;

/** The encoder asks for no room below this. */
const LEAST_UNMEASURED = 64 * 1024;

const SMALL: Readonly<Partial<Record<keyof Limits, readonly number[]>>> = {
  locks: [1, 2, 4],
  decisions: [2, 8, 30],
  lockWaiters: [0, 1, 3],
  recoveries: [1],
  lentBytes: [700, 3000, 50_000],
  reruns: [1, 3],
  proxiedCommands: [1, 4],
  proxiedBytes: [1, 200],
  outcomeBytes: [1, 200],
  backlogBytes: [1],
  turnMicroseconds: [1, 4],
  unappliedCommands: [2, 8],
  backgroundMicroseconds: [1, 100],
  unpacedEntries: [1, 4],
  moveStepBytes: [50, 1000],
};

/** A limit is lowered in this share of the scenarios that have such a fault. */
const AIMED_AT: Readonly<Partial<Record<keyof Limits, readonly [RegExp, number]>>> = {
  // Otherwise a move is one piece, and has no middle to aim at.
  moveStepBytes: [/^(move-storm|aim-at-move)$/, 0.6],
  // Otherwise a call's outcome is unknown only after an outage of many seconds.
  outcomeBytes: [/^link-storm$/, 0.5],
};

/** Half of the scenarios lower some limits. The room for replies matters only to a client with large ones. */
export function drawLimits(random: Prng, features: readonly string[]): SmallLimits {
  const chance = pick(random, [0, 0, 0.25, 0.6]);
  const some = Object.entries(SMALL).filter(([name]) => {
    const [faults, share] = AIMED_AT[name] ?? [];
    return random.chance(features.some((one) => faults?.test(one)) ? share : chance);
  });
  const limits = Object.fromEntries(some.map(([name, values]) => [name, pick(random, values)]));
  if (!features.includes('cross-replies') || random.chance(0.15)) return limits;
  const replyRoom = pick(random, [70_000, 150_000]);
  return { ...limits, replyRoom, unmeasuredReplyBytes: LEAST_UNMEASURED };
}

const { replyBytes } = MemoryGuard.prototype;

/** How many tools need the usual room now. */
let tools = 0;

/** For `balsa-admin`, which fetches a snapshot in pieces that a real node always has room for. */
export async function withUsualReplyRoom<T>(task: () => Promise<T>): Promise<T> {
  tools++;
  const result = await task();
  tools--;
  return result;
}

/** The last checks read every value, also one that has outgrown the room. */
export function restoreReplyRoom(): void {
  MemoryGuard.prototype.replyBytes = replyBytes;
}

/** Sets the limits of all simulated servers. Returns a function that restores them. */
export function lowerLimits({ replyRoom, ...limits }: SmallLimits = {}): () => void {
  const before = { ...LIMITS };
  Object.assign(LIMITS, limits);
  tools = 0;
  if (replyRoom !== undefined) {
    MemoryGuard.prototype.replyBytes = function (noEvict) {
      return tools > 0 ? replyBytes.call(this, noEvict) : replyRoom;
    };
  }
  return () => {
    Object.assign(LIMITS, before);
    restoreReplyRoom();
  };
}
