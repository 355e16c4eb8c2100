import type { Replica } from '../../../replica/replica.ts';
import type { Lock } from '../../../slots/commit/ledger.ts';
import type { CrossGroupStatus } from '../../../status/types.ts';
import type { GroupsHost } from '../host.ts';
import type { Coordinator } from './coordinator.ts';
import { type LockQueue, lockWaitTime } from './lock-queue.ts';

export function crossGroupStatus(
  replica: Replica | null,
  coordinator: Coordinator,
  queue: LockQueue,
): CrossGroupStatus {
  const state = replica?.keyspace.crossGroup;
  const locks = [...(state?.ledger.locks.values() ?? [])];
  return {
    ...coordinator.counters,
    perSecond: coordinator.perSecond,
    lentBytes: coordinator.caller.lentBytes,
    locks: locks.length,
    writeLocks: locks.filter(({ isShared }) => !isShared).length,
    oldestLock: oldestLock(replica),
    decisions: state?.ledger.decisions.size ?? 0,
    waiting: queue.count,
    waits: queue.waits,
    inquiries: coordinator.resolver.inquiries,
    writtenAt: state?.writtenAt ?? 0,
  };
}

function oldestLock(replica: Replica | null): CrossGroupStatus['oldestLock'] {
  if (replica === null) return null;
  let oldest: Lock | undefined;
  for (const lock of replica.keyspace.crossGroup.ledger.locks.values())
    if (oldest === undefined || lock.time < oldest.time) oldest = lock;
  return oldest === undefined
    ? null
    : { ageMs: Math.max(0, replica.clock.ageOf(oldest.time)), home: oldest.home };
}

/** On a leader: a lock is so old that commands get errors. Null: none is. */
export function stuckLock({ node: { replica }, settings }: GroupsHost): string | null {
  const lock = replica?.isLeader === true ? oldestLock(replica) : null;
  if (lock === null || lock.ageMs < lockWaitTime(settings)) return null;
  return (
    `a transaction has locked slots for ${Math.floor(lock.ageMs / 1000)} s, and waits for group ${lock.home} to ` +
    'decide it. Bring that group back, or give it up with RAFT.SLOTS SEIZE'
  );
}
