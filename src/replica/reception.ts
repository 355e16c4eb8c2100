import { asLogIndex, type NodeId } from '../base/ids.ts';
import { findMember, hasJoined, isReader } from '../raft/configuration.ts';
import type { Raft } from '../raft/raft.ts';
import type { SlowStart } from './applying/slow-start.ts';
import type { ClockTalk } from './clock-talk.ts';
import type { DivergenceDetector } from './divergence/detector.ts';
import type { Repair } from './divergence/repair.ts';
import type { FeatureLevels } from './feature-levels.ts';
import {
  FRAME_ALIVE,
  FRAME_CHECKSUM,
  FRAME_CLOCK,
  FRAME_FETCH,
  FRAME_FETCHED,
  FRAME_FORGOTTEN,
  FRAME_HANDOVER,
  FRAME_HISTORY,
  FRAME_HOLDINGS,
  FRAME_LEVEL,
  FRAME_MESSAGE,
  FRAME_MESSAGE_STATE,
  FRAME_PLACES,
  FRAME_PREPARING,
  FRAME_PUBLISHED,
  FRAME_READ_INDEX,
  FRAME_READ_INDEX_REQUEST,
  FRAME_REMOVED,
  FRAME_REPAIR,
  FRAME_SPACE,
  FRAME_SUBSCRIBERS,
  type Frame,
} from './links/frame.ts';
import { readMessage } from './links/inbox.ts';
import { readMessageFrame, readMessageState, readSubscribers } from './links/published.ts';
import type { LogStore } from './log-store.ts';
import type { ReadIndexes } from './reads/read-indexes.ts';
import type { Refill } from './repair/refill.ts';
import type { RollbackGuard } from './repair/rollback-guard.ts';
import type { ReplicaEvents } from './replica-setup.ts';
import type { Roster } from './roster.ts';
import type { Snapshots } from './snapshot/snapshots.ts';
import type { LogSpace } from './space/log-space.ts';
import type { Turns } from './turns.ts';

/** Milliseconds after a handover that failed until another is tried: each holds up all writes. */
const HANDOVER_INTERVAL = 30_000;

interface ReceptionSetup {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly roster: Roster;
  readonly snapshots: Snapshots;
  readonly space: LogSpace;
  readonly clockTalk: ClockTalk;
  readonly levels: FeatureLevels;
  readonly divergence: DivergenceDetector;
  readonly repair: Repair;
  readonly refill: Refill;
  readonly rollback: RollbackGuard;
  readonly readIndexes: ReadIndexes;
  readonly events: ReplicaEvents;
  /** Tells the core the time. */
  readonly wake: () => void;
  readonly turns: Turns;
  readonly slowStart: SlowStart;
  /** This node is no longer a member. */
  readonly removed: () => void;
}

/** Handles what other nodes send on their consensus links. */
export class Reception {
  readonly #setup: ReceptionSetup;
  /** Since the process started. */
  readonly stats = { appends: 0, appendsWithEntries: 0 };
  /** The last one that was begun on request. */
  #handover = { term: 0, at: 0 };

  constructor(setup: ReceptionSetup) {
    this.#setup = setup;
  }

  /**
   * False if the frame makes no sense. Then the link must be closed, since the core relies on
   * receiving everything that is sent while a link is up.
   */
  receive(from: NodeId, frame: Frame): boolean {
    const { rollback } = this.#setup;
    if (frame.type === FRAME_HISTORY) return rollback.heard(from, frame.header);
    if (rollback.forked.size > 0 && rollback.forked.has(from) && frame.type !== FRAME_REMOVED)
      return true;
    switch (frame.type) {
      case FRAME_MESSAGE:
        return this.#setup.snapshots.acceptsEntries && this.#message(from, frame);
      case FRAME_CLOCK:
        return this.#clock(from, frame.header);
      case FRAME_REMOVED:
        this.#setup.removed();
        return true;
      case FRAME_PLACES:
        return this.#setup.roster.heardPlaces(frame.header.toString('utf8'));
      case FRAME_PUBLISHED:
      case FRAME_MESSAGE_STATE:
      case FRAME_SUBSCRIBERS:
        return this.#pubsub(from, frame);
      case FRAME_FORGOTTEN:
        if (frame.header.length === 8) rollback.forgotten(asLogIndex(frame.header.readDoubleLE(0)));
        return frame.header.length === 8;
      case FRAME_HANDOVER:
        if (frame.header.length === 8) this.#handOver(from, frame.header.readDoubleLE(0));
        return frame.header.length === 8;
      case FRAME_LEVEL:
        return this.#setup.levels.heard(from, frame.header);
      case FRAME_CHECKSUM:
        return this.#setup.divergence.heard(from, frame.header);
      case FRAME_READ_INDEX_REQUEST:
        this.#setup.wake();
        this.#setup.turns.request();
        return this.#setup.readIndexes.requested(from, frame.header);
      case FRAME_READ_INDEX:
        this.#setup.wake();
        this.#setup.turns.request();
        return this.#setup.readIndexes.answered(frame.header);
      case FRAME_REPAIR:
        this.#setup.repair.requested(from);
        return true;
      case FRAME_PREPARING:
        this.#setup.snapshots.awaited.promised();
        return true;
      case FRAME_HOLDINGS:
      case FRAME_FETCH:
      case FRAME_FETCHED:
        return this.#setup.refill.receive(from, frame);
      case FRAME_SPACE:
        this.#setup.turns.requestChores();
        return this.#setup.space.reports.heard(from, frame.header, this.#setup.raft.now);
      default:
        return false;
    }
  }

  /** The same for a priority link. It carries only copies, so any of them may be dropped. */
  receiveCopy(from: NodeId, frame: Frame): boolean {
    if (frame.type === FRAME_READ_INDEX) return this.receive(from, frame);
    if (frame.type !== FRAME_MESSAGE) return frame.type === FRAME_ALIVE;
    const { raft, store, snapshots } = this.#setup;
    const received = readMessage(store, frame, { from, self: raft.self, term: raft.term });
    if (received.kind === 'nonsense' || received.message.kind !== 'heartbeat') return false;
    const isOfLeader = from === raft.leader && received.message.term === raft.term;
    return !isOfLeader || !snapshots.acceptsEntries || this.receive(from, frame);
  }

  #pubsub(from: NodeId, frame: Frame): boolean {
    const { pubsub } = this.#setup.events;
    if (frame.type === FRAME_PUBLISHED) {
      const received = readMessageFrame(frame);
      if (received !== null) pubsub.received(from, received);
      return received !== null;
    }
    if (frame.type === FRAME_MESSAGE_STATE) {
      const state = readMessageState(frame);
      if (state !== null) pubsub.heardState(from, state);
      return state !== null;
    }
    const report = readSubscribers(frame);
    if (report !== null) pubsub.heard(from, report);
    return report !== null;
  }

  #message(from: NodeId, frame: Frame): boolean {
    const { raft, store, roster, events, space, snapshots, wake, turns } = this.#setup;
    const received = readMessage(store, frame, { from, self: raft.self, term: raft.term });
    if (received.kind === 'nonsense') {
      events.notice(`${received.why}: closing the link`);
      return false;
    }
    const { message } = received;
    // The sender was removed while it was away, and is told so when it reopens its link. Only the
    // last message of a leader that has removed itself is still accepted.
    if (message.kind !== 'timeout-now' && roster.isGone(from)) return false;
    if (!this.#setup.rollback.admits(message)) return true;
    if (message.kind === 'append') this.stats.appendsWithEntries++;
    if (message.kind === 'append' || message.kind === 'heartbeat') this.stats.appends++;
    wake();
    const { readConfirmed, commit, term } = raft;
    if (message.kind === 'append') {
      this.#setup.slowStart.received(frame.body, message.last);
      if (!snapshots.appends.take(message)) return false;
    } else if (message.kind !== 'timeout-now' || !space.isStuck) {
      // While its disk is stuck, a node cannot even store its own vote.
      raft.step(message);
    }
    // An answer that arrives after those of a majority changes nothing that anybody waits for.
    const isAnswer = message.kind === 'heartbeat-response' || message.kind === 'append-response';
    const isSame =
      readConfirmed === raft.readConfirmed && commit === raft.commit && term === raft.term;
    if (isAnswer && !hasJoined(raft.configuration, from)) turns.requestChores();
    else if (!isAnswer || !isSame || raft.hasOutput) turns.requestForCore();
    else turns.arm(raft.deadline, raft.now);
    turns.acknowledged();
    return true;
  }

  #clock(from: NodeId, header: Buffer): boolean {
    const { raft, clockTalk } = this.#setup;
    const { members } = raft.configuration;
    // A new node is told the time before it knows the members of its cluster.
    const isStranger = members.length > 0 && findMember(raft.configuration, from) === undefined;
    const hasSay = !isStranger && !isReader(raft.configuration, from);
    return clockTalk.heard(from, from === raft.leader, header, hasSay);
  }

  /** A refusal needs no answer: the sender does not wait for long. */
  #handOver(to: NodeId, term: number): void {
    const { raft, wake, turns, events } = this.#setup;
    wake();
    const isTooSoon =
      term === this.#handover.term && raft.now < this.#handover.at + HANDOVER_INTERVAL;
    if (term !== raft.term || isTooSoon) return;
    if (raft.acceptsProposals) events.beforeTransfer();
    if (raft.transfer(to) !== null) return;
    this.#handover = { term, at: raft.now };
    turns.requestChores();
  }
}
