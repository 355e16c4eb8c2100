import { assert, fail } from '../../base/assert.ts';
import { asUnixMs, NO_INDEX } from '../../base/ids.ts';
import { typeName } from '../../keyspace/value.ts';
import type { UnblockHow } from '../../replica/entry.ts';
import { interruption } from '../../replica/outcomes/interruption.ts';
import type { Replica } from '../../replica/replica.ts';
import { isCutOff, UNBLOCKED_BY_CLIENT } from '../../replica/wait-runner.ts';
import type { Waiter } from '../../replica/waiters.ts';
import { type Reply, WaitReply } from '../../resp/reply.ts';
import type { Timer } from '../../world/world.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import { resumedAt } from '../proxy/resending.ts';
import { REPLY_OF_BLOCKED_READ } from '../session/reply-state.ts';
import type { PendingReply } from '../session/session.ts';
import type { Reads } from './reads.ts';

/** The longest timer. The log's time is steered, so it drifts from the clock of timers. */
const MAX_SLEEP = 1000;
/** The entry that wakes a read has just brought the time, so no further key has expired. */
const AT_LOG_TIME = { time: asUnixMs(0), isLastResort: false, isShort: false } as const;

interface Parts extends Pick<Shared, 'world' | 'events' | 'node' | 'statistics' | 'services'> {
  readonly reads: Reads;
}

/**
 * The blocking reads that have found nothing. They take nothing either, so they wait on the leader alone and
 * need no entry. Each runs again right after an entry that changes one of its keys.
 */
export class BlockedReads {
  readonly #host: Parts;
  readonly #pending: Map<Waiter, PendingReply> = new Map();
  readonly #waiters: Map<PendingReply, Waiter> = new Map();
  #lastId = NO_INDEX;
  /** The slot map by which they were routed. */
  #slots: Replica['keyspace']['slots'] = null;
  #timer: Timer | null = null;
  #timerDeadline: number = Number.POSITIVE_INFINITY;

  constructor(host: Parts) {
    this.#host = host;
    const { events } = host;
    events.awaitedKeysChanged.add((replica) => this.#serve(replica));
    events.turnEnded.add((replica) => {
      if (this.#pending.size === 0) return;
      this.#followSlots(replica);
      this.#timeOut(replica);
    });
    events.leadershipChanged.add((replica) => {
      for (const waiter of [...this.#pending.keys()]) this.#move(replica, waiter);
    });
    events.closing.add(() => this.#timer?.cancel());
  }

  /** `pending` has its barrier, and `request` is what its run has resolved, such as the id that `$` means. */
  block(replica: Replica, pending: PendingReply, { request }: WaitReply): void {
    const { command, db, session, sent } = pending;
    assert(command.kind === 'read' && command.blocking !== undefined, 'only a read waits here');
    assert(sent !== null, 'a blocking command keeps its arguments');
    const position = command.blocking.position?.(request) ?? [];
    // If this leader dies, no log tells the client's node where to go on. So that node learns it first.
    if (session.remote !== null && !resumedAt(sent, position).equals(sent)) {
      this.#host.reads.answerWhenConfirmed(pending, interruption(position));
      return;
    }
    this.#followSlots(replica);
    const timeout = command.blocking.timeout(request);
    const left =
      timeout === 0 ? Number.POSITIVE_INFINITY : timeout - this.#waited(replica, pending);
    const keys = command.blocking.keys(request);
    this.#host.reads.runner.lookUp(command, db, keys);
    const deadline = replica.clock.read() + left;
    const id = ++this.#lastId as Waiter['id'];
    const waiter = { id, db, command, request, keys, deadline, origin: null };
    replica.blocked.reads.park(waiter);
    this.#pending.set(waiter, pending);
    this.#waiters.set(pending, waiter);
    pending.state = REPLY_OF_BLOCKED_READ;
    pending.hasWaited = true;
    this.#arm(replica);
  }

  /** The part of its timeout that has passed before it came here, with the jumps of `advanceTime()`. */
  #waited({ keyspace }: Replica, pending: PendingReply): number {
    const { header } = pending;
    const offset = header === null ? pending.timeOffset : header.timeOffset;
    const waited = header?.waited ?? pending.waitedUntil(this.#host.world.clock.monotonic());
    return waited + Math.max(0, keyspace.timeOffset - (offset ?? keyspace.timeOffset));
  }

  /** Ends a wait early. Returns false if the command does not wait here. */
  end(pending: PendingReply, how: UnblockHow): boolean {
    const waiter = this.#waiters.get(pending);
    const { replica } = this.#host.node;
    if (waiter === undefined || replica === null) return false;
    this.#remove(replica, waiter);
    if (how === 'interrupted') pending.session.finish(pending, interruption());
    else pending.session.finish(pending, this.#counted(pending, how === 'error'));
    return true;
  }

  #serve(replica: Replica): void {
    const waiters = replica.blocked.reads;
    for (const name of waiters.interests.take()) {
      for (const waiter of waiters.on(name)) {
        const pending = this.#pending.get(waiter);
        const value = replica.keyspace.database(waiter.db).peek(name.slice(name.indexOf(':') + 1));
        const isOfType = value !== undefined && typeName(value) === waiter.command.blocking?.type;
        if (pending === undefined || !isOfType) continue;
        const reply = this.#runAgain(pending, waiter);
        if (reply instanceof WaitReply) continue;
        this.#remove(replica, waiter);
        this.#host.reads.answerWhenConfirmed(pending, reply);
      }
    }
  }

  #runAgain(pending: PendingReply, { command, request }: Waiter): Reply {
    const { session, db, user, sent } = pending;
    const { runner } = this.#host.reads;
    const { observer } = this.#host.statistics;
    const read = { request, session, db, user, time: AT_LOG_TIME.time, isRestricted: false };
    const args = decodeCommand(sent as Buffer);
    observer.enter(pending, NO_INDEX, false);
    const run = runner.tentatively(
      () => runner.runTrial(command, read, AT_LOG_TIME, args) ?? fail('a read changes nothing'),
      ({ reply }) => !(reply instanceof WaitReply),
    );
    observer.leave();
    return run.reply;
  }

  #timeOut(replica: Replica): void {
    const { reads } = this.#host;
    for (;;) {
      const waiter = replica.blocked.reads.takeDue(replica.clock.read());
      if (waiter === undefined) break;
      const pending = this.#remove(replica, waiter);
      // Only a new barrier shows that no other leader has had an element for it meanwhile.
      reads.renewBarrier(replica, pending);
      reads.answerWhenConfirmed(pending, this.#counted(pending, false));
    }
    this.#arm(replica);
  }

  #arm(replica: Replica): void {
    const deadline = replica.blocked.reads.nextDeadline();
    if (deadline >= this.#timerDeadline) return;
    this.#timer?.cancel();
    this.#timerDeadline = deadline;
    const sleep = Math.max(1, Math.min(MAX_SLEEP, Math.ceil(deadline - replica.clock.read())));
    this.#timer = this.#host.world.timers.after(sleep, () => {
      this.#timerDeadline = Number.POSITIVE_INFINITY;
      replica.turns.request();
    });
  }

  /** Counts a command whose wait ends without another run, and returns its reply. */
  #counted(pending: PendingReply, isError: boolean): Reply {
    const { command } = pending;
    const { observer } = this.#host.statistics;
    const error = isError ? UNBLOCKED_BY_CLIENT : null;
    observer.enter(pending, NO_INDEX, false);
    if (observer.stop(command, observer.start(command, true), error))
      observer.explain(decodeCommand(pending.observed ?? (pending.sent as Buffer)), pending);
    observer.leave();
    return error ?? (command.kind === 'local' ? null : (command.blocking?.timedOut ?? null));
  }

  #followSlots(replica: Replica): void {
    const { keyspace } = replica;
    const before = this.#slots;
    if (keyspace.slots === before) return;
    this.#slots = keyspace.slots;
    const hasNewRules = before?.rulesVersion !== keyspace.slots?.rulesVersion;
    for (const waiter of [...this.#pending.keys()])
      if (hasNewRules || isCutOff(keyspace, waiter)) this.#move(replica, waiter);
  }

  /** The read goes on wherever its keys are served now. */
  #move(replica: Replica, waiter: Waiter): void {
    const pending = this.#remove(replica, waiter);
    const { session } = pending;
    pending.hasWaited = false;
    if (session.remote !== null) session.finish(pending, interruption());
    else if (this.#host.services.slots?.takesReply(pending, interruption()) !== true)
      this.#host.reads.move(replica, pending);
  }

  #remove(replica: Replica, waiter: Waiter): PendingReply {
    const pending = this.#pending.get(waiter);
    assert(pending !== undefined && pending.sent !== null, 'a waiter is removed once');
    replica.blocked.reads.remove(waiter);
    this.#pending.delete(waiter);
    this.#waiters.delete(pending);
    // Without its barrier, what `$` has meant here may be older than the command.
    const position = waiter.command.blocking?.position?.(waiter.request) ?? [];
    if (this.#host.reads.isConfirmed(replica, pending))
      pending.sent = resumedAt(pending.sent, position);
    return pending;
  }
}
