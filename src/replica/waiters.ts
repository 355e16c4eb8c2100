import { assert } from '../base/assert.ts';
import { Heap } from '../base/heap.ts';
import type { LogIndex, UnixMs } from '../base/ids.ts';
import type { DataCommand } from '../commands/command.ts';
import type { CommandTable } from '../commands/command-table.ts';
import { type Interests, interestName } from '../keyspace/interests.ts';
import type { Origin } from './entry-header.ts';
import type { SavedWaiter } from './snapshot/store/meta.ts';

/** A command blocked on one of its keys. One with an entry is part of the replicated state, like the keys. */
export interface Waiter {
  /** The index of its entry, or the number of a read that has none. */
  readonly id: LogIndex;
  readonly db: number;
  readonly command: DataCommand;
  readonly request: unknown;
  readonly keys: readonly string[];
  /** In the log's time; Infinity: no timeout. */
  readonly deadline: number;
  readonly origin: Origin | null;
}

/** With fewer deadlines than this there is no sweep. */
const MIN_SWEPT = 1024;
const SECOND = 1000;
const NONE: readonly Waiter[] = [];

/**
 * Blocked commands in the order in which they came. Those of the log are the same on every node, because they
 * are added, woken and timed out only while entries are applied.
 */
export class Waiters {
  readonly interests: Interests;
  readonly #byId: Map<LogIndex, Waiter> = new Map();
  /** By database and key, each in the order of their ids. */
  readonly #byKey: Map<string, Map<LogIndex, Waiter>> = new Map();
  /** Those with a deadline, including some that are gone. */
  readonly #deadlines: Heap<Waiter> = new Heap(
    (a, b) => a.deadline < b.deadline || (a.deadline === b.deadline && a.id < b.id),
  );

  /** Those that are also run again as time goes by. */
  readonly #timed: Map<LogIndex, Waiter> = new Map();

  constructor(interests: Interests) {
    this.interests = interests;
  }

  get count(): number {
    return this.#byId.size;
  }

  get(id: LogIndex): Waiter | undefined {
    return this.#byId.get(id);
  }

  park(waiter: Waiter): void {
    assert(!this.#byId.has(waiter.id), 'an entry parks one command');
    this.#byId.set(waiter.id, waiter);
    if (waiter.command.blocking?.waitsForTime?.(waiter.request) === true) {
      this.#timed.set(waiter.id, waiter);
    }
    for (const key of new Set(waiter.keys)) {
      const name = interestName(waiter.db, key);
      let waiters = this.#byKey.get(name);
      if (waiters === undefined) {
        waiters = new Map();
        this.#byKey.set(name, waiters);
      }
      waiters.set(waiter.id, waiter);
      this.interests.add(name);
    }
    if (waiter.deadline !== Number.POSITIVE_INFINITY) this.#deadlines.push(waiter);
  }

  /** Restores a command from a snapshot. */
  restore(saved: SavedWaiter, table: CommandTable): void {
    const { id, db, request, deadline, origin = null } = saved;
    const command = table.stored(saved.command);
    const blocking =
      command?.kind === 'read' || command?.kind === 'write' ? command.blocking : undefined;
    assert(
      command !== undefined && command.kind !== 'container' && command.kind !== 'local',
      'a command in a snapshot is in the table',
    );
    assert(blocking !== undefined, 'only blocking commands wait');
    this.park({ id, db, command, request, keys: blocking.keys(request), deadline, origin });
  }

  /** Removes all commands. */
  clear(): void {
    for (const waiter of [...this.#byId.values()]) this.remove(waiter);
  }

  remove(waiter: Waiter): void {
    if (!this.#byId.delete(waiter.id)) return;
    this.#timed.delete(waiter.id);
    this.#sweep();
    for (const key of new Set(waiter.keys)) {
      const name = interestName(waiter.db, key);
      const waiters = this.#byKey.get(name);
      waiters?.delete(waiter.id);
      if (waiters?.size === 0) this.#byKey.delete(name);
      this.interests.remove(name);
    }
  }

  /** Drops the deadlines of commands that are gone, if those are the majority. */
  #sweep(): void {
    if (this.#deadlines.size <= 2 * this.#byId.size + MIN_SWEPT) return;
    this.#deadlines.clear();
    for (const waiter of this.#byId.values()) {
      if (waiter.deadline !== Number.POSITIVE_INFINITY) this.#deadlines.push(waiter);
    }
  }

  /** The commands blocked on a key, in the order in which they came. */
  on(name: string): Iterable<Waiter> {
    return this.#byKey.get(name)?.values() ?? [];
  }

  all(): Iterable<Waiter> {
    return this.#byId.values();
  }

  /** The first deadline; Infinity if there is none. */
  nextDeadline(): number {
    for (;;) {
      const first = this.#deadlines.first();
      if (first === undefined) return Number.POSITIVE_INFINITY;
      if (this.#byId.has(first.id)) return first.deadline;
      this.#deadlines.pop();
    }
  }

  /** Commands to run again when the log's time goes from `before` to `now`, the longest waiting first. */
  timed(before: UnixMs, now: UnixMs): readonly Waiter[] {
    const isNextSecond = Math.floor(before / SECOND) < Math.floor(now / SECOND);
    return isNextSecond && this.#timed.size > 0 ? [...this.#timed.values()] : NONE;
  }

  /** Removes and returns a command whose deadline has passed, if there is one. */
  takeDue(clock: UnixMs): Waiter | undefined {
    if (this.nextDeadline() > clock) return undefined;
    const waiter = this.#deadlines.pop();
    if (waiter !== undefined) this.remove(waiter);
    return waiter;
  }
}
