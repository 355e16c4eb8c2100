import { assert } from '../../base/assert.ts';
import { LIMITS } from '../../base/limits.ts';
import { slotOfKey } from '../key-slot.ts';
import { rangeAt, type SlotRange } from '../ranges.ts';
import { type Claim, LockTable } from './lock-table.ts';

/** Ids share this many fences. A collision costs a transaction another attempt. */
const FENCES = 1024;

/** A transaction's promise in one group: these slots do not change until its home has decided. */
export interface Lock extends Claim {
  readonly id: string;
  readonly home: string;
  /** The index and the time of the entry that took it. */
  readonly index: number;
  readonly time: number;
  /** Milliseconds after which the group asks the home for the outcome. */
  readonly timeout: number;
  /** The transaction writes nothing anywhere, so the timeout ends the lock. */
  readonly isRead?: boolean | undefined;
}

/** At the home: the transaction has committed, and these groups may not have applied it yet. */
export interface Decision {
  readonly id: string;
  readonly writers: readonly string[];
  readonly time: number;
  /** The time at which each writer runs its part, by its own clock. Without it, that of its lock. */
  readonly times?: Readonly<Record<string, number>> | undefined;
}

/** Stores a record under a name, or deletes it. */
export type SaveRecord = (name: string, json: string | null) => void;

/** One group's replicated state of the commit protocol, and the rules for it: see SPEC.md. */
export class Ledger {
  readonly #save: SaveRecord;
  readonly #now: () => number;
  readonly #table: LockTable<Lock> = new LockTable();
  readonly #locks: Map<string, Lock> = new Map();
  readonly #decisions: Map<string, Decision> = new Map();
  readonly #fences: Map<number, number> = new Map();
  /** False, nearly always: then a command pays one comparison. */
  hasLocks = false;

  /** `records`: all that `save` has stored before. `now` reads the group's replicated clock. */
  constructor(
    save: SaveRecord,
    records: Iterable<readonly [string, string]> = [],
    now: () => number = () => 0,
  ) {
    this.#now = now;
    this.#save = save;
    for (const [name, json] of records) {
      const [kind = ''] = name.split(':');
      const id = name.slice(kind.length + 1);
      if (kind === 'lock') this.#add(JSON.parse(json));
      else if (kind === 'decision') this.#decisions.set(id, JSON.parse(json));
      else this.#fences.set(Number(id), Number(json));
    }
  }

  /** Their order differs between nodes. */
  get locks(): ReadonlyMap<string, Lock> {
    return this.#locks;
  }

  get decisions(): ReadonlyMap<string, Decision> {
    return this.#decisions;
  }

  /** A lock of another transaction than `id` that excludes the claim. */
  conflict(
    claim: Claim,
    id = '',
    counts?: (lock: Lock) => boolean,
    time: number = this.#now(),
  ): Lock | undefined {
    return this.#table.conflict(claim, this.#locks.get(id), counts, time);
  }

  /** Returns the earliest deadline that a lock on this slot keeps from taking effect, or Infinity. */
  heldDeadline(slot: number): number {
    let first = Number.POSITIVE_INFINITY;
    this.#table.conflict({ slots: [slot], isShared: false }, undefined, ({ until }) => {
      first = Math.min(first, until ?? first);
      return false;
    });
    return first;
  }

  /** Slots with a lock cannot leave the group. */
  locksAnyOf(ranges: readonly SlotRange[]): boolean {
    return this.#table.all().some((lock) => touches(lock, ranges));
  }

  /** No keys may arrive then: the transaction would flush or count those that are later than it. */
  get locksAllSlots(): boolean {
    return this.#table.all().some(({ slots }) => slots === 'all');
  }

  mayLock(id: string, claim: Claim): boolean {
    const hasRoom = this.#locks.size < LIMITS.locks || this.#locks.has(id);
    return hasRoom && this.conflict(claim, id) === undefined;
  }

  /** Replaces an earlier lock of the same transaction. */
  lock(lock: Lock): void {
    assert(this.mayLock(lock.id, lock), 'locks that exclude each other are never held together');
    this.unlock(lock.id);
    this.#add(lock);
    this.#save(`lock:${lock.id}`, JSON.stringify(lock));
  }

  /** Only for a transaction whose outcome is known. Undefined: it has no lock here, or no longer. */
  unlock(id: string): Lock | undefined {
    const lock = this.#locks.get(id);
    if (lock === undefined) return undefined;
    this.#locks.delete(id);
    this.#table.delete(lock);
    this.hasLocks = this.#locks.size > 0;
    this.#save(`lock:${id}`, null);
    return lock;
  }

  /** In a restored group. Its shared locks protect reads that ended long ago, whatever the outcome was. */
  unlockReaders(): void {
    for (const id of [...this.#locks.keys()].sort())
      if (this.#locks.get(id)?.isShared) this.unlock(id);
  }

  /**
   * `since`: an index that this group had applied before the transaction asked for its first lock.
   * `needsRoom`: it must wait while the table of decisions is full.
   */
  mayDecide(id: string, claim: Claim, since: number, needsRoom = true): 'ok' | 'busy' | 'fenced' {
    if ((this.#fences.get(fenceOf(id)) ?? 0) > since) return 'fenced';
    const isFull = needsRoom && this.#decisions.size >= LIMITS.decisions;
    return isFull || this.conflict(claim, id) !== undefined ? 'busy' : 'ok';
  }

  /** The commit point. Groups that only read need no record: to them both outcomes are the same. */
  commit(decision: Decision): void {
    this.unlock(decision.id);
    if (decision.writers.length === 0) return;
    this.#decisions.set(decision.id, decision);
    this.#save(`decision:${decision.id}`, JSON.stringify(decision));
  }

  /** Whether the transaction has committed. If not, it never will. `index`: of this entry. */
  inquire(id: string, index: number): boolean {
    if (this.#decisions.has(id)) return true;
    this.fence(id, index);
    return false;
  }

  /** Refuses all that was begun under this id before the entry at `index`. */
  fence(id: string, index: number): void {
    this.#fences.set(fenceOf(id), index);
    this.#save(`fence:${fenceOf(id)}`, String(index));
  }

  /** All its writers have applied the commit. */
  forget(id: string): void {
    if (this.#decisions.delete(id)) this.#save(`decision:${id}`, null);
  }

  #add(lock: Lock): void {
    this.#locks.set(lock.id, lock);
    this.#table.add(lock);
    this.hasLocks = true;
  }
}

export function touches({ slots }: Claim, ranges: readonly SlotRange[]): boolean {
  return slots === 'all' || slots.some((slot) => rangeAt(ranges, slot) !== undefined);
}

function fenceOf(id: string): number {
  return slotOfKey(id) % FENCES;
}
