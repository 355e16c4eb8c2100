import type { UnixMs } from '../../../base/ids.ts';
import { SLOT_LOCKED } from '../../../commands/cross-group/scope.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { ErrorReply } from '../../../resp/reply.ts';
import type { Core } from '../../../server/feature.ts';
import type { SlotReadRules } from '../../../server/node/services/sharding.ts';
import type { PendingReply, Session } from '../../../server/session/session.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { lockWaitTime } from '../cross-group/lock-queue.ts';
import type { ForwardingPolicy } from '../proxy/policy.ts';
import {
  findSlot,
  isLockedOut,
  lockOf,
  needsAllSlots,
  slotRefusal,
  timeUnderLocks,
} from './read-slots.ts';

type Parts = Pick<Core, 'world' | 'settings' | 'table' | 'events' | 'reads'>;

/** Keeps waiting reads right while their keys move to other groups, or are locked by transactions. */
export class SlotReads implements SlotReadRules {
  readonly #host: Parts;
  readonly #policy: ForwardingPolicy;
  /** The slot map at the end of the last turn. */
  #slots: SlotView | null = null;

  constructor(host: Parts, policy: ForwardingPolicy) {
    this.#host = host;
    this.#policy = policy;
    host.events.turnEnded.add((replica) => {
      if (replica.keyspace.slots !== this.#slots) this.#slotsChanged(replica);
    });
    host.events.memberTick.add(({ keyspace }) => {
      if (keyspace.crossGroup.ledger.hasLocks) host.reads.progressed();
    });
  }

  #slotsChanged(replica: Replica): void {
    this.#slots = replica.keyspace.slots;
    for (const session of this.#host.reads.sessions) {
      // In another group a read could overtake its session's writes that are not applied yet.
      const mayLeave = this.#policy.isPlain(session) && replica.applied >= session.lastWrite;
      this.#reroute(replica, session, (read) => mayLeave || read.isFollowerRead);
    }
  }

  followKeys(replica: Replica, session: Session): void {
    const mayLeave = session.transport.kind === 'proxy' || this.#policy.isPlain(session);
    this.#reroute(replica, session, () => mayLeave);
  }

  /** Routes a session's reads again if the keys of one have left: a plain client cannot follow MOVED. */
  #reroute(replica: Replica, session: Session, mayLeave: (read: PendingReply) => boolean): void {
    const { slots } = replica.keyspace;
    if (slots === null) return;
    const reads = session.replies.movableReads();
    const canBeSent =
      session.transport.kind === 'proxy' || reads.every(({ sent }) => sent !== null);
    const hasLeft = (read: PendingReply): boolean =>
      mayLeave(read) && slotRefusal(this.#host.table, slots, read) !== null;
    if (canBeSent && reads.some(hasLeft))
      for (const read of reads) this.#host.reads.move(replica, read);
  }

  /** A read waits only for the locks that it finds when its turn comes, since others may follow at once. */
  awaitsLock({ keyspace, clock, applied, isLeader }: Replica, pending: PendingReply): boolean {
    const now = this.#host.world.clock.monotonic();
    if (!pending.hasWaited) {
      pending.hasWaited = true;
      // Nothing changes under a lock on all slots, so a read that came first can still go first. If it
      // waited, the transaction might change the placement rules by which it was routed.
      const goesFirst =
        isLeader &&
        !pending.isFollowerRead &&
        pending.slot >= 0 &&
        lockOf(keyspace, pending)?.slots === 'all';
      if (!goesFirst) pending.index = applied;
      pending.arrivedAt = now;
    }
    const lock = lockOf(keyspace, pending, pending.index);
    if (lock === undefined) return false;
    // A read that will run all the same does not wait for a lock that is stuck.
    const longest = lockWaitTime(this.#host.settings);
    return isLockedOut(keyspace, pending)
      ? now - pending.arrivedAt < Math.max(longest, pending.session.outageHold)
      : clock.ageOf(lock.time) < longest;
  }

  refusal(keyspace: Keyspace, read: PendingReply): ErrorReply | null {
    const { slots, crossGroup } = keyspace;
    const moved = slots === null ? null : slotRefusal(this.#host.table, slots, read);
    return (
      moved ?? (crossGroup.ledger.hasLocks && isLockedOut(keyspace, read) ? SLOT_LOCKED : null)
    );
  }

  heldTime(keyspace: Keyspace, read: PendingReply): UnixMs | null {
    return keyspace.crossGroup.ledger.hasLocks ? timeUnderLocks(keyspace, read) : null;
  }

  isOutOfReach(keyspace: Keyspace, read: PendingReply): boolean {
    const hasLeft =
      keyspace.slots !== null && slotRefusal(this.#host.table, keyspace.slots, read) !== null;
    return hasLeft || lockOf(keyspace, read) !== undefined;
  }
}

/** Runs the waiting reads of these slots now. An entry that was appended after they arrived is committed. */
export function runReadsOf(
  { reads, table }: Parts,
  replica: Replica,
  isWanted: (slot: number) => boolean,
): void {
  const { slots } = replica.keyspace;
  reads.runWaiting((read) => {
    if (slots !== null) findSlot(table, slots, read);
    if (!needsAllSlots(read)) return isWanted(read.slot);
    // Reads of all slots are not held meanwhile, so they may have arrived behind that entry.
    return (
      slots?.servesAll === true && read.index <= replica.applied && reads.isConfirmed(replica, read)
    );
  });
}
