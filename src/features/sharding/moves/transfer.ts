import { type FeatureLevel, SECOND_LEVEL } from '../../../base/feature-level.ts';
import { LIMITS } from '../../../base/limits.ts';
import { isTransient } from '../../../client/errors.ts';
import { SLOT_LOCKED } from '../../../commands/cross-group/scope.ts';
import { ancestryOf, missedMoves } from '../../../commands/feed/ancestry.ts';
import { MALFORMED, releaseBlockers } from '../../../commands/slots/slot-entry.ts';
import { TooLarge } from '../../../keyspace/rdb/writer.ts';
import { MovedKeys } from '../../../keyspace/transfer/moved-keys.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { handedTo, type Piece, returnedTo } from '../../../slots/hand-over.ts';
import { needsFourthLevel, type Placement } from '../../../slots/placement.ts';
import { formatRanges, rangeAt } from '../../../slots/ranges.ts';
import { type Attempt, type EpochRange, served } from '../../../slots/state.ts';
import type { BackgroundTask, Slice } from '../../../world/background/budget.ts';
import type { Calls } from '../calls/calls.ts';
import { type LockQueue, withheldSlots } from '../cross-group/lock-queue.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { PieceMessage } from '../messages.ts';
import { runReadsOf } from '../routing/slot-reads.ts';
import type { SlotStore } from '../slot-store.ts';
import type { ClockOffset } from './clock-offset.ts';
import { clockSkewText, TOO_OLD_FOR_AUTOMATIC_RULES, TOO_OLD_FOR_RULES } from './intake.ts';
import { OutgoingKeys } from './outgoing-keys.ts';

/** A piece grows in steps while the turn has time. The target applies it without a pause. */
const MAX_STEPS = 4;
/** A piece that was cut short counts as a fraction. */
const MAX_PIECES_IN_FLIGHT = 3;
/** Milliseconds after which slots are released although their clients write faster than they are copied. */
const MAX_CATCH_UP = 120_000;

/** The least `proto-max-bulk-len`. A target may close the connection at a larger piece, without a reply. */
const SURE_BYTES = 1024 * 1024;

/** Election timeouts for which a release waits for locks. */
const DRAIN_ELECTIONS = 2;
const NO_KEYS: Buffer = Buffer.alloc(0);
const NOT_HOLDER = new ErrorReply('ERR the target knows a later holder of these slots');

const DECLINED = new ErrorReply('ERR it has declined these slots');
const TOO_LARGE = new ErrorReply(
  'ERR a key has a name or an element of about 512 MB, which fits into no piece. Delete or shorten it',
);

/** `again`: start another attempt. */
export type TransferEnd = 'moved' | 'again' | ErrorReply;

export interface TransferSetup {
  readonly host: GroupsHost;
  readonly store: SlotStore;
  readonly calls: Calls;
  readonly locks: LockQueue;
  readonly replica: Replica;
  readonly source: string;
  readonly target: string;
  readonly slots: readonly EpochRange[];
  readonly attempt: Attempt;
  readonly offset: ClockOffset;
  /** Memory that the target needs for these slots and those that follow. */
  readonly bytes: number;
  /** The time of their release, if an earlier attempt has got that far. */
  readonly releasedAt: number | null;
  readonly ended: (end: TransferEnd) => void;
}

/**
 * One attempt to hand a batch of slots over, on the source's leader: copy while clients go on, release,
 * send what has changed meanwhile, and note that the target has taken them. See `src/slots/SPEC.md`.
 */
export class Transfer {
  readonly #setup: TransferSetup;
  readonly #keys: OutgoingKeys;
  #phase: 'copying' | 'releasing' | 'released' | 'sent' | 'withdrawing' | 'over';
  #releasedAt: number | null;
  readonly #startedAt: number;
  readonly #placement: Placement | undefined;
  /** 0.2 ignores the rules in a piece. A target that tells its time despite them will heed them. */
  #isTargetFit: boolean;
  #sent = 0;
  #stored = 0;
  #inFlight = 0;
  readonly #task: BackgroundTask = {
    name: 'slot-move',
    pace: () => (this.#phase === 'released' ? 'urgent' : 'prompt'),
    run: (slice) => {
      this.advance(slice);
      return false;
    },
  };
  /** The last piece had room to spare. */
  #hasCaughtUp = false;
  #drainsSince: number | null = null;
  /** The transactions that were in the way when the keys had been copied. */
  #firstBlockers: ReadonlySet<string> | null = null;
  #isAskingTime = false;
  /** Bytes that the target has stored. */
  bytes = 0;

  constructor(setup: TransferSetup) {
    this.#setup = setup;
    this.#placement = setup.replica.keyspace.slots?.state.placement;
    this.#isTargetFit = this.#placement === undefined;
    this.#keys = new OutgoingKeys(setup.replica.keyspace, setup.slots);
    this.#releasedAt = setup.releasedAt;
    this.#phase = setup.releasedAt === null ? 'copying' : 'released';
    this.#startedAt = setup.host.now();
    setup.host.pubsub.observers.set(this.#keys, true);
  }

  get slots(): readonly EpochRange[] {
    return this.#setup.slots;
  }

  get keys(): number {
    return this.#keys.count;
  }

  /** From now on it cannot be cancelled. */
  get isReleasing(): boolean {
    return this.#phase !== 'copying';
  }

  /** Commands wait from the moment that the release is appended, so that none follows it in the log. */
  holds(slot: number): boolean {
    return this.#phase === 'releasing' && rangeAt(this.#setup.slots, slot) !== undefined;
  }

  get #hasOldRules(): boolean {
    return this.#setup.store.view?.state.placement?.version !== this.#placement?.version;
  }

  /** Sends one piece, or releases the slots. Without a slice, a piece waits for one. */
  advance(slice?: Slice): void {
    if (this.#phase !== 'copying' && this.#phase !== 'released') return;
    if (this.#keys.isVoid || this.#hasOldRules) {
      this.end('again');
      return;
    }
    const inFlight = this.#sent - this.#stored;
    if (this.#stored === 0 ? inFlight > 0 : this.#inFlight >= MAX_PIECES_IN_FLIGHT) return;
    const isLate = this.#setup.host.now() - this.#startedAt > MAX_CATCH_UP + this.bytes / 1000;
    const { offset, replica } = this.#setup;
    if (this.#isAskingTime) return;
    if (this.#phase === 'copying' && (this.#hasCaughtUp || (isLate && this.#stored > 0))) {
      if (inFlight === 0 && !this.#yields() && this.#isUnlocked()) this.#release();
    } else if (this.#isTargetFit && offset.isFresh(replica.clock.read())) {
      if (slice === undefined) this.#setup.host.world.background.runSoon(this.#task);
      else this.#send(slice);
    }
    // Behind a piece, the answer would be late.
    else if (inFlight === 0) this.#askTime();
  }

  #call(message: PieceMessage, keys: Buffer, done: Done): void {
    const { calls, replica, target, host } = this.#setup;
    const text = JSON.stringify({
      ...message,
      ...(replica.keyspace.feed !== null && { hasFeed: true }),
      ...(host.settings.enableAdvanceTime &&
        host.time.offset > 0 && { timeOffset: host.time.offset }),
      piece: { ...message.piece, placement: this.#placement },
    });
    calls.toGroup(target, ['RAFT.SLOTS', 'PIECE', target, text, keys], done);
    replica.turns.request();
  }

  #askTime(): void {
    const { replica, offset, source, attempt, slots } = this.#setup;
    const piece: Piece = { source, attempt, number: 0, slots, isLast: false, clock: 0 };
    const askedAt = replica.clock.read();
    this.#isAskingTime = true;
    this.#call({ piece, needs: { bytes: 0, databases: 0 }, asks: 'time' }, NO_KEYS, (reply) => {
      this.#isAskingTime = false;
      if (this.#phase === 'over') return;
      const time = timeIn(reply);
      if (time === null) this.#refused(reply, 0);
      else if (!this.#isTargetFit && isError(reply))
        this.#refused(
          needsFourthLevel(this.#placement) ? TOO_OLD_FOR_AUTOMATIC_RULES : TOO_OLD_FOR_RULES,
          0,
        );
      else {
        this.#isTargetFit = true;
        offset.observe(askedAt, time, replica.clock.read());
        this.advance();
      }
    });
  }

  /** Returns what the piece counts among those in flight. */
  #fill(keys: MovedKeys, slice: Slice): number {
    const { moveStepBytes } = LIMITS;
    for (let steps = 1; ; steps++) {
      this.#hasCaughtUp = this.#keys.fill(keys, keys.size + moveStepBytes);
      if (this.#hasCaughtUp || steps === MAX_STEPS || keys.size >= MAX_STEPS * moveStepBytes)
        return 1;
      if (!slice.hasTime) return Math.max(steps, Math.floor(keys.size / moveStepBytes)) / MAX_STEPS;
    }
  }

  #send(slice: Slice): void {
    const { offset, replica, source, attempt, slots, bytes } = this.#setup;
    const keys = new MovedKeys(offset.shift);
    let weight: number;
    try {
      weight = this.#fill(keys, slice);
      if (this.#hasCaughtUp && this.#phase === 'released') {
        this.#keys.addDeadlines(keys);
        this.#phase = 'sent';
      }
    } catch (error) {
      if (!(error instanceof TooLarge)) throw error;
      this.#refused(TOO_LARGE, 0);
      return;
    }
    const isLast = this.#phase === 'sent';
    const clock = offset.reached(this.#releasedAt ?? replica.clock.read());
    const history = isLast && hasNoSlots(replica) ? historyOf(replica) : {};
    const piece: Piece = {
      source,
      attempt,
      number: this.#sent++,
      slots,
      isLast,
      clock,
      ...history,
    };
    const needs = { bytes: piece.number === 0 ? bytes : 0, databases: replica.keyspace.count };
    const message = { piece, needs: this.#releasedAt === null ? needs : null, shift: keys.shift };
    const { size, level } = keys;
    this.#inFlight += weight;
    this.#call(message, keys.bytes, (reply) => {
      this.#inFlight -= weight;
      this.#answered(explained(reply, level, replica.keyspace.level), size);
    });
  }

  #answered(reply: Reply, bytes: number): void {
    if (this.#phase === 'over' || this.#phase === 'withdrawing') return;
    if (reply === 'stored') {
      this.#stored++;
      this.bytes += bytes;
      this.advance();
    } else if (reply === 'taken') this.#taken();
    else this.#refused(reply === 'declined' ? DECLINED : reply, bytes);
  }

  #refused(reply: Reply, bytes: number): void {
    // A change of the rules may have reached the target first.
    const isOutdated =
      this.#hasOldRules || this.#setup.replica.keyspace.crossGroup.ledger.locksAllSlots;
    if (!isError(reply) || (isOutdated && this.#releasedAt === null)) this.end('again');
    else if (this.#releasedAt === null || (isTransient(reply) && bytes < SURE_BYTES))
      this.end(reply);
    else this.#withdraw(reply);
  }

  /** Released slots come back only on the target's promise that it will never take them. */
  #withdraw(why: ErrorReply): void {
    const { source, attempt, slots } = this.#setup;
    this.#phase = 'withdrawing';
    const number = Number.MAX_SAFE_INTEGER;
    const piece: Piece = { source, attempt, number, slots, isLast: false, clock: 0 };
    this.#call({ piece, needs: null, asks: 'decline' }, NO_KEYS, (reply) => {
      if (this.#phase === 'over') return;
      if (reply === 'declined') this.#resume(why);
      else if (reply === 'taken') this.#taken();
      else this.end(why);
    });
  }

  #resume(why: ErrorReply): void {
    const { host, store, source, target, slots } = this.#setup;
    const news = { ranges: returnedTo(source, slots), groups: [] };
    store.change({ kind: 'news', news }, (reply) => {
      if (!isError(reply)) {
        host.logger.warning(
          `Serving slots ${formatRanges(slots)} again, which were released to group ${target}: ${why.text}`,
        );
      }
      this.end(isError(reply) ? reply : why);
    });
  }

  /** Leaves the slots open for a transaction that an earlier batch has made start again. */
  #yields(): boolean {
    const { locks, slots } = this.#setup;
    if (!locks.overtaken.holdsBack(slots, this.#startedAt)) return false;
    locks.draining = [];
    this.#drainsSince = null;
    return true;
  }

  /**
   * Keeps new locks off the slots until the old ones are gone. That begins only when the first blockers have
   * ended: they may be waiting for a node or a group that is down.
   */
  #isUnlocked(): boolean {
    const { host, locks, replica, slots } = this.#setup;
    const blockers = releaseBlockers(replica.keyspace, slots);
    this.#firstBlockers ??= new Set(blockers);
    if (!blockers.some((id) => this.#firstBlockers?.has(id))) locks.draining = slots;
    const isOwed = withheldSlots(host).some((slot) => rangeAt(slots, slot) !== undefined);
    if (blockers.length === 0 && !isOwed && !locks.locksAnyOf(replica, slots)) return true;
    this.#drainsSince ??= host.now();
    if (host.now() - this.#drainsSince > DRAIN_ELECTIONS * host.settings.raftElectionTimeout)
      this.end('again');
    return false;
  }

  #release(): void {
    const { host, replica, store, target, slots } = this.#setup;
    this.#phase = 'releasing';
    if (replica.keyspace.level === SECOND_LEVEL) replica.blocked.endAcrossSlots();
    const released = (reply: Reply): void => {
      if (this.#phase === 'over') return;
      if (isError(reply)) {
        this.#phase = 'copying';
        this.end(reply === SLOT_LOCKED || this.#hasOldRules ? 'again' : reply);
        return;
      }
      this.#releasedAt = store.view?.state.departure?.clock ?? 0;
      this.#setup.locks.draining = [];
      this.#phase = 'released';
      this.advance();
    };
    // Waiting reads arrived before this entry was appended, so its commit confirms them. A deposed leader
    // holds no reads back, and may apply the entry long after its successor has committed it.
    const runReads = (): void => {
      if (this.#phase === 'releasing' && this.#setup.replica.isLeader)
        runReadsOf(host, this.#setup.replica, (slot) => this.holds(slot));
    };
    const rulesVersion = this.#placement?.version;
    store.change({ kind: 'release', target, slots, rulesVersion }, released, undefined, runReads);
  }

  #taken(): void {
    const { store, target, slots } = this.#setup;
    if (this.#releasedAt === null) {
      this.end(NOT_HOLDER);
      return;
    }
    this.#phase = 'sent';
    const news = { ranges: handedTo(target, slots), groups: [] };
    store.change({ kind: 'news', news }, (reply) => this.end(isError(reply) ? reply : 'moved'));
  }

  end(end: TransferEnd): void {
    if (this.#phase === 'over') return;
    const { host, calls, source, target, attempt, ended } = this.#setup;
    if (this.#phase === 'copying' && this.#sent > 0 && end !== 'again') {
      calls.toGroup(
        target,
        ['RAFT.SLOTS', 'DROP', target, source, ...attempt.map(String)],
        () => {},
      );
    }
    this.#setup.locks.draining = [];
    this.#phase = 'over';
    host.pubsub.observers.set(this.#keys, false);
    this.#keys.close();
    ended(end);
  }
}

/** What a group hands over with its last slots, since it may be gone when a copy returns. */
function historyOf({ keyspace }: Replica): Pick<Piece, 'ancestry' | 'missedMoves'> {
  return { ancestry: ancestryOf(keyspace), missedMoves: missedMoves(keyspace) };
}

function hasNoSlots({ keyspace: { slots } }: Replica): boolean {
  return slots !== null && served(slots.state).length === 0;
}

const CLOCK_AHEAD = new RegExp(`^${clockSkewText('(\\d+)', false)}`);

/** The target's time. A node of 0.2 tells it by saying how far it is ahead of a piece of time 0. */
function timeIn(reply: Reply): number | null {
  if (typeof reply === 'number') return reply;
  const ahead = isError(reply) ? CLOCK_AHEAD.exec(reply.text) : null;
  return ahead === null ? null : Number(ahead[1]);
}

/**
 * To a target at a lower feature level, a piece is malformed if it has a type of `typeLevel`. So is one with
 * something that a later level has added to an old type, such as the producers of a stream.
 */
function explained(reply: Reply, typeLevel: FeatureLevel, ownLevel: FeatureLevel): Reply {
  if (ownLevel <= SECOND_LEVEL || !isError(reply) || reply.text !== MALFORMED.text) return reply;
  const cause =
    typeLevel > SECOND_LEVEL
      ? `ERR it cannot store a key whose type needs feature level ${typeLevel}. Upgrade`
      : `${reply.text}. If it is below feature level ${ownLevel}, upgrade`;
  return new ErrorReply(`${cause} its nodes, and check raft.max-feature-level`);
}
