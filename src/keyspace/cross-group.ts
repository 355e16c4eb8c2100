import { type LogIndex, NO_INDEX } from '../base/ids.ts';
import { Ledger } from '../slots/commit/ledger.ts';
import type { KeyObserver } from './observer.ts';
import { textOf } from './string/value.ts';
import { isString, type Value } from './value.ts';

/** In the system keyspace, before the name of each record of the {@link Ledger}. */
const PREFIX = 'ledger:';
/** A power of two. Keys share this many places for the index of their last deletion. */
const BUCKETS = 4096;

/** The keys that a command across groups may use while it runs here, besides those of unlocked slots. */
export interface Scope extends KeyObserver {
  readonly hasLoans: boolean;
  /** Whether another group has lent this key. It is not hidden then. */
  hasLoan(db: number, key: string): boolean;
  loansIn(db: number): Iterable<string>;
}

interface Programs {
  set(key: string, value: string, changes: number): void;
  delete(key: string, changes: number): boolean;
  peek(key: string): Value | undefined;
  forEachName(visit: (key: string) => void): void;
}

/** What a keyspace knows of commands across groups. Only the ledger is replicated. */
export class CrossGroupState {
  ledger: Ledger = new Ledger(() => {});
  /** Set while such a command runs. */
  scope: Scope | null = null;
  /** The last entry that has locked for a write or decided one, or a later one. */
  writtenAt: LogIndex = NO_INDEX;
  /**
   * By the slot of an automatic rule: the keys that scripts have added, less those that they have
   * deleted.
   */
  scriptKeys: Map<number, number> = new Map();
  /** Up to this entry any key may have changed: a snapshot was loaded, or the slot map has changed. */
  #knownFrom: LogIndex = NO_INDEX;
  #unversioned: Float64Array | null = null;
  readonly #now: () => number;

  /** `now` reads the keyspace's clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Reads the ledger from the system keyspace, and keeps it there. */
  open(programs: Programs, index: LogIndex): void {
    const records: [string, string][] = [];
    programs.forEachName((key) => {
      if (key.startsWith(PREFIX)) records.push([key.slice(PREFIX.length), textAt(programs, key)]);
    });
    this.ledger = new Ledger(
      (name, json) => {
        if (json === null) programs.delete(PREFIX + name, 0);
        else programs.set(PREFIX + name, json, 0);
      },
      records,
      this.#now,
    );
    this.writtenAt = index;
    this.scriptKeys = new Map();
    this.#unversioned = null;
  }

  get knownFrom(): LogIndex {
    return this.#knownFrom;
  }

  /** Any key may have come or gone with this entry. */
  slotsChanged(index: LogIndex): void {
    this.#knownFrom = index;
  }

  /** A key has changed in a way that its version does not show, such as a deletion. */
  noteUnversioned(hash: number, index: LogIndex): void {
    if (this.#unversioned !== null) this.#unversioned[hash & (BUCKETS - 1)] = index;
  }

  /** The last such change is at or before the result. They are noted only from the first question on. */
  lastUnversioned(hash: number, applied: LogIndex): number {
    if (this.#unversioned === null) {
      this.#unversioned = new Float64Array(BUCKETS);
      this.#knownFrom = applied;
    }
    return Math.max(this.#knownFrom, this.#unversioned[hash & (BUCKETS - 1)] as number);
  }
}

/** The string under a name of the system keyspace; empty if there is none. */
export function textAt(programs: Pick<Programs, 'peek'>, key: string): string {
  const value = programs.peek(key);
  return value !== undefined && isString(value) ? textOf(value) : '';
}
