import { exclusion } from '../../../commands/load/exclusions.ts';
import type { MoveFacts } from '../../../commands/slots/local-groups.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, OK } from '../../../resp/reply.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import type { Session } from '../../../server/session/session.ts';
import {
  countSlots,
  formatRanges,
  normalized,
  type SlotRange,
  slotsOf,
  within,
  without,
} from '../../../slots/ranges.ts';
import { type EpochRange, heldBy, type SlotState, served } from '../../../slots/state.ts';
import type { Calls } from '../calls/calls.ts';
import type { LockQueue } from '../cross-group/lock-queue.ts';
import type { Done, GroupsHost } from '../host.ts';
import { EXTERNAL, type SlotStore } from '../slot-store.ts';
import { ClockOffset } from './clock-offset.ts';
import { Transfer, type TransferEnd, type TransferSetup } from './transfer.ts';

/** If the leader dies just after a release, the batch waits until it is copied again. */
const BATCH_BYTES = 8 * 1024 * 1024;
/** A key counts for at least so much of a batch, so that the feed can carry all its keys. */
const MIN_KEY_BYTES = 128;
const MAX_QUEUED_MOVES = 1000;
const MAX_FINISHED_MOVES = 100;
/** Milliseconds between attempts, and for which they are repeated without any success. */
const RETRY_DELAY = 20;
const MAX_RETRY_TIME = 60_000;

const CANCELLED = new ErrorReply('ERR the move was cancelled');
const TOO_MANY = new ErrorReply(`ERR ${MAX_QUEUED_MOVES} moves are already waiting`);
const NO_PROGRESS = new ErrorReply('ERR the target has not accepted the slots for a minute');

/** A request to move slots. It lives in the leader's memory: after an election it must be made again. */
interface Move extends MoveFacts {
  state: MoveFacts['state'];
  message: string;
  updatedAt: number;
  movedSlots: number;
  movedKeys: number;
  /** Memory of the keys that are still here; null until the move begins. */
  bytes: number | null;
  progressAt: number;
  readonly done: Done;
}

/** On a leader: moves slots to other groups, a batch at a time, and finishes what others released. */
export class Moves {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #calls: Calls;
  readonly #locks: LockQueue;
  readonly #queue: Move[] = [];
  readonly #finished: Move[] = [];
  #transfer: Transfer | null = null;
  /** Of the last target. Slots that move one by one share it. */
  #clock: { readonly target: string; readonly offset: ClockOffset } | null = null;
  #attempts = 0;
  #numbered = 0;
  #resumesAt = 0;
  /** When each connection's pause ends. Null stands for those that have closed. */
  readonly #pauses: Map<Session | null, number> = new Map();
  /** Slots that this process has handed over. */
  movedSlots = 0;

  constructor(host: GroupsHost, store: SlotStore, calls: Calls, locks: LockQueue) {
    this.#locks = locks;
    this.#host = host;
    this.#store = store;
    this.#calls = calls;
    host.events.turnEnded.add(({ keyspace }) => {
      if (keyspace.slots !== null) this.#advance();
    });
    host.events.memberTick.add(() => this.#transfer?.advance());
    host.events.leadershipChanged.add(() => this.#abandon());
    host.events.loaded.add(() => this.#abandon());
    host.events.sessionClosed.add((session) => {
      const until = this.#pauses.get(session);
      if (until === undefined) return;
      this.#pauses.delete(session);
      this.#pauses.set(null, Math.max(until, this.#pauses.get(null) ?? 0));
    });
  }

  /** Whether commands for a slot that is still served must wait. */
  holds(slot: number): boolean {
    return this.#transfer?.holds(slot) === true;
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  /** A batch is on its way. */
  get isCopying(): boolean {
    return this.#transfer !== null;
  }

  /** The newest first. */
  list(): readonly MoveFacts[] {
    return [...this.#finished, ...this.#queue].reverse();
  }

  /** Why these slots cannot go to that group; null: they can, or are there already. */
  refusal(target: string, slots: readonly SlotRange[]): ErrorReply | null {
    const { leader, view, decides } = this.#store;
    if (leader === null || view === null || !decides) return LEADER_CHANGED;
    if (this.#store.isExternal) return EXTERNAL;
    const excluded = exclusion(leader.keyspace, 'move-out');
    if (excluded !== null) return excluded;
    const { state } = view;
    const status = view.group(target)?.status ?? 'forgotten';
    if (status === 'forgotten')
      return new ErrorReply(`ERR unknown group ${target}: see CLUSTER SHARDS`);
    if (target === state.self)
      return new ErrorReply('ERR the target is the group that holds the slots');
    const foreign = without(without(slots, heldBy(state, state.self)), heldBy(state, target));
    if (foreign.length > 0) {
      return new ErrorReply(`ERR slots ${formatRanges(foreign)} are not held by this group`);
    }
    const others = [...this.#queue, ...(state.departure === null ? [] : [state.departure])];
    for (const other of others.filter((one) => one.target !== target)) {
      const both = within(within(slots, other.slots), heldBy(state, state.self));
      if (both.length === 0) continue;
      return new ErrorReply(
        `ERR slots ${formatRanges(both)} are already moving to group ${other.target}`,
      );
    }
    return this.#queue.length >= MAX_QUEUED_MOVES ? TOO_MANY : null;
  }

  /** `done` is called when the target holds all of them, or with an error. */
  start(target: string, slots: readonly SlotRange[], done: Done): void {
    const refusal = this.refusal(target, slots);
    if (refusal !== null) {
      done(refusal);
      return;
    }
    const now = this.#host.world.clock.wall();
    const name = `${this.#host.runId.slice(0, 32)}${(++this.#numbered).toString(16).padStart(8, '0')}`;
    const progress = { movedSlots: 0, movedKeys: 0, bytes: null, progressAt: 0 };
    const times = { createdAt: now, updatedAt: now };
    this.#queue.push({
      name,
      target,
      slots,
      state: 'waiting',
      message: '',
      done,
      ...times,
      ...progress,
    });
    this.#advance();
  }

  /** Ends the moves that `isWanted` picks. A batch that is released still goes through. */
  cancel(isWanted: (move: MoveFacts) => boolean): number {
    const [running] = this.#queue;
    const moves = this.#queue.filter(isWanted);
    for (const move of moves) this.#finish(move, CANCELLED);
    if (moves[0] === running && this.#transfer?.isReleasing === false)
      this.#transfer.end(CANCELLED);
    return moves.length;
  }

  /**
   * Begins no batch for this long, and with `holdsWrites` no write across groups either. It replaces the
   * pause of this connection and those of closed ones, so 0 ends them.
   */
  pause(milliseconds: number, session: Session | undefined, holdsWrites: boolean): void {
    const until = this.#host.now() + milliseconds;
    this.#pauses.delete(null);
    this.#pauses.set(session ?? null, until);
    if (session !== undefined) this.#locks.pause(session, holdsWrites ? until : 0);
    this.#host.world.timers.after(milliseconds + 1, () => this.#advance());
  }

  get #pausedUntil(): number {
    return [...this.#pauses.values()].reduce((latest, until) => Math.max(latest, until), 0);
  }

  /** A node that stops does not read the end of a pause, and would wait for the move's reply. */
  get #isPaused(): boolean {
    return this.#host.now() < this.#pausedUntil && !this.#host.lifecycle.isStopping;
  }

  #abandon(): void {
    this.#clock = null;
    this.#pauses.clear();
    for (const move of [...this.#queue]) this.#finish(move, LEADER_CHANGED);
    this.#transfer?.end(LEADER_CHANGED);
  }

  #finish(move: Move, error: ErrorReply | null): void {
    if (!this.#queue.includes(move)) return;
    this.#queue.splice(this.#queue.indexOf(move), 1);
    if (this.#finished.push(move) > MAX_FINISHED_MOVES) this.#finished.shift();
    move.state = error === null ? 'success' : error === CANCELLED ? 'cancelled' : 'failed';
    move.message = error?.text.replace(/^[A-Z]+ /, '') ?? '';
    move.updatedAt = this.#host.world.clock.wall();
    const what = `slots ${formatRanges(move.slots)} to group ${move.target}`;
    const { logger } = this.#host;
    if (error !== null)
      logger.warning(`Stopped moving ${what} after ${move.movedSlots}: ${move.message}`);
    else if (countSlots(move.slots) > 1) logger.notice(`Moved ${what}: ${move.movedKeys} keys`);
    move.done(error ?? OK);
  }

  #advance(): void {
    if (this.#transfer !== null) {
      this.#transfer.advance();
      return;
    }
    if (this.#queue.length === 0 && !this.#store.view?.state.departure) return;
    const { leader, view, decides } = this.#store;
    if (leader === null || view === null || !decides || this.#host.now() < this.#resumesAt) return;
    const { departure } = view.state;
    const [move] = this.#queue;
    if (departure !== null) {
      const { target, slots, clock: releasedAt } = departure;
      this.#begin(leader, move?.target === target ? move : null, {
        target,
        slots,
        releasedAt,
        bytes: 0,
      });
    } else if (move !== undefined && this.#isPaused) {
      // A backup waits for moves that are copying, and this one waits for the backup.
      move.state = 'waiting';
      move.progressAt = this.#pausedUntil;
    } else if (move !== undefined) this.#nextBatch(leader, view.state, move);
  }

  #nextBatch(replica: Replica, state: SlotState, move: Move): void {
    const left = within(served(state), move.slots);
    if (left.length === 0) {
      this.#finish(move, null);
      this.#advance();
      return;
    }
    if (move.bytes === null) move.progressAt = this.#host.now();
    move.bytes ??= measure(replica.keyspace, left, Number.POSITIVE_INFINITY).bytes;
    move.state = 'copying';
    const batch = measure(replica.keyspace, left, BATCH_BYTES);
    const slots = within(left, batch.slots).map(
      ({ first, last, epoch }): EpochRange => ({ first, last, epoch }),
    );
    const bytes = Math.max(move.bytes, batch.bytes);
    this.#begin(
      replica,
      move,
      { target: move.target, slots, releasedAt: null, bytes },
      batch.bytes,
    );
  }

  #begin(
    replica: Replica,
    move: Move | null,
    batch: Pick<TransferSetup, 'target' | 'slots' | 'releasedAt' | 'bytes'>,
    batchBytes = 0,
  ): void {
    // A group that is recovered from old files has some terms again, but not their times.
    this.#attempts = Math.max(this.#attempts + 1, replica.clock.read());
    const { target } = batch;
    if (this.#clock?.target !== target) this.#clock = { target, offset: new ClockOffset() };
    const transfer: Transfer = new Transfer({
      ...batch,
      offset: this.#clock.offset,
      host: this.#host,
      store: this.#store,
      calls: this.#calls,
      locks: this.#locks,
      replica,
      source: this.#store.view?.state.self ?? '',
      attempt: [replica.raft.term, this.#attempts],
      ended: (end) => this.#ended(transfer, move, end, batchBytes),
    });
    this.#transfer = transfer;
    transfer.advance();
  }

  #ended(transfer: Transfer, move: Move | null, end: TransferEnd, bytes: number): void {
    this.#transfer = null;
    const now = this.#host.now();
    if (end === 'moved') {
      this.movedSlots += countSlots(transfer.slots);
      if (move !== null) {
        move.movedSlots += countSlots(within(transfer.slots, move.slots));
        move.movedKeys += transfer.keys;
        move.bytes &&= Math.max(0, move.bytes - bytes);
        move.progressAt = now;
        move.updatedAt = this.#host.world.clock.wall();
      }
      this.#advance();
      return;
    }
    this.#clock = null;
    const delay = isError(end) ? this.#host.settings.raftReconnectInterval : RETRY_DELAY;
    this.#resumesAt = now + delay;
    this.#host.world.timers.after(delay + 1, () => this.#advance());
    const departure = this.#store.view?.state.departure ?? null;
    if (isError(end) && end !== LEADER_CHANGED && departure !== null) {
      const remedy = end.text.startsWith('TIMEOUT')
        ? 'If that group is lost for good, use RAFT.SLOTS SEIZE'
        : 'They move on when that is corrected, or return once that group is at feature level 3';
      const waiting = new ErrorReply(
        `ERR slots ${formatRanges(departure.slots)} are not served until group ${departure.target} takes ` +
          `them: ${end.text}. ${remedy}`,
      );
      if (this.#queue.length === 0) this.#host.logger.warning(waiting.text.slice('ERR '.length));
      for (const one of [...this.#queue]) this.#finish(one, waiting);
    } else if (move !== null && isError(end)) this.#finish(move, definite(end, move.target));
    else if (move?.state === 'copying' && now - move.progressAt > MAX_RETRY_TIME)
      this.#finish(move, NO_PROGRESS);
  }
}

/** The target's passing errors are final for the move: only a change of this group's leader is not. */
function definite(error: ErrorReply, target: string): ErrorReply {
  if (error === LEADER_CHANGED || error === CANCELLED) return error;
  return new ErrorReply(
    `ERR cannot move slots to group ${target}: ${error.text.replace(/^(ERR|TIMEOUT) /, '')}`,
  );
}

/** The first slots whose keys together take `limit` bytes, or all of them. A large slot goes alone. */
function measure(
  keyspace: Keyspace,
  ranges: readonly SlotRange[],
  limit: number,
): { readonly slots: SlotRange[]; readonly bytes: number } {
  const all = keyspace.databases().flatMap((db) => (db.size > 0 ? [db.slotKeys] : []));
  const slots: SlotRange[] = [];
  let bytes = 0;
  let count = 0;
  for (const slot of slotsOf(ranges)) {
    const more = all.reduce((sum, keys) => sum + keys.bytes(slot), 0);
    count += all.reduce((sum, keys) => sum + keys.count(slot), 0);
    if (slots.length > 0 && Math.max(bytes + more, count * MIN_KEY_BYTES) > limit) break;
    bytes += more;
    slots.push({ first: slot, last: slot });
  }
  return { slots: normalized(slots), bytes };
}
