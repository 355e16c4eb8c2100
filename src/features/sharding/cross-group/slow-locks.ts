import { type Claim, LockTable } from '../../../slots/commit/lock-table.ts';
import type { GroupsHost } from '../host.ts';

/** In round trips of the distant coordinator, whose own clients pay for it. */
const RESPITE = 0.125;
/** In election timeouts: the longest respite. It must be short beside the timeout of a lock. */
const MAX_RESPITE = 0.1;

/** What a transaction needs, and how far away its coordinator is. */
export interface DistantClaim extends Claim {
  /** In milliseconds; 0 if the coordinator is near. */
  readonly roundTrip: number;
}

interface SlowLock extends DistantClaim {
  readonly id: string;
  /** Of its `prepare`. */
  readonly index: number;
}

type Parts = Pick<GroupsHost, 'settings' | 'waiting' | 'world'>;

export function isMuchNearer(one: DistantClaim, other: DistantClaim): boolean {
  return 2 * one.roundTrip < other.roundTrip;
}

/**
 * On a leader: a distant coordinator holds each lock for several of its round trips, so a line of its
 * transactions would hold up the clients of all nodes. Hence nearer ones that meet such a lock go first
 * after it, and a *respite* gives them the time for their next calls.
 */
export class SlowLocks {
  readonly #host: Parts;
  #held: LockTable<SlowLock> = new LockTable();
  readonly #respites: LockTable<DistantClaim> = new LockTable();

  constructor(host: Parts) {
    this.#host = host;
  }

  appended(lock: SlowLock): void {
    this.#held.add(lock);
  }

  clear(): void {
    this.#held = new LockTable();
  }

  /** Whether the lock of a much more distant coordinator is in its way. */
  holdsUp(claim: DistantClaim): boolean {
    if (this.#held.size === 0) return false;
    return this.#held.conflict(claim, undefined, (lock) => isMuchNearer(claim, lock)) !== undefined;
  }

  /** Forgets the locks that have ended, and begins the respites after them. */
  look(hasEnded: (lock: SlowLock) => boolean, waitersFor: (lock: DistantClaim) => Claim[]): void {
    if (this.#held.size === 0) return;
    for (const lock of this.#held.all()) {
      if (!hasEnded(lock)) continue;
      this.#held.delete(lock);
      const waiters = waitersFor(lock);
      if (waiters.length === 0) continue;
      const isAll = waiters.some(({ slots }) => slots === 'all');
      const slots = isAll ? 'all' : waiters.flatMap((one) => one.slots as readonly number[]);
      this.#beginRespite({ slots, isShared: false, roundTrip: lock.roundTrip });
    }
  }

  #beginRespite(respite: DistantClaim): void {
    const { world, settings, waiting } = this.#host;
    const duration = Math.min(
      RESPITE * respite.roundTrip,
      MAX_RESPITE * settings.raftElectionTimeout,
    );
    this.#respites.add(respite);
    world.timers.after(duration, () => {
      this.#respites.delete(respite);
      waiting.wake('lock');
    });
  }

  /** Whether a respite keeps this lock off. */
  defers(claim: DistantClaim): boolean {
    if (claim.roundTrip === 0) return false;
    const applies = (respite: DistantClaim): boolean => !isMuchNearer(claim, respite);
    return this.#respites.conflict(claim, undefined, applies) !== undefined;
  }
}
