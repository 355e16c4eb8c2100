import { fail } from '../base/assert.ts';
import { FIRST_LEVEL } from '../base/feature-level.ts';
import {
  asNodeId,
  type LogIndex,
  type MonotonicMs,
  NO_INDEX,
  NO_NODE,
  type NodeId,
} from '../base/ids.ts';
import { Prng } from '../base/prng.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { type Configuration, type Member, removedBy } from '../raft/configuration.ts';
import { Raft } from '../raft/raft.ts';
import type { Position, Restored } from '../raft/setup.ts';
import type { Args } from '../resp/args.ts';
import type { World } from '../world/world.ts';
import { Appender } from './appender.ts';
import { Applier } from './applier.ts';
import { ApplyLoop, type EntryReader } from './apply-loop.ts';
import { ApplySchedule } from './applying/schedule.ts';
import { SlowStart } from './applying/slow-start.ts';
import { BlockedCommands } from './blocked-commands.ts';
import { Candidacy } from './candidacy.ts';
import { ClockTalk } from './clock-talk.ts';
import { CommitCallbacks } from './commit-callbacks.ts';
import { DivergenceDetector } from './divergence/detector.ts';
import { Repair } from './divergence/repair.ts';
import { EventLoop } from './event-loop.ts';
import { FeatureLevels } from './feature-levels.ts';
import { Feed } from './feed/feed.ts';
import { Idleness } from './idle/idleness.ts';
import { Leadership } from './leadership.ts';
import type { Frame } from './links/frame.ts';
import type { PeerHello, PeerKeys } from './links/handshake.ts';
import type { Peers } from './links/peers.ts';
import { Liveness } from './liveness.ts';
import { LogClock } from './log-clock.ts';
import { LogStore } from './log-store.ts';
import { Membership } from './membership.ts';
import { Outcomes } from './outcomes/outcomes.ts';
import { Performer } from './performer.ts';
import { type Proposal, Proposals } from './proposals.ts';
import { ReadIndexes } from './reads/read-indexes.ts';
import { Reception } from './reception.ts';
import { RollbackGuard } from './repair/rollback-guard.ts';
import { StorageRepair } from './repair/storage-repair.ts';
import {
  type ReplicaEvents,
  type ReplicaSettings,
  type ReplicaSetup,
  type ReplicaStats,
  raftOptions,
} from './replica-setup.ts';
import { Roster } from './roster.ts';
import { ApplyJournal } from './skips/apply-journal.ts';
import { SkipAgreement } from './skips/skip-agreement.ts';
import { Snapshots, usedIdsOf } from './snapshot/snapshots.ts';
import { LogSpace } from './space/log-space.ts';
import { Turns } from './turns.ts';
import { Waiters } from './waiters.ts';
import { adoptSnapshot, applyConfiguration, takeClock } from './wiring/applied-state.ts';
import { helloOf, makePeers } from './wiring/links.ts';
import { WitnessCompaction } from './witness/compaction.ts';
import { LogWalker } from './witness/log-walker.ts';

/** The shell around the Raft core, which wires a member's parts together. {@link EventLoop} drives them. */
export class Replica {
  readonly self: NodeId;
  readonly clusterId: string;
  /** A witness stores the log and votes, but has no dataset and serves no clients. */
  readonly isWitness: boolean;
  /** Returns the secrets with which this node authenticates to its peers. */
  readonly keys: () => PeerKeys;
  readonly raft: Raft;
  readonly store: LogStore;
  readonly peers: Peers;
  readonly proposals: Proposals;
  readonly outcomes: Outcomes;
  readonly readIndexes: ReadIndexes;
  readonly keyspace: Keyspace;
  readonly feed: Feed;
  readonly #world: World;
  readonly #settings: ReplicaSettings;
  readonly #events: ReplicaEvents;
  readonly #applier: EntryReader;
  readonly appender: Appender;
  readonly roster: Roster;
  readonly blocked: BlockedCommands;
  readonly snapshots: Snapshots;
  /** Blocked commands, the same on all nodes. */
  readonly waiters: Waiters;
  readonly membership: Membership;
  readonly space: LogSpace;
  /** The time of entries, by which keys expire. */
  readonly clock: LogClock;
  readonly #clockTalk: ClockTalk;
  readonly #commitCallbacks = new CommitCallbacks();
  readonly turns: Turns;
  readonly idleness: Idleness = new Idleness(this);
  readonly slowStart: SlowStart = new SlowStart();
  readonly candidacy: Candidacy;
  readonly #performer: Performer;
  readonly #applyLoop: ApplyLoop;
  readonly #leadership: Leadership;
  readonly levels: FeatureLevels;
  readonly divergence: DivergenceDetector;
  readonly repair: Repair;
  readonly storage: StorageRepair;
  readonly rollback: RollbackGuard;
  readonly skips: SkipAgreement;
  #removed = false;
  #stopped = false;
  readonly liveness: Liveness;
  readonly #address: ReplicaSetup['address'];
  readonly #reception: Reception;
  readonly #loop: EventLoop;

  constructor(setup: ReplicaSetup) {
    this.#world = setup.world;
    this.#settings = setup.settings;
    this.#events = setup.events;
    this.#address = setup.address;
    this.keyspace = setup.keyspace;
    this.feed = new Feed(setup.keyspace);
    this.isWitness = setup.isWitness;
    this.self = asNodeId(setup.log.nodeId);
    this.clusterId = setup.log.clusterId;
    this.keys = () => ({ secret: setup.secret(), password: setup.password() });
    this.store = new LogStore(setup.log, setup.replaceLog);
    const snapshot = setup.disk.stored?.meta ?? null;
    this.keyspace.level = snapshot?.keyspace.level ?? FIRST_LEVEL;
    this.raft = this.#makeRaft(setup.restored, setup.findings?.floor ?? null);
    const incarnation = setup.world.random.uint32();
    this.proposals = new Proposals((own) => setup.events.proxy.takeOver(own));
    this.outcomes = new Outcomes(this.self, incarnation, setup.events.proxy.fates);
    if (!this.isWitness) this.outcomes.restore(snapshot?.outcomes ?? [], [], NO_INDEX);
    else if (snapshot !== null) takeClock(this.keyspace, snapshot);
    this.waiters = new Waiters(setup.keyspace.interests);
    this.clock = new LogClock(setup.world.clock, setup.keyspace.clock, setup.keyspace);
    const { raft, store, proposals, waiters, keyspace, clock } = this;
    const parts = { raft, store, proposals, waiters, keyspace, clock, world: setup.world };
    const appended = (): void => this.touch();
    const journal = new ApplyJournal(setup.settings, setup.events);
    this.#applier = this.#makeApplier(setup, journal);
    const { world, settings } = setup;
    this.peers = this.#makePeers(setup);
    this.#clockTalk = new ClockTalk(clock, this.peers, (text) => this.#events.warning(text));
    this.liveness = new Liveness({ raft, peers: this.peers, clock: world.clock, settings });
    const { lease } = this.liveness;
    this.readIndexes = new ReadIndexes({ raft, peers: this.peers, lease, settings, incarnation });
    this.turns = new Turns(world.timers, () => this.#loop.turn(), this.idleness);
    const again = (): void => this.turns.request();
    this.#applyLoop = new ApplyLoop({ ...setup, applier: this.#applier, again });
    this.appender = new Appender({ ...parts, settings: setup.settings });
    this.blocked = new BlockedCommands({ ...parts, appender: this.appender, appended });
    this.roster = new Roster(this.raft, this.peers);
    if (snapshot !== null) this.roster.restore(snapshot.configuration, usedIdsOf(snapshot));
    this.snapshots = this.#makeSnapshots(setup);
    const { appender, roster, peers, snapshots } = this;
    const waits = this.#commitCallbacks;
    this.space = new LogSpace({ raft, store, peers, snapshots, ...setup });
    const all = { ...setup, ...parts, roster, peers, snapshots, space: this.space, waits };
    this.#leadership = new Leadership({ ...all, clockTalk: this.#clockTalk });
    this.levels = new FeatureLevels(all);
    this.repair = new Repair({ ...all, touch: appended });
    this.storage = new StorageRepair({ ...all, touch: appended, applied: () => this.applied });
    const { storage, levels } = this;
    this.rollback = new RollbackGuard({ ...all, storage, levels, touch: appended });
    this.divergence = new DivergenceDetector({ ...all, repair: this.repair });
    this.skips = new SkipAgreement({ ...all, journal, divergence: this.divergence });
    this.membership = new Membership({ ...all, appender, levels, appended });
    this.candidacy = new Candidacy({ raft, peers: this.peers, turns: this.turns, world });
    this.#reception = this.#makeReception();
    this.#performer = this.#makePerformer();
    this.#loop = this.#makeLoop();
    this.#start();
  }

  get applyCost(): Readonly<Pick<ApplyLoop, 'entryMicroseconds' | 'totalMicroseconds'>> {
    return this.#applyLoop;
  }

  #start(): void {
    this.roster.follow();
    this.snapshots.start();
    this.touch();
  }

  #makeRaft(restored: Restored, floor: Position | null): Raft {
    const { random, clock } = this.#world;
    return new Raft({
      self: this.self,
      options: raftOptions(this.#settings),
      random: new Prng(random.uint32(), random.uint32()),
      sizes: this.store,
      now: clock.monotonic(),
      restored: { ...restored, floor },
    });
  }

  #makePeers(setup: ReplicaSetup): Peers {
    return makePeers(this, setup, {
      clockTalk: () => this.#clockTalk,
      removed: () => this.#wasRemoved(),
    });
  }

  #makeApplier({ table, events }: ReplicaSetup, journal: ApplyJournal): EntryReader {
    const { store, proposals, waiters, keyspace, outcomes } = this;
    const applied = this.raft.commit;
    const onConfiguration = (configuration: Configuration, index: LogIndex): void =>
      this.#configurationApplied(configuration, index);
    if (this.isWitness) return new LogWalker({ store, keyspace, applied, onConfiguration });
    const parts = { store, proposals, waiters, keyspace, outcomes, table, events };
    return new Applier({
      ...parts,
      feed: this.feed,
      applied,
      journal,
      onConfiguration,
      onRound: (index) => this.divergence.roundBegan(index),
      known: this.raft.last,
      knownTerm: this.raft.termAt(this.raft.last) ?? this.raft.term,
    });
  }

  #makePerformer(): Performer {
    const { raft, store, peers, roster, snapshots, turns } = this;
    const events = this.#events;
    const wake = (): MonotonicMs => this.#loop.wake();
    return new Performer({ raft, store, peers, roster, snapshots, turns, events, wake });
  }

  #makeLoop(): EventLoop {
    const { raft, store, peers, snapshots } = this;
    const parts = { raft, store, peers, snapshots };
    return new EventLoop({
      replica: this,
      world: this.#world,
      events: this.#events,
      performer: this.#performer,
      applyLoop: this.#applyLoop,
      schedule: new ApplySchedule({
        raft,
        slowStart: this.slowStart,
        bound: snapshots.bound,
        isWitness: this.isWitness,
        received: this.#reception.stats,
      }),
      leadership: this.#leadership,
      clockTalk: this.#clockTalk,
      waits: this.#commitCallbacks,
      witness: this.isWitness ? new WitnessCompaction(parts) : null,
      mustLeave: () => this.#removed && !this.#stopped,
    });
  }

  #makeReception(): Reception {
    const { raft, store, roster, snapshots, space, turns, levels, divergence, repair } = this;
    const parts = { raft, store, roster, snapshots, space, turns, levels, divergence, repair };
    return new Reception({
      ...parts,
      readIndexes: this.readIndexes,
      slowStart: this.slowStart,
      refill: this.storage.refill,
      rollback: this.rollback,
      clockTalk: this.#clockTalk,
      events: this.#events,
      wake: () => this.#loop.wake(),
      removed: () => this.#wasRemoved(),
    });
  }

  #makeSnapshots(setup: ReplicaSetup): Snapshots {
    const { raft, store, keyspace, waiters, outcomes, clusterId } = this;
    const parts = { raft, store, keyspace, waiters, outcomes, clusterId };
    return new Snapshots({
      ...setup,
      ...parts,
      applied: () => this.applied,
      membership: () => ({ at: this.roster.appliedAt, usedIds: [...this.roster.usedIds] }),
      links: (member, events) => this.peers.open(member, 'snapshot', events),
      log: (text) => this.#events.notice(text),
      warn: (text) => this.#events.warning(text),
      touch: () => this.touch(),
      perform: () => this.#performer.perform(),
      admits: (from, term) => this.rollback.admitsSnapshot(from, term),
      adopted: (meta) => {
        adoptSnapshot(this, this.#applier, meta);
        this.#events.loading();
      },
      loaded: () => this.#events.loaded(),
      broken: (error) => fail(error.message),
    });
  }

  get isLeader(): boolean {
    return this.raft.role === 'leader';
  }
  /** The leader that clients can use, or 0. A witness is none: it leads only to hand over (SPEC, W2). */
  get leader(): NodeId {
    const { leader } = this.raft;
    return this.roster.isWitness(leader) ? NO_NODE : leader;
  }
  /** Leadership has changed, and the server hears of it when this turn ends. */
  get isChanging(): boolean {
    return this.#leadership.isChanging;
  }
  get applied(): LogIndex {
    return this.#applier.applied;
  }
  /** Whether this node leads and has applied an entry of its own term: then its reads are current. */
  get isEstablished(): boolean {
    if (!this.isLeader || this.isWitness || this.skips.isPending) return false;
    return this.applied >= this.raft.leadershipStart;
  }
  /** Whether this leader may run clients' commands. They also wait while the feature level rises. */
  get servesReads(): boolean {
    return this.isEstablished && !this.levels.isRising(this.applied);
  }
  /** Bytes of clients' entries that were proposed here and are not applied yet. */
  get unappliedBytes(): number {
    // Other nodes may commit entries while this node's own disk is stuck.
    return Math.max(this.proposals.bytes, this.store.log.waitingBytes);
  }
  get stats(): ReplicaStats {
    return { ...this.#reception.stats, throttled: this.#applyLoop.throttled };
  }
  get settings(): ReplicaSettings {
    return this.#settings;
  }

  /** This node's first message on a link to another. */
  hello(to: NodeId, purpose: PeerHello['purpose']): PeerHello {
    return helloOf(this, this.#address(), to, purpose);
  }

  /** This node has joined, but no other node has ever contacted it. */
  get isUnheard(): boolean {
    const { last, configuration, floor } = this.raft;
    return last === 0 && configuration.members.length === 0 && floor === null;
  }

  member(id: NodeId): Member | undefined {
    return this.roster.member(id);
  }

  /** This node's monotonic clock, as of its last turn. */
  get now(): MonotonicMs {
    return this.raft.now;
  }

  /** Starts a leader transfer. Returns why that is not possible, or null. */
  transfer(target: NodeId): ReturnType<Raft['transfer']> {
    if (this.raft.acceptsProposals) this.#events.beforeTransfer();
    const refusal = this.raft.transfer(target);
    this.touch();
    return refusal;
  }

  /** Appends a client's command, if {@link servesReads} and {@link Raft.acceptsProposals}. */
  propose(proposal: Proposal, args: Args): LogIndex {
    const index = this.appender.command(proposal, args);
    this.turns.requestForCore();
    return index;
  }

  /** Appends a time entry now, because a read depends on it; returns its index. */
  proposeTime(): LogIndex {
    const index = this.appender.time();
    this.touch();
    return index;
  }

  /**
   * A client waits until this node has applied more. A follower then learns of commits at once, for a few
   * ticks: call this again on every tick while the wait lasts.
   */
  awaitCommits(): void {
    this.idleness.stayAwake();
    if (this.raft.awaitCommits()) this.turns.requestForCore();
    if (this.slowStart.isOver) return;
    this.slowStart.end();
    this.turns.requestForCore();
  }

  /** Sends the entries and read barriers that were delayed for slower nodes, since a client waits for all. */
  expedite(): void {
    this.raft.expedite();
    this.turns.requestForCore();
  }

  #configurationApplied(configuration: Configuration, index: LogIndex): void {
    applyConfiguration(this, configuration, index);
    const { change } = configuration;
    if (change !== null) this.#events.notice(`configuration: ${change.kind} node ${change.id}`);
    if (removedBy(change) === this.self) this.#removed = true;
    this.touch();
  }

  /** Handles a frame from another node's consensus link. Returns false if the link must be closed. */
  receive(from: NodeId, frame: Frame): boolean {
    return this.#stopped || this.#reception.receive(from, frame);
  }

  /** Handles a frame from a priority link, on which copies of heartbeats overtake bulk data. */
  receiveCopy(from: NodeId, frame: Frame): boolean {
    return this.#stopped || this.#reception.receiveCopy(from, frame);
  }

  /** Another node says that it is alive, but busy with a long command. */
  busy(from: NodeId): void {
    if (this.#stopped) return;
    this.#loop.wake();
    this.liveness.busy(from);
  }

  /** Another node has begun to send on a new consensus link. */
  connectedFrom(from: NodeId): void {
    if (this.#stopped) return;
    this.raft.peerConnected(from);
    this.touch();
  }

  /** Part of a frame from another node's consensus link has arrived. */
  receivingFrom(from: NodeId): void {
    if (!this.#stopped) this.liveness.partFrom(from);
  }

  #wasRemoved(): void {
    if (this.#removed) return;
    this.#removed = true;
    this.touch();
  }

  /** Requests a turn that also runs the periodic tasks, so that they notice a change at once. */
  touch(): void {
    this.turns.requestChores();
  }

  /** Called ten times a second. Returns whether this node has nothing to do but heartbeats. */
  pollIdleness(): boolean {
    return !this.#stopped && this.#loop.pollIdleness();
  }

  /** Applies settings that were changed at run time. */
  reconfigure(): void {
    this.raft.configure(raftOptions(this.#settings));
    this.store.log.setFsync(this.#settings.raftLogFsync);
    this.touch();
  }

  /** Flushes the log and closes everything; no events follow. */
  stop(done: (error: Error | null) => void): void {
    this.#stopped = true;
    this.turns.stop();
    this.candidacy.stop();
    this.storage.stop();
    this.rollback.stop();
    this.#performer.stop();
    this.#applyLoop.stop();
    this.peers.close();
    this.snapshots.stop((failed) => {
      this.store.log.close((error) => {
        const end = (): void => done(this.storage.isMakingWay ? null : (error ?? failed));
        this.storage.close(() => this.peers.removalNotices.close(end));
      });
    });
  }
}
