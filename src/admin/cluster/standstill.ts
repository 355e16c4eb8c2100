import { heldBy, type SlotState } from '../../slots/state.ts';
import type { Nodes } from './nodes.ts';
import { type SlotFacts, slotFacts } from './survey.ts';

/** A pause ends by itself, in case this tool dies. In ms: its length, and between renewals. */
const PAUSE_MS = 10_000;
const RENEW_MS = 3000;
/** A lock of so many ms may be stuck, so no client is made to wait for its end. */
const OLD_LOCK_MS = 2000;

export interface Standstill<T> {
  readonly result: T;
  /** Why the snapshots do not fit together; null: they do. */
  readonly misfit: string | null;
}

interface Groups {
  readonly leaders: readonly string[];
  readonly isSharded: boolean;
}

/** A pause of moves, which can be extended to writes across groups. */
interface Pause {
  holdWrites(holds: boolean): Promise<void>;
  end(): Promise<void>;
}

/**
 * Lets `take` get a snapshot of each leader while moves and writes across groups pause. It calls `begun`
 * for each. What makes them fit is not the pause, but a comparison of each group before and after.
 */
export async function atStandstill<T>(
  nodes: Nodes,
  { leaders, isSharded }: Groups,
  take: (begun: (leader: string, index: number) => Promise<void>) => Promise<T>,
): Promise<Standstill<T>> {
  const { holdWrites, end: resume } = await pause(nodes, isSharded ? leaders : []);
  const after: Map<string, SlotFacts> = new Map();
  const watched = new Set(isSharded ? leaders : []);
  const record = async (leader: string, facts: SlotFacts): Promise<void> => {
    after.set(leader, facts);
    if (after.size === leaders.length) await resume();
  };
  /** A snapshot's contents are fixed from its start. */
  const watch = async (leader: string, { status: { log } }: SlotFacts): Promise<void> => {
    for (await nodes.pause(); watched.has(leader); await nodes.pause()) {
      const facts = await slotFacts(nodes, leader);
      const hasStarted = (facts.status.snapshot.runningIndex ?? -1) >= log.appliedIndex;
      if (hasStarted && watched.delete(leader)) await record(leader, facts);
    }
  };
  try {
    const before = await untilStill(nodes, leaders, holdWrites);
    for (const [i, leader] of leaders.entries())
      watch(leader, before[i] as SlotFacts).catch(resume);
    const result = await take(async (leader, index) => {
      watched.delete(leader);
      if (index > (after.get(leader)?.status.log.appliedIndex ?? -1))
        await record(leader, await slotFacts(nodes, leader));
    });
    const changes = leaders.map((leader, i) => change(leader, before[i], after.get(leader)));
    return {
      result,
      misfit: changes.find(Boolean) ?? null,
    };
  } finally {
    watched.clear();
    await resume();
  }
}

function change(leader: string, before?: SlotFacts, after?: SlotFacts): string | null {
  if (holdings(before?.state ?? null) !== holdings(after?.state ?? null))
    return `slots of ${leader} moved during its snapshot`;
  const [first, last] = [before, after].map((facts) => facts?.status.sharding?.crossGroup);
  const isStill = !first?.writeLocks && first?.writtenAt === last?.writtenAt;
  return isStill ? null : `a transaction across groups ran on ${leader} during its snapshot`;
}

/** Decides whether a snapshot has a slot's keys. Epochs only rise, so no old value comes back. */
function holdings(state: SlotState | null): string {
  return JSON.stringify(state && [heldBy(state, state.self), state.departure]);
}

/** A copy that its source has given up stays for a minute, and is no reason to keep writes waiting. */
function isMoving({ state }: SlotFacts, groups: readonly SlotFacts[]): boolean {
  const isSending = (source: string): boolean =>
    groups
      .find((group) => group.state?.self === source)
      ?.moves.some((move) => move.state === 'copying' && move.target === state?.self) === true;
  if (state === null) return false;
  return state.departure !== null || state.arrivals.some(({ source }) => isSending(source));
}

function hasWriteLock({ status }: SlotFacts): boolean {
  return (status.sharding?.crossGroup?.writeLocks ?? 0) > 0;
}

function hasOldLock(group: SlotFacts): boolean {
  const age = group.status.sharding?.crossGroup?.oldestLock?.ageMs ?? 0;
  return hasWriteLock(group) && age >= OLD_LOCK_MS;
}

/**
 * The groups, once the batches and transactions that were under way are through, or the time is over.
 * Writes are held only while that can be expected in a moment.
 */
async function untilStill(
  nodes: Nodes,
  leaders: readonly string[],
  holdWrites: Pause['holdWrites'],
): Promise<SlotFacts[]> {
  const end = nodes.now + PAUSE_MS;
  // Twice, because a lock that was appended before the pause shows only once it is applied.
  for (let stillLooks = 0; ; await nodes.pause()) {
    const groups = await Promise.all(leaders.map((leader) => slotFacts(nodes, leader)));
    const mayLast = groups.some((group) => isMoving(group, groups) || hasOldLock(group));
    await holdWrites(!mayLast);
    stillLooks = mayLast || groups.some(hasWriteLock) ? 0 : stillLooks + 1;
    if (stillLooks >= Math.min(2, leaders.length) || nodes.now >= end) return groups;
  }
}

/** It holds writes at first. A node that refuses it only makes a second attempt more likely. */
async function pause(nodes: Nodes, leaders: readonly string[]): Promise<Pause> {
  const { timers } = nodes.tools.world;
  let holdsWrites = true;
  const tell = async (milliseconds: number): Promise<boolean> => {
    const words = ['RAFT.SLOTS', 'PAUSE', `${milliseconds}`];
    if (milliseconds > 0 && !holdsWrites) words.push('MOVES');
    const calls = await Promise.allSettled(leaders.map((address) => nodes.call(address, words)));
    return calls.every(({ status }) => status === 'fulfilled');
  };
  const end = async (): Promise<void> => {
    timer.cancel();
    ending ??= tell(0);
    await ending;
  };
  // A leader that has lost power never sends its snapshot, and the other groups must not wait for it.
  const renew = async (): Promise<void> => {
    timer = timers.after(RENEW_MS, renew);
    if (!(await tell(PAUSE_MS))) await end();
  };
  let timer = timers.after(RENEW_MS, renew);
  let ending: Promise<unknown> | undefined;
  const holdWrites = async (holds: boolean): Promise<void> => {
    if (holds === holdsWrites || ending !== undefined) return;
    holdsWrites = holds;
    await tell(PAUSE_MS);
  };
  await tell(PAUSE_MS);
  return { holdWrites, end };
}
