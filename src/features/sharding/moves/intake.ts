import { FOURTH_LEVEL, SECOND_LEVEL } from '../../../base/feature-level.ts';
import { standingOf } from '../../../commands/definitions/stamps.ts';
import { exclusion } from '../../../commands/load/exclusions.ts';
import type { Replica } from '../../../replica/replica.ts';
import { forBookkeeping } from '../../../replica/space/verdict.ts';
import { ErrorReply } from '../../../resp/reply.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import { compareAttempts, type Piece, sweepable } from '../../../slots/hand-over.ts';
import { needsFourthLevel } from '../../../slots/placement.ts';
import { slotsOf } from '../../../slots/ranges.ts';
import { outdated, type SlotState } from '../../../slots/state.ts';
import type { LockQueue } from '../cross-group/lock-queue.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { Needs, PieceMessage } from '../messages.ts';
import { EXTERNAL, type SlotStore } from '../slot-store.ts';
import { Reservations } from './reservations.ts';

/** Milliseconds by which a piece's time may differ from this group's, and may be behind after a delay. */
const MAX_SKEW = 1000;
const MAX_DELAY = 60_000;
/** After so many late pieces in a row, it is the clocks that differ. */
const MAX_MISTIMED_TRIES = 20;
/** Milliseconds without a piece after which a copy is dropped. */
const ARRIVAL_TIMEOUT = 60_000;
/** The same in election timeouts, if it is in the way of an attempt of a lower term. */
const SILENT_ELECTIONS = 3;
/** Bounds of one entry that deletes left-over keys. */
const SWEEP_KEYS = 4000;
const SWEEP_BYTES = 256 * 1024;
/** Milliseconds after the last such entry before the next, so that many small moves share one. */
const SWEEP_PAUSE = 100;

export const TOO_OLD_FOR_RULES: ErrorReply = new ErrorReply(
  'ERR it needs feature level 3 for the placement rules. Upgrade its nodes, and check raft.max-feature-level',
);
export const TOO_OLD_FOR_AUTOMATIC_RULES: ErrorReply = new ErrorReply(
  'ERR it needs feature level 4 for the placement rules. Upgrade its nodes, and check raft.max-feature-level',
);

/** On a leader: admits the pieces that other groups send, and deletes the keys that moves leave behind. */
export class Intake {
  /** Called before the last piece arrives from a group that feeds replicas, so that this one can too. */
  beforeFedKeys: (leader: Replica) => void = () => {};
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #locks: LockQueue;
  /** By source: when its last piece came, or when this node began to lead. */
  readonly #heardAt: Map<string, number> = new Map();
  readonly #reservations: Reservations;
  readonly #mistimedTries: Map<string, number> = new Map();
  #isTidying = false;
  #sweptAt: number = Number.NEGATIVE_INFINITY;

  constructor(host: GroupsHost, store: SlotStore, locks: LockQueue) {
    this.#locks = locks;
    this.#host = host;
    this.#store = store;
    this.#reservations = new Reservations(host, store);
    host.events.leadershipChanged.add(() => this.#heardAt.clear());
    host.events.turnEnded.add(({ keyspace: { slots } }) => {
      if (slots !== null && slots.state.stale.length > 0) this.#sweep(slots.state);
    });
    host.events.memberTick.add(({ keyspace: { slots } }) => {
      if (slots !== null) this.#dropSilent(slots.state);
    });
  }

  piece(message: PieceMessage, keys: Buffer, done: Done): void {
    const { leader } = this.#store;
    // Under an orchestrator's map it is no longer known what was taken.
    const isExternal =
      message.asks === 'decline'
        ? this.#store.view?.state.external !== undefined
        : this.#store.isExternal;
    if (leader === null) done(LEADER_CHANGED);
    else if (isExternal) done(EXTERNAL);
    else if (message.piece.placement && leader.keyspace.level <= SECOND_LEVEL)
      done(TOO_OLD_FOR_RULES);
    else if (leader.keyspace.level < FOURTH_LEVEL && needsFourthLevel(message.piece.placement))
      done(TOO_OLD_FOR_AUTOMATIC_RULES);
    else if (message.asks === 'time') done(this.#timeFor(leader, message));
    else if (message.asks !== 'decline') this.#admit(leader, message, keys, done);
    else if (leader.keyspace.level <= SECOND_LEVEL) done('lost');
    else this.#store.change({ kind: 'decline', slots: message.piece.slots }, done);
  }

  /** An advance that only one of the groups has applied so far is no difference of their clocks. */
  #timeFor({ clock, keyspace }: Replica, { timeOffset = 0 }: PieceMessage): number {
    const missing = this.#host.settings.enableAdvanceTime ? timeOffset - keyspace.timeOffset : 0;
    return clock.read() + missing;
  }

  #admit(leader: Replica, message: PieceMessage, keys: Buffer, done: Done): void {
    const { piece, needs, timeOffset = 0 } = message;
    // The last piece raises this group's clock to the source's, so an advance would count twice.
    if (this.#host.settings.enableAdvanceTime) this.#host.time.advanceTo(timeOffset);
    const refusal =
      excluded(leader, piece) ??
      (needs && (this.#refusal(leader, piece, needs) ?? this.#mistimed(leader, message)));
    if (refusal !== null) {
      done(refusal);
      return;
    }
    this.#heard(piece);
    // Without the cluster's users, anybody could read the keys here.
    if (standingOf(leader.keyspace) !== 'complete') {
      done('busy');
      return;
    }
    const stored: Done = (reply) => {
      this.#reservations.use(piece.source, keys.length);
      done(reply);
    };
    const append = (): void => {
      if (message.hasFeed === true && piece.isLast && this.#store.leader === leader)
        this.beforeFedKeys(leader);
      this.#store.change({ kind: 'piece', piece }, stored, keys);
    };
    leader.space.whenRoom(() => this.#locks.admitPiece(leader, append));
  }

  /** A source that was recovered from a lagging node has a lower term than the attempt it has left here. */
  #heard({ source, attempt }: Piece): void {
    const now = this.#host.now();
    const arrival = this.#store.view?.state.arrivals.find((one) => one.source === source);
    const silence = now - (this.#heardAt.get(source) ?? now);
    if (arrival === undefined || compareAttempts(attempt, arrival.attempt) >= 0)
      this.#heardAt.set(source, now);
    else if (silence > SILENT_ELECTIONS * this.#host.settings.raftElectionTimeout)
      this.#store.change({ kind: 'drop', source, attempt: arrival.attempt }, () => {});
  }

  #refusal({ keyspace, space }: Replica, piece: Piece, needs: Needs): ErrorReply | null {
    const { facts, world } = this.#host;
    if (needs.databases > keyspace.count) {
      return new ErrorReply(
        `ERR it has ${keyspace.count} databases, and the source has ${needs.databases}`,
      );
    }
    if (space.refusal !== null) return space.refusal;
    if (space.growthRefusal !== null)
      return new ErrorReply('OOM it is too full: its disk space is low. Enlarge its volumes');
    // Whatever the policy: a move that evicts keys to make room has not moved a dataset.
    const limit = Math.min(facts.evictor.limit, world.process.limits.usable);
    const { used } = facts.evictor;
    const isFirst = piece.number === 0;
    const reserved = isFirst ? this.#reservations.besides(piece.source) : 0;
    if (facts.growthRefusal === null && used + reserved + needs.bytes <= limit) {
      if (isFirst) this.#reservations.make(piece.source, needs.bytes);
      return null;
    }
    const others = reserved > 0 ? `other moves bring ${reserved}, ` : '';
    return new ErrorReply(
      `OOM it is too full: it uses ${used} of ${Math.floor(limit)} bytes, ${others}and the slots ` +
        `need ${isFirst ? `${needs.bytes} ` : ''}more. Raise its maxmemory, or move fewer slots`,
    );
  }

  /** A source of 0.2 cannot make up for a clock that is behind, so it would try again for a minute. */
  #mistimed(leader: Replica, message: PieceMessage): ErrorReply | 'busy' | null {
    const { source } = message.piece;
    const tries = this.#mistimedTries.get(source) ?? 0;
    const refusal = mistimed(leader, message, tries < MAX_MISTIMED_TRIES ? MAX_DELAY : MAX_SKEW);
    if (refusal === 'busy') this.#mistimedTries.set(source, tries + 1);
    else this.#mistimedTries.delete(source);
    return refusal;
  }

  #sweep(state: SlotState): void {
    const { leader } = this.#store;
    if (leader === null || this.#isTidying || forBookkeeping(leader.space.refusal) !== null) return;
    if (this.#host.now() < this.#sweptAt + SWEEP_PAUSE || leader.keyspace.replaced.areKept) return;
    const slots = sweepable(state);
    const keys: string[] = [];
    let db = 0;
    for (const database of leader.keyspace.databases().filter(({ size }) => size > 0)) {
      const { slotKeys } = database;
      let bytes = 0;
      for (const slot of slotsOf(slots)) {
        for (const key of slotKeys.names(slot, SWEEP_KEYS - keys.length)) {
          if (bytes < SWEEP_BYTES) keys.push(key);
          bytes += key.length;
        }
        if (keys.length >= SWEEP_KEYS || bytes >= SWEEP_BYTES) break;
      }
      db = database.index;
      if (keys.length > 0) break;
    }
    this.#isTidying = true;
    this.#store.change({ kind: 'sweep', db, keys }, () => {
      this.#isTidying = false;
      if (this.#store.view?.state.stale.length === 0) this.#sweptAt = this.#host.now();
    });
  }

  #dropSilent({ arrivals }: SlotState): void {
    if (arrivals.length === 0 || this.#store.leader === null) return;
    const now = this.#host.now();
    for (const { source, attempt } of arrivals) {
      const heardAt = this.#heardAt.get(source);
      if (heardAt !== undefined && now - heardAt < ARRIVAL_TIMEOUT) continue;
      this.#heardAt.set(source, now);
      if (heardAt !== undefined) this.#store.change({ kind: 'drop', source, attempt }, () => {});
    }
  }
}

/** A repeated last piece must still get its answer, `taken`. */
function excluded({ keyspace }: Replica, { slots }: Piece): ErrorReply | null {
  const isTaken = keyspace.slots !== null && outdated(keyspace.slots.state, slots).length > 0;
  return isTaken ? null : exclusion(keyspace, 'move-in');
}

/**
 * From this beginning of a refusal the source of a move reads the target's time.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export function clockSkewText(milliseconds: string, isBehind: boolean): string {
  return `ERR its clock is ${milliseconds} ms ${isBehind ? 'behind' : 'ahead of'} `;
}

/** `busy` starts another attempt, with a new reading of the clocks. */
function mistimed(
  { clock }: Replica,
  { piece, shift }: PieceMessage,
  maxDelay: number,
): ErrorReply | 'busy' | null {
  const ahead = Math.round(piece.clock - clock.read());
  if (shift !== undefined) return ahead > MAX_SKEW ? 'busy' : null;
  if (ahead > MAX_SKEW || ahead < -maxDelay) {
    return new ErrorReply(
      `${clockSkewText(String(Math.abs(ahead)), ahead > 0)}the source's, so keys ` +
        'would expire at the wrong time. Synchronize the clocks of the machines',
    );
  }
  return piece.number === 0 && ahead < -MAX_SKEW ? 'busy' : null;
}
