import { assert } from '../../base/assert.ts';
import type { Args } from '../../resp/args.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import type { Timer, World } from '../../world/world.ts';
import type { ServerEvents } from '../node/events.ts';
import type { Session } from '../session/session.ts';
import { outageIn } from '../session/standalone-errors.ts';
import {
  isForCluster,
  outageWait,
  type Wait,
  type Waiter,
  type WaitReason,
} from '../session/wait.ts';

/** Milliseconds between two checks of the deadlines. Events, not this timer, end waits that succeed. */
const CHECK_INTERVAL = 50;

/**
 * The one place where commands wait before they run or are proxied. A waiting command stops only its own
 * client, on this node or behind a proxy link. When its wait is over it is dispatched again from the start,
 * so it passes every check as things are then.
 */
export class WaitingList {
  readonly #world: Pick<World, 'timers' | 'clock'>;
  /** Each has its sessions in order of arrival. The named file has the condition and the deadline. */
  readonly #queues: Readonly<Record<WaitReason, Set<Session>>> = {
    /** It must follow an unanswered command of its client, such as a blocked one (`router.ts`). */
    'earlier-commands': new Set(),
    /** An election or a transfer is under way, or this node is starting (`election-hold.ts`). */
    leader: new Set(),
    /** Its slot is moving, or this node has yet to learn how the cluster is sharded (`slot-routes.ts`). */
    'slot-map': new Set(),
    /** A transaction across groups has locked its slot (`cross-group/lock-queue.ts`). */
    lock: new Set(),
    /** It searches an index that is being built (`search/indexer.ts`). */
    index: new Set(),
    /** It writes, and the log, eviction or indexing cannot keep up (`write-backpressure.ts`). */
    backpressure: new Set(),
    /** CLIENT PAUSE is on, or this node is about to be removed or to stop (`pause.ts`). */
    pause: new Set(),
    /** This follower has answered writes that it has not applied, and that would show (`catch-up.ts`). */
    'catch-up': new Set(),
  };
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(world: Pick<World, 'timers' | 'clock'>, events: ServerEvents) {
    this.#world = world;
    events.sessionClosed.add((session) => this.remove(session));
    events.closing.add(() => {
      this.#isClosed = true;
      this.#timer?.cancel();
    });
  }

  get reasons(): WaitReason[] {
    return Object.keys(this.#queues) as WaitReason[];
  }

  /** Returns how many clients wait for one of these reasons, those of other nodes included. */
  count(...reasons: readonly WaitReason[]): number {
    return reasons.reduce((sum, reason) => sum + this.#queues[reason].size, 0);
  }

  /** Keeps the command that is being dispatched. Returns false instead if it has waited long enough. */
  hold(session: Session, args: Args, wait: Wait): boolean {
    const { waiter: last, commands: command } = session;
    assert(last?.state !== 'held', 'a client has one waiting command at a time');
    const now = this.#world.clock.monotonic();
    // A command keeps its place and its deadline. A pipeline behind one that is given up shares its fate.
    const continues =
      last?.wait.reason === wait.reason && (last.command === command || last.state === 'expired');
    const since = continues ? last.since : now;
    if (hasExpired(session, wait, now - since)) {
      if (continues) last.state = 'expired';
      return false;
    }
    if (!continues) this.remove(session);
    session.waiter = { wait, since, command, state: 'held' };
    this.#queues[wait.reason].add(session);
    wait.began?.();
    session.transport.hold(args);
    if (wait.reason !== 'earlier-commands') this.#arm();
    return true;
  }

  /** Something has changed: dispatches, in order, the commands whose wait is over or has expired. */
  wake(reason: WaitReason): void {
    const queue = this.#queues[reason];
    if (queue.size === 0 || this.#isClosed) return;
    const now = this.#world.clock.monotonic();
    for (const session of [...queue]) {
      const { waiter } = session;
      if (waiter?.state !== 'held' || waiter.wait.reason !== reason) continue;
      const { wait, since } = waiter;
      if (wait.isOver?.() !== false || hasExpired(session, wait, now - since))
        this.#release(session, waiter);
    }
  }

  /** The session's replies have been sent, so a command behind them may be able to go on. */
  flushed(session: Session): void {
    const { waiter } = session;
    if (waiter?.state === 'held' && waiter.wait.reason === 'earlier-commands' && !session.closing)
      this.#release(session, waiter);
  }

  remove(session: Session): void {
    const { waiter } = session;
    if (waiter === null) return;
    assert(this.#queues[waiter.wait.reason].delete(session), 'a waiter is listed under its reason');
    session.waiter = null;
    if (waiter.state === 'held') waiter.wait.ended?.();
  }

  #release(session: Session, waiter: Waiter): void {
    waiter.state = 'released';
    if (waiter.wait.reason === 'leader') session.heldUntil = this.#world.clock.monotonic();
    waiter.wait.ended?.();
    session.transport.release();
    if (session.waiter === waiter) this.remove(session);
  }

  #arm(): void {
    if (this.#isClosed) return;
    this.#timer ??= this.#world.timers.after(CHECK_INTERVAL, () => {
      this.#timer = null;
      const timed = this.reasons.filter((reason) => reason !== 'earlier-commands');
      for (const reason of timed) this.wake(reason);
      if (this.count(...timed) > 0) this.#arm();
    });
  }
}

/** The time for an outage is counted by the client's own node, so a proxied command gets none here. */
function hasExpired(session: Session, wait: Wait, waited: number): boolean {
  if (wait.hasExpired?.(waited) !== true) return false;
  return !isForCluster(wait) || session.remote !== null || waited >= session.outageHold;
}

/** Returns whether the command waits. If it has timed out, a client that must get no error is closed. */
export function holds(list: WaitingList, session: Session, args: Args, wait: Wait | null): boolean {
  if (wait === null) return false;
  if (list.hold(session, args, wait)) return true;
  if (!isForCluster(wait) || !session.hidesOutages || !isError(wait.error)) return false;
  session.giveUp(wait.error);
  session.remote?.handBack();
  // One of this node's own commands still needs its reply.
  return session.transport.kind !== 'own';
}

/** Returns a wait in place of a refusal that this client must not get, and otherwise null. */
export function waitInsteadOf(session: Session, refusal: Reply | undefined): Wait | null {
  const outage = session.hidesOutages ? outageIn(refusal ?? null, false) : null;
  return outage === null ? null : outageWait(outage);
}
