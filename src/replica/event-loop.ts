import { assert } from '../base/assert.ts';
import { type LogIndex, type MonotonicMs, NO_NODE } from '../base/ids.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { findMember } from '../raft/configuration.ts';
import type { Raft } from '../raft/raft.ts';
import type { World } from '../world/world.ts';
import { type Appender, TIME_ENTRY_INTERVAL } from './appender.ts';
import type { ApplyLoop } from './apply-loop.ts';
import { ReplayDetector } from './applying/replay.ts';
import type { ApplySchedule } from './applying/schedule.ts';
import type { SlowStart } from './applying/slow-start.ts';
import type { ClockTalk } from './clock-talk.ts';
import type { CommitCallbacks } from './commit-callbacks.ts';
import type { DivergenceDetector } from './divergence/detector.ts';
import type { Repair } from './divergence/repair.ts';
import type { FeatureLevels } from './feature-levels.ts';
import type { Idleness } from './idle/idleness.ts';
import type { Leadership } from './leadership.ts';
import type { Liveness } from './liveness.ts';
import type { LogClock } from './log-clock.ts';
import type { LogStore } from './log-store.ts';
import type { Membership } from './membership.ts';
import type { Performer } from './performer.ts';
import type { ReadIndexes } from './reads/read-indexes.ts';
import type { RollbackGuard } from './repair/rollback-guard.ts';
import type { StorageRepair } from './repair/storage-repair.ts';
import type { ReplicaEvents, ReplicaSettings, TurnProgress } from './replica-setup.ts';
import type { SkipAgreement } from './skips/skip-agreement.ts';
import type { Snapshots } from './snapshot/snapshots.ts';
import type { LogSpace } from './space/log-space.ts';
import type { Turns } from './turns.ts';
import type { Waiters } from './waiters.ts';
import type { WitnessCompaction } from './witness/compaction.ts';

/** A turn that is late by more than this many ms shows that the node has stood still. */
const MIN_STANDSTILL = 100;
/** The log grows quickly if it gains this many bytes between periodic tasks, or this share of its limit. */
const QUICK_GROWTH_BYTES: number = 64 * 1024;
const QUICK_GROWTH_SHARE: number = 1 / 256;

/** The parts of a replica that have something to do in a turn. */
interface ReplicaParts {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly keyspace: Keyspace;
  readonly settings: ReplicaSettings;
  readonly turns: Turns;
  readonly idleness: Idleness;
  readonly appender: Appender;
  readonly waiters: Waiters;
  readonly readIndexes: ReadIndexes;
  readonly snapshots: Snapshots;
  readonly membership: Membership;
  readonly space: LogSpace;
  readonly clock: LogClock;
  readonly levels: FeatureLevels;
  readonly rollback: RollbackGuard;
  readonly liveness: Liveness;
  readonly divergence: DivergenceDetector;
  readonly repair: Repair;
  readonly storage: StorageRepair;
  readonly skips: SkipAgreement;
  readonly slowStart: SlowStart;
  readonly isLeader: boolean;
  readonly servesReads: boolean;
  readonly applied: LogIndex;
}

interface EventLoopSetup {
  readonly replica: ReplicaParts;
  readonly world: World;
  readonly events: ReplicaEvents;
  readonly performer: Performer;
  readonly applyLoop: ApplyLoop;
  readonly schedule: ApplySchedule;
  readonly leadership: Leadership;
  readonly clockTalk: ClockTalk;
  readonly waits: CommitCallbacks;
  /** This is null unless the node is a witness. */
  readonly witness: WitnessCompaction | null;
  /** Whether this node was removed from the cluster, and still runs. */
  readonly mustLeave: () => boolean;
}

/**
 * The only loop that performs the core's effects. It decides nothing.
 *
 * A turn begins with any input and ends, once, after all readable sockets have been read: so the
 * writes of a turn share one append and one fsync, and its reads share one barrier.
 */
export class EventLoop {
  readonly #setup: EventLoopSetup;
  readonly #replica: ReplicaParts;
  /** When the periodic tasks last ran, and the log's size then. */
  #periodicAt = 0;
  #periodicBytes = 0;
  /** The applied index and the confirmed read barrier at the end of the last turn. */
  #applied = 0;
  #readConfirmed = 0;
  readonly #replay: ReplayDetector = new ReplayDetector();

  constructor(setup: EventLoopSetup) {
    this.#setup = setup;
    this.#replica = setup.replica;
  }

  /**
   * Tells the core the time. A gap between two turns is longer than the timer allows only if this
   * node stood still: because of a long command, or because its machine stopped it.
   */
  wake(): MonotonicMs {
    const { raft, settings, liveness } = this.#replica;
    const now = this.#setup.world.clock.monotonic();
    if (settings.raftQuorumReads === 'lease') liveness.lease.look(now);
    const still = now - raft.now - settings.raftPeriodicInterval;
    if (still > MIN_STANDSTILL) {
      raft.stoodStill(still);
      liveness.stoodStill(now);
    }
    raft.advanceTo(now);
    return now;
  }

  /** Returns whether this node is idle. If so, these calls show instead of its turns that it runs. */
  pollIdleness(): boolean {
    const { idleness, turns } = this.#replica;
    const wasIdle = idleness.isIdle;
    idleness.poll(wasIdle ? this.wake() : this.#setup.world.clock.monotonic(), this.#periodicAt);
    if (wasIdle && !idleness.isIdle) turns.requestChores();
    return idleness.isIdle;
  }

  turn(): void {
    const replica = this.#replica;
    const { raft, turns, space } = replica;
    const { events, performer, witness } = this.#setup;
    const now = this.wake();
    const isPeriodic = this.#takePeriodic(now);
    const isRequested = turns.takeNews();
    events.turnBegins();
    if (now >= raft.deadline) raft.tick();
    if (isPeriodic) {
      replica.liveness.renewSilentLinks(now);
      space.poll(now);
      replica.snapshots.turnBegins();
    }
    this.#appendOwnEntries(now, isPeriodic);
    events.collectReads();
    replica.readIndexes.send();
    performer.perform();
    replica.rollback.storeCommit(now);
    this.#observeLeadership();
    this.#apply(isPeriodic || isRequested);
    if (isPeriodic && witness === null) replica.divergence.turn(now, replica.applied);
    if (replica.servesReads && !space.isStuck && replica.levels.raise()) turns.requestChores();
    this.#observeLeadership();
    if (isPeriodic) this.#runPeriodicTasks(now);
    const progress = this.#takeProgress();
    events.turnEnded(isRequested || isPeriodic || turns.isWanted ? 'any' : progress);
    // Applying may have proposed entries, and reads may have requested barriers: send their effects
    // now. A later read must not share a barrier that has already been sent.
    events.collectReads();
    if (isPeriodic || turns.isWanted) performer.perform();
    turns.arm(this.#nextDeadline(now), now);
    // These come last, because each may stop the node.
    if (this.#setup.mustLeave()) events.removed();
    else if (isPeriodic && this.#hasRightRole()) {
      witness?.turn(now);
      replica.rollback.turn(now);
      replica.storage.turn(now);
    }
  }

  #takePeriodic(now: MonotonicMs): boolean {
    const { turns, store, snapshots, settings, idleness } = this.#replica;
    const { bytes } = store;
    const limit = Math.min(snapshots.bound.limit, settings.raftLogMaxFileSize || Infinity);
    const quick = Math.min(QUICK_GROWTH_BYTES, limit * QUICK_GROWTH_SHARE);
    const isCalm = snapshots.bound.bytes < limit && Math.abs(bytes - this.#periodicBytes) < quick;
    const calmPace = idleness.isIdle ? 'idle' : 'calm';
    if (!turns.takeChores(now, isCalm ? calmPace : 'quick') && now < this.#periodicDeadline())
      return false;
    this.#periodicAt = now;
    this.#periodicBytes = bytes;
    return true;
  }

  #periodicDeadline(): number {
    const { settings, space, idleness } = this.#replica;
    const { outcomesDue } = this.#setup.leadership;
    const interval = idleness.isIdle ? Number.POSITIVE_INFINITY : settings.raftPeriodicInterval;
    return Math.min(this.#periodicAt + interval, space.deadline, outcomesDue);
  }

  /** Whether entries were applied or reads confirmed since the last turn. */
  #takeProgress(): TurnProgress {
    const { applied, raft } = this.#replica;
    const hasApplied = applied !== this.#applied;
    if (!hasApplied && raft.readConfirmed === this.#readConfirmed) return 'none';
    this.#applied = applied;
    this.#readConfirmed = raft.readConfirmed;
    return hasApplied ? 'any' : 'reads';
  }

  /** Appends the entries that no client asks for: the no-op, configurations and time entries. */
  #appendOwnEntries(now: MonotonicMs, isPeriodic: boolean): void {
    const { isLeader, raft, appender, space, membership } = this.#replica;
    if (!isLeader) return;
    if (raft.needsNoop) appender.noop();
    if (isPeriodic && !space.isStuck) {
      membership.promoteReady();
      membership.followMoves();
      if (space.takeEntryRequest(now) && raft.acceptsProposals) appender.time();
    }
    if (this.#hasDeadlines() && raft.acceptsProposals && appender.timeIsDue(now)) appender.time();
  }

  /** Whether any key may expire, or any blocked command may time out. */
  #hasDeadlines(): boolean {
    const { waiters, keyspace } = this.#replica;
    return waiters.count > 0 || keyspace.nextDeadline() !== undefined;
  }

  #runPeriodicTasks(now: MonotonicMs): void {
    const replica = this.#replica;
    const { isLeader, raft, store, settings } = replica;
    store.evict(settings.raftLogMaxCacheSize, replica.applied, isLeader ? raft.progress() : []);
    replica.clock.applied(replica.keyspace.clock);
    this.#setup.clockTalk.turn(now, isLeader);
    this.#setup.leadership.settleOutcomes(now, replica.servesReads);
    replica.levels.turn(now);
    replica.repair.turn(now);
    replica.skips.turn(now);
    if (this.#setup.witness === null) replica.snapshots.checkpoints.turn();
  }

  /** The log says which members are witnesses or readers, and a node must be started as what it is. */
  #hasRightRole(): boolean {
    const { configuration, self } = this.#replica.raft;
    const member = findMember(configuration, self);
    const { raftReader = false } = this.#replica.settings;
    if (member !== undefined && (member.isReader === true) !== raftReader) {
      this.#setup.events.unfit(
        `Node ${self} joined as a ${raftReader ? 'voter' : 'reader'}, but raft.reader is ` +
          `${raftReader ? 'yes' : 'no'}. Correct the setting, or remove the node and join it again`,
      );
      return false;
    }
    const isWitness = this.#setup.witness !== null;
    if (member === undefined || (member.isWitness === true) === isWitness) return true;
    this.#setup.events.unfit(
      `Node ${self} joined as a ${isWitness ? 'data member' : 'witness'}, but raft.witness is ` +
        `${isWitness ? 'yes' : 'no'}. Correct the setting, or remove the node and join it again`,
    );
    return false;
  }

  #apply(isWanted: boolean): void {
    const replica = this.#replica;
    const { raft } = replica;
    // Until it has taken the core's steps, the store may hold an entry that the core has replaced.
    assert(!raft.hasSteps, 'entries are applied only when the store has all steps of the core');
    const { isLoading } = replica.snapshots;
    const target = isLoading ? raft.commit : this.#setup.schedule.due(replica.applied, isWanted);
    if (target === null) return;
    if (!isLoading && replica.applied < target) this.#applySlice(target);
    if (raft.setReplaying(isLoading || this.#isReplaying(target))) replica.turns.requestForCore();
    if (isLoading) return;
    replica.readIndexes.applied(replica.applied);
    this.#setup.waits.applied(replica.applied, (index) => raft.termAt(index));
  }

  /** Entries from before the start count as a replay: only applying them shows whether they are slow. */
  #isReplaying(target: LogIndex): boolean {
    const { raft, applied, store } = this.#replica;
    const found = Math.min(store.log.recovered.lastIndex, raft.last);
    const hasOldEntries = applied < found && raft.leader !== NO_NODE;
    return this.#replay.isReplaying(applied, target, raft.now) || hasOldEntries;
  }

  /** The time is reported as expiry if more keys have expired than entries were applied. */
  #applySlice(target: LogIndex): void {
    const { world, applyLoop } = this.#setup;
    const { keyspace, applied } = this.#replica;
    const { expired } = keyspace;
    const mark = world.meter?.begin();
    for (let before = -1; this.#replica.applied > before; ) {
      before = this.#replica.applied;
      applyLoop.run(target);
      if (!this.#replica.slowStart.mustCatchUp(this.#replica.applied)) break;
    }
    const isExpiry = keyspace.expired - expired > this.#replica.applied - applied;
    world.meter?.end(isExpiry ? 'expiry' : 'apply', mark);
  }

  #observeLeadership(): void {
    if (!this.#setup.leadership.observe()) return;
    const { raft, appender, turns } = this.#replica;
    if (raft.needsNoop) appender.noop();
    turns.requestChores();
  }

  #nextDeadline(now: MonotonicMs): number {
    const { raft, isLeader, readIndexes, snapshots, idleness } = this.#replica;
    let next = Math.min(raft.deadline, this.#periodicDeadline());
    if (isLeader && !idleness.isIdle && this.#hasDeadlines())
      next = Math.min(next, now + TIME_ENTRY_INTERVAL);
    if (!isLeader && !snapshots.isLoading) next = Math.min(next, readIndexes.deadline);
    return next;
  }
}
