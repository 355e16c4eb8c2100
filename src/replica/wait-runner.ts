import { assert } from '../base/assert.ts';
import { SECOND_LEVEL } from '../base/feature-level.ts';
import { type LogIndex, NO_INDEX, type UnixMs } from '../base/ids.ts';
import type { DataCommand, Stopwatch } from '../commands/command.ts';
import type { TypeName } from '../keyspace/collection.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { typeName } from '../keyspace/value.ts';
import { ErrorReply, type Reply, WaitReply } from '../resp/reply.ts';
import type { UnblockHow } from './entry.ts';
import type { EntryHeader } from './entry-header.ts';
import { interruption } from './outcomes/interruption.ts';
import type { Outcomes } from './outcomes/outcomes.ts';
import type { Proposal, Proposals } from './proposals.ts';
import type { Waiter, Waiters } from './waiters.ts';

const UNBLOCKED = new ErrorReply(
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)',
);
export const UNBLOCKED_BY_CLIENT: ErrorReply = new ErrorReply(
  'UNBLOCKED client unblocked via CLIENT UNBLOCK',
);

interface ReplicaParts {
  readonly keyspace: Keyspace;
  readonly waiters: Waiters;
  readonly proposals: Proposals;
  readonly outcomes: Outcomes;
}

/** What the applier does for blocked commands. */
interface Applying {
  /** The index of the entry that is being applied. */
  applied(): LogIndex;
  rerun(waiter: Waiter): Reply;
  /** Whether the command that was just run again belongs in the slow log. It says so only once. */
  takeSlow(): boolean;
}

/** Parks, wakes and ends blocked commands while entries are applied, alike on every node. */
export class WaitRunner {
  readonly #keyspace: Keyspace;
  readonly #waiters: Waiters;
  readonly #proposals: Proposals;
  readonly #outcomes: Outcomes;
  readonly #stopwatch: Stopwatch;
  readonly #applying: Applying;

  constructor(parts: ReplicaParts, stopwatch: Stopwatch, applying: Applying) {
    this.#keyspace = parts.keyspace;
    this.#waiters = parts.waiters;
    this.#proposals = parts.proposals;
    this.#outcomes = parts.outcomes;
    this.#stopwatch = stopwatch;
    this.#applying = applying;
  }

  park(command: DataCommand, request: unknown, header: EntryHeader, index: LogIndex): void {
    const { blocking } = command;
    assert(blocking !== undefined, 'only blocking commands wait');
    const timeout = blocking.timeout(request);
    const origin = header.origin();
    const deadline = this.#keyspace.clock + timeout - header.waited;
    this.#waiters.park({
      id: index,
      db: header.db,
      command,
      request,
      keys: blocking.keys(request),
      deadline: timeout === 0 ? Number.POSITIVE_INFINITY : deadline,
      origin,
    });
    if (origin !== null) this.#outcomes.parked(origin);
  }

  /** The log's time has gone on from `before`. */
  timeOut(before: UnixMs): void {
    const { clock } = this.#keyspace;
    for (;;) {
      const waiter = this.#waiters.takeDue(clock);
      if (waiter === undefined) break;
      this.#end(waiter, null);
    }
    for (const waiter of this.#waiters.timed(before, clock)) this.#retry(waiter);
  }

  /**
   * Reruns commands that wait for what has changed, in order. Their changes may wake others. A
   * round that wakes none is the last, since even a command that keeps waiting may change its
   * stream's group.
   */
  serve(): void {
    const { interests } = this.#keyspace;
    let isWoken = true;
    while (isWoken) {
      isWoken = false;
      for (const name of interests.take()) if (this.#serveKey(name)) isWoken = true;
    }
    interests.take();
  }

  unblock(id: LogIndex, how: UnblockHow): void {
    const waiter = this.#waiters.get(id);
    if (waiter === undefined) return;
    if (how === 'interrupted') this.#interrupt(waiter, null);
    else this.#end(waiter, how === 'error' ? UNBLOCKED_BY_CLIENT : null);
  }

  interruptAll(): void {
    for (const waiter of [...this.#waiters.all()]) this.#interrupt(waiter, UNBLOCKED);
  }

  /**
   * Commands that wait in a slot that has left go on where it is now. If the placement rules are no longer
   * those of `rulesVersion`, all are routed again: also a destination may have another slot.
   */
  interruptForeign(rulesVersion: number | undefined): void {
    const { slots } = this.#keyspace;
    if (slots !== null && rulesVersion !== undefined && slots.rulesVersion !== rulesVersion)
      this.interruptAll();
    for (const waiter of [...this.#waiters.all()])
      if (isCutOff(this.#keyspace, waiter)) this.#interrupt(waiter, UNBLOCKED);
  }

  /** No element can arrive in a locked slot, so only a command that takes nothing has reason to run. */
  #isLockedOut(waiter: Waiter): boolean {
    const { ledger } = this.#keyspace.crossGroup;
    if (!ledger.hasLocks || waiter.command.kind === 'read') return false;
    return (
      ledger.conflict({ slots: slotsOfWaiter(this.#keyspace, waiter), isShared: false }) !==
      undefined
    );
  }

  /** Ends a wait so that its origin can resume it. Without an origin it ends as by {@link #end}. */
  #interrupt(waiter: Waiter, error: ErrorReply | null): void {
    const { origin, command, request } = waiter;
    if (origin === null) this.#end(waiter, error);
    else this.#finish(waiter, null, interruption(command.blocking?.position?.(request)), false);
  }

  /** Ends a command's wait without running it again; `error` null: as if it had timed out. */
  #end(waiter: Waiter, error: ErrorReply | null): void {
    const { command } = waiter;
    const proposal = this.#resume(waiter);
    const isSlow = this.#stopwatch.stop(command, this.#stopwatch.start(command, true), error);
    this.#finish(waiter, proposal, error, isSlow);
  }

  /** What runs next belongs to the client of a waiting command. */
  #resume(waiter: Waiter): Proposal | null {
    const proposal = this.#proposals.parked(waiter.id) ?? null;
    this.#stopwatch.enter(proposal, NO_INDEX, false);
    return proposal;
  }

  /** Only its proposal still has the arguments of a waiting command, so other nodes do not log it. */
  #finish(waiter: Waiter, proposal: Proposal | null, reply: Reply, isSlow: boolean): void {
    if (isSlow && proposal !== null) this.#stopwatch.explain([waiter.command.name], proposal);
    this.#stopwatch.leave();
    this.#waiters.remove(waiter);
    const outcome = reply ?? waiter.command.blocking?.timedOut ?? null;
    const { origin } = waiter;
    if (origin !== null) this.#outcomes.ended(origin, this.#applying.applied(), outcome);
    this.#proposals.finish(waiter.id, outcome);
  }

  /** Whether any command that waited for this key is done. */
  #serveKey(name: string): boolean {
    let isWoken = false;
    const key = name.slice(name.indexOf(':') + 1);
    let type: TypeName | null | undefined;
    for (const waiter of this.#waiters.on(name)) {
      if (type === undefined) type = this.#typeOf(waiter.db, key);
      const { blocking } = waiter.command;
      if (blocking?.type !== type && blocking?.noticesDeletion !== true) continue;
      if (!this.#retry(waiter)) continue;
      isWoken = true;
      type = undefined;
    }
    return isWoken;
  }

  /** Null: there is no such key. */
  #typeOf(db: number, key: string): TypeName | null {
    const value = this.#keyspace.database(db).peek(key);
    return value === undefined ? null : typeName(value);
  }

  /** Whether the command is done. */
  #retry(waiter: Waiter): boolean {
    if (this.#isLockedOut(waiter)) return false;
    const proposal = this.#resume(waiter);
    const reply = this.#applying.rerun(waiter);
    const isDone = !(reply instanceof WaitReply);
    if (isDone) this.#finish(waiter, proposal, reply, this.#applying.takeSlow());
    else this.#stopwatch.leave();
    return isDone;
  }
}

/**
 * Whether one of its keys has left the group, or it began across slots before the group was sharded. From
 * level 3 on, such a command goes to its node's coordinator.
 */
export function isCutOff(keyspace: Keyspace, waiter: Waiter): boolean {
  const db = keyspace.database(waiter.db);
  if (waiter.keys.some((key) => db.isForeign(key))) return true;
  return keyspace.level > SECOND_LEVEL && new Set(slotsOfWaiter(keyspace, waiter)).size > 1;
}

/** Those of its keys, and of the key that it moves an element to. */
export function slotsOfWaiter({ slots }: Keyspace, { db, keys, request }: Waiter): number[] {
  const { destination = [] } = (request as { inner?: { destination?: string } }).inner ?? {};
  return slots === null ? [] : keys.concat(destination).map((key) => slots.slotOf(db, key));
}
