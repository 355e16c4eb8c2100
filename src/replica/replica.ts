import { assert, fail } from '../base/assert.ts';
import { type FeatureLevel, FIRST_LEVEL } from '../base/feature-level.ts';
import { asNodeId, type LogIndex, type MonotonicMs, NO_INDEX, type NodeId } from '../base/ids.ts';
import { Prng } from '../base/prng.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { type Configuration, type Member, removedBy } from '../raft/configuration.ts';
import { Raft } from '../raft/raft.ts';
import type { Restored } from '../raft/setup.ts';
import type { Args } from '../resp/args.ts';
import type { World } from '../world/world.ts';
import { Appender, TIME_ENTRY_INTERVAL } from './appender.ts';
import { Applier } from './applier.ts';
import { ApplyJournal } from './apply-journal.ts';
import { ApplyLoop } from './apply-loop.ts';
import { BlockedCommands } from './blocked-commands.ts';
import { Candidacy } from './candidacy.ts';
import { ClockTalk } from './clock-talk.ts';
import { CommitCallbacks } from './commit-callbacks.ts';
import { DivergenceDetector } from './divergence/detector.ts';
import { Repair } from './divergence/repair.ts';
import { FeatureLevels } from './feature-levels.ts';
import { Leadership } from './leadership.ts';
import type { Frame } from './links/frame.ts';
import type { PeerHello, PeerKeys } from './links/handshake.ts';
import type { LinkEvents } from './links/peer-link.ts';
import { Peers, type PeersSetup } from './links/peers.ts';
import { sendSubscribers } from './links/published.ts';
import { Liveness } from './liveness.ts';
import { LogClock } from './log-clock.ts';
import { LogSpace } from './log-space.ts';
import { LogStore } from './log-store.ts';
import { Membership } from './membership.ts';
import { Outcomes } from './outcomes/outcomes.ts';
import { Performer } from './performer.ts';
import { type Proposal, Proposals } from './proposals.ts';
import { ReadIndexes } from './reads/read-indexes.ts';
import { Reception } from './reception.ts';
import {
  type ReplicaEvents,
  type ReplicaSettings,
  type ReplicaSetup,
  type ReplicaStats,
  raftOptions,
} from './replica-setup.ts';
import { Roster } from './roster.ts';
import { pointOf, Snapshots, usedIdsOf } from './snapshot/snapshots.ts';
import type { SnapshotMeta } from './snapshot/store/meta.ts';
import { Turns } from './turns.ts';
import { Waiters } from './waiters.ts';

/** Shorter gaps between turns are ignored, in ms. */
const MIN_STANDSTILL = 100;

/**
 * The shell around the core: the only loop that performs its effects. It decides nothing.
 *
 * A turn begins with any input and ends, once, after all readable sockets have been read: so the
 * writes of a turn share one append and one fsync, and its reads share one barrier.
 */
export class Replica {
  readonly self: NodeId;
  readonly clusterId: string;
  /** What this node needs to prove itself to others. */
  readonly keys: () => PeerKeys;
  readonly raft: Raft;
  readonly store: LogStore;
  readonly peers: Peers;
  readonly proposals: Proposals;
  readonly outcomes: Outcomes;
  readonly readIndexes: ReadIndexes;
  readonly keyspace: Keyspace;
  readonly #world: World;
  readonly #settings: ReplicaSettings;
  readonly #events: ReplicaEvents;
  readonly #applier: Applier;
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
  readonly #waits = new CommitCallbacks();
  readonly turns: Turns;
  readonly candidacy: Candidacy;
  readonly #performer: Performer;
  readonly #applyLoop: ApplyLoop;
  readonly #leadership: Leadership;
  readonly levels: FeatureLevels;
  readonly divergence: DivergenceDetector;
  readonly repair: Repair;
  #removed = false;
  #stopped = false;
  readonly liveness: Liveness;
  readonly #address: ReplicaSetup['address'];
  readonly #reception: Reception;

  constructor(setup: ReplicaSetup) {
    this.#world = setup.world;
    this.#settings = setup.settings;
    this.#events = setup.events;
    this.#address = setup.address;
    this.keyspace = setup.keyspace;
    this.self = asNodeId(setup.log.nodeId);
    this.clusterId = setup.log.clusterId;
    this.keys = () => ({ secret: setup.secret(), password: setup.password() });
    this.store = new LogStore(setup.log, setup.replaceLog);
    const snapshot = setup.disk.stored?.meta ?? null;
    const restored = this.store.restore(snapshot === null ? null : pointOf(snapshot));
    this.keyspace.level = snapshot?.keyspace.level ?? FIRST_LEVEL;
    this.raft = this.#makeRaft(restored);
    const { proxy } = setup.events;
    const incarnation = setup.world.random.uint32();
    this.proposals = new Proposals((own) => proxy.takeOver(own));
    this.outcomes = new Outcomes(this.self, incarnation, proxy.fates);
    this.outcomes.restore(snapshot?.outcomes ?? [], [], NO_INDEX);
    this.waiters = new Waiters(setup.keyspace.interests);
    this.clock = new LogClock(setup.world.clock, setup.keyspace.clock);
    const { raft, store, proposals, waiters, keyspace, clock, keys } = this;
    const parts = { raft, store, proposals, waiters, keyspace, clock, world: setup.world };
    const appended = (): void => this.touch();
    this.#applier = this.#makeApplier(setup);
    const { world, settings } = setup;
    const hello: PeersSetup['hello'] = (to, purpose) => this.hello(to, purpose);
    const requiredLevel = (): FeatureLevel => this.levels.required;
    const links = { hello, keys, requiredLevel, events: this.#linkEvents() };
    this.peers = new Peers({ world, settings, store, ...links });
    this.#clockTalk = new ClockTalk(clock, this.peers, (text) => this.#events.warning(text));
    this.liveness = new Liveness({ raft, peers: this.peers, clock: world.clock, settings });
    const { lease } = this.liveness;
    this.readIndexes = new ReadIndexes({ raft, peers: this.peers, lease, settings, incarnation });
    this.turns = new Turns(world.timers, () => this.#turn());
    const again = (): void => this.turns.request();
    this.#applyLoop = new ApplyLoop({ world, applier: this.#applier, settings, again });
    this.appender = new Appender({ ...parts, settings: setup.settings });
    this.space = new LogSpace({ raft, store, ...setup });
    this.blocked = new BlockedCommands({ ...parts, appender: this.appender, appended });
    this.roster = new Roster(this.raft, this.peers);
    if (snapshot !== null) this.roster.restore(snapshot.configuration, usedIdsOf(snapshot));
    this.snapshots = this.#makeSnapshots(setup);
    const { appender, roster, peers, snapshots, space } = this;
    const all = { ...setup, ...parts, roster, peers, snapshots, space, waits: this.#waits };
    this.#leadership = new Leadership(all);
    this.levels = new FeatureLevels(all);
    this.repair = new Repair({ ...all, touch: appended });
    this.divergence = new DivergenceDetector({ ...all, repair: this.repair });
    this.membership = new Membership({ ...all, appender, levels: this.levels, appended });
    this.candidacy = new Candidacy({ raft, peers: this.peers, turns: this.turns, world });
    this.#reception = this.#makeReception();
    this.#performer = this.#makePerformer();
    this.roster.follow();
    this.snapshots.start();
    this.touch();
  }

  #makeRaft(restored: Restored): Raft {
    const { random, clock } = this.#world;
    return new Raft({
      self: this.self,
      options: raftOptions(this.#settings),
      random: new Prng(random.uint32(), random.uint32()),
      sizes: this.store,
      now: clock.monotonic(),
      restored,
    });
  }

  #makeApplier({ table, settings, events }: ReplicaSetup): Applier {
    const { store, proposals, waiters, keyspace, outcomes } = this;
    const parts = { store, proposals, waiters, keyspace, outcomes, table, events };
    return new Applier({
      ...parts,
      applied: this.raft.commit,
      journal: new ApplyJournal(settings, (text) => events.notice(text)),
      onConfiguration: (configuration, index) => this.#configurationApplied(configuration, index),
      onRound: (index) => this.divergence.roundBegan(index),
      known: this.raft.last,
    });
  }

  #makePerformer(): Performer {
    const { raft, store, peers, roster, snapshots, turns } = this;
    const events = this.#events;
    const wake = (): MonotonicMs => this.#wake();
    return new Performer({ raft, store, peers, roster, snapshots, turns, events, wake });
  }

  #makeReception(): Reception {
    const { raft, store, roster, snapshots, space, turns, levels, divergence, repair } = this;
    const parts = { raft, store, roster, snapshots, space, turns, levels, divergence, repair };
    return new Reception({
      ...parts,
      readIndexes: this.readIndexes,
      clockTalk: this.#clockTalk,
      events: this.#events,
      wake: () => this.#wake(),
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
      adopted: (meta) => this.#adopted(meta),
      loaded: () => this.#events.loaded(),
      broken: (error) => fail(error.message),
    });
  }

  /** The state is now that of a snapshot from another node. */
  #adopted(meta: SnapshotMeta): void {
    const { applied } = this;
    this.#applier.continueAfter(meta.index);
    this.divergence.reset();
    // Their entries are in the snapshot, if ever committed, but this node does not know the outcome.
    this.proposals.abandon();
    this.outcomes.restore(meta.outcomes ?? [], meta.waiters, applied);
    this.roster.restore(meta.configuration, usedIdsOf(meta));
    this.#events.loading();
  }

  #linkEvents(): LinkEvents {
    return {
      up: (link) => {
        this.#events.notice(`link to node ${link.id} is up`);
        this.#clockTalk.tell(link);
        this.roster.tellPlaces();
        sendSubscribers(link, this.#events.pubsub.report());
        this.raft.peerReachable(link.id);
        this.touch();
      },
      down: (link) => {
        this.levels.linkDown(link.id);
        this.raft.peerUnreachable(link.id);
        this.touch();
      },
      frame: () => {},
      refusedAsRemoved: () => this.#wasRemoved(),
      log: (text) => this.#events.notice(text),
      refused: (text) => this.#events.notice(text),
    };
  }

  get isLeader(): boolean {
    return this.raft.role === 'leader';
  }
  get leader(): NodeId {
    return this.raft.leader;
  }
  /** Leadership has changed, and the server hears of it when this turn ends. */
  get isChanging(): boolean {
    return this.#leadership.isChanging;
  }
  get applied(): LogIndex {
    return this.#applier.applied;
  }
  /** Whether this node leads and has applied an entry of its own term: then its reads are current. */
  get servesReads(): boolean {
    const { applied } = this;
    return this.isLeader && applied >= this.raft.leadershipStart && !this.levels.isRising(applied);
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
    const { clusterId, self: from } = this;
    return { version: 2, clusterId, from, to, purpose, ...this.#address() };
  }

  /** This node has joined, but no other node has ever contacted it. */
  get isUnheard(): boolean {
    return this.raft.last === 0 && this.raft.configuration.members.length === 0;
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
    const refusal = this.raft.transfer(target);
    this.touch();
    return refusal;
  }

  /** Appends a client's command, if {@link servesReads} and {@link Raft.acceptsProposals}. */
  propose(proposal: Proposal, args: Args): LogIndex {
    const index = this.appender.command(proposal, args);
    this.turns.request();
    return index;
  }

  /** Appends a time entry now, because a read depends on it; returns its index. */
  proposeTime(): LogIndex {
    const index = this.appender.time();
    this.touch();
    return index;
  }

  #configurationApplied(configuration: Configuration, index: LogIndex): void {
    this.roster.applied(configuration, index);
    // The newest configuration decides who may receive snapshots: the one being applied may be
    // older than a node that is just being sent one.
    this.snapshots.senders.retain(this.raft.configuration.members);
    this.clock.retain(configuration.members);
    this.outcomes.retain(configuration.members);
    if (configuration.databases !== undefined) this.keyspace.resize(configuration.databases);
    const { change } = configuration;
    if (change !== null) this.#events.notice(`configuration: ${change.kind} node ${change.id}`);
    if (removedBy(change) === this.self) this.#removed = true;
    this.touch();
  }

  /** Handles a frame from another node's consensus link. False: the link must be closed. */
  receive(from: NodeId, frame: Frame): boolean {
    return this.#stopped || this.#reception.receive(from, frame);
  }

  /** Another node says that it is alive, but busy with a long command. */
  busy(from: NodeId): void {
    if (this.#stopped) return;
    this.#wake();
    this.liveness.busy(from);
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

  /** Something out of the ordinary happened: the end of this turn looks at everything. */
  touch(): void {
    this.turns.requestChores();
  }

  /**
   * Tells the core the time. A gap between two turns is longer than the timer allows only if this
   * node stood still: because of a long command, or because its machine stopped it.
   */
  #wake(): MonotonicMs {
    const now = this.#world.clock.monotonic();
    if (this.#settings.raftQuorumReads === 'lease') this.liveness.lease.look(now);
    const still = now - this.raft.now - this.#settings.raftPeriodicInterval;
    if (still > MIN_STANDSTILL) {
      this.raft.stoodStill(still);
      this.liveness.stoodStill(now);
    }
    this.raft.advanceTo(now);
    return now;
  }

  #turn(): void {
    const { raft } = this;
    const now = this.#wake();
    const hasChores = this.turns.takeChores(now);
    this.#events.turnBegins();
    if (now >= raft.deadline) raft.tick();
    if (hasChores) {
      this.liveness.renewSilentLinks(now);
      this.space.look(now);
    }
    this.#lead(now, hasChores);
    this.#events.collectReads();
    this.readIndexes.send();
    this.#performer.perform();
    this.#observe();
    this.#apply();
    if (hasChores) this.divergence.turn(now, this.applied);
    if (this.servesReads && !this.space.isStuck && this.levels.raise()) this.touch();
    this.#observe();
    if (hasChores) this.#tidyUp(now);
    this.#events.turnEnded();
    // Applying may have proposed entries, and reads may have requested barriers: send their effects
    // now. A later read must not share a barrier that has already been sent.
    this.#events.collectReads();
    if (hasChores || this.turns.isWanted) this.#performer.perform();
    this.turns.arm(this.#nextDeadline(now), now);
    if (this.#removed && !this.#stopped) this.#events.removed();
  }

  /** A leader's own entries: no-op, configurations and time. */
  #lead(now: MonotonicMs, hasChores: boolean): void {
    if (!this.isLeader) return;
    if (this.raft.needsNoop) this.appender.noop();
    if (hasChores && !this.space.isStuck) {
      this.membership.promoteReady();
      this.membership.followMoves();
    }
    if (this.#hasDeadlines() && this.raft.acceptsProposals && this.appender.timeIsDue(now)) {
      this.appender.time();
    }
  }

  /** Whether any key or blocked command may become due. */
  #hasDeadlines(): boolean {
    return this.waiters.count > 0 || this.keyspace.nextDeadline() !== undefined;
  }

  /** The chores that follow applying. */
  #tidyUp(now: MonotonicMs): void {
    const others = this.isLeader ? this.raft.progress() : [];
    this.store.evict(this.#settings.raftLogMaxCacheSize, this.applied, others);
    this.clock.applied(this.keyspace.clock);
    this.#clockTalk.turn(now, this.isLeader);
    this.#leadership.settleOutcomes(now, this.servesReads);
    this.levels.turn(now);
    this.repair.turn(now);
    this.snapshots.checkpoints.turn();
  }

  #apply(): void {
    const { commit } = this.raft;
    // Until then the store may hold an entry that the core has already replaced.
    assert(
      !this.raft.hasSteps,
      'entries are applied only when the store has all steps of the core',
    );
    if (this.snapshots.isLoading) return;
    this.#applyLoop.run(commit);
    this.readIndexes.applied(this.applied);
    this.#waits.applied(this.applied, (index) => this.raft.termAt(index));
  }

  #observe(): void {
    if (!this.#leadership.observe()) return;
    if (this.raft.needsNoop) this.appender.noop();
    this.touch();
  }

  /** When the next turn must come, at the latest. */
  #nextDeadline(now: MonotonicMs): number {
    const { raftPeriodicInterval } = this.#settings;
    let due = Math.min(this.raft.deadline, now + raftPeriodicInterval, this.space.deadline);
    due = Math.min(due, this.#leadership.outcomesDue);
    if (this.isLeader && this.#hasDeadlines()) {
      due = Math.min(due, now + TIME_ENTRY_INTERVAL);
    }
    return due;
  }

  /** Settings were changed at run time. */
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
    this.#performer.stop();
    this.#applyLoop.stop();
    this.peers.close();
    this.snapshots.stop((failed) => {
      this.store.log.close((error) => this.peers.removalNotices.close(() => done(error ?? failed)));
    });
  }
}
