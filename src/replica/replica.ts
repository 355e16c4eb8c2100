import { assert, fail } from '../base/assert.ts';
import {
  asNodeId,
  type LogIndex,
  type MonotonicMs,
  NO_NODE,
  type NodeId,
  type Term,
} from '../base/ids.ts';
import { Prng } from '../base/prng.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { type Configuration, type Member, removedBy } from '../raft/configuration.ts';
import { Raft } from '../raft/raft.ts';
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
import { Performer } from './performer.ts';
import { type Proposal, Proposals } from './proposals.ts';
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
  readonly proposals: Proposals = new Proposals();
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
  #role: Raft['role'] = 'follower';
  #leader: NodeId = NO_NODE;
  #term: Term;
  #removed = false;
  #stopped = false;
  /** When clients of a lost leadership are told that the outcome of their commands is unknown. */
  #outcomesDue: number = Number.POSITIVE_INFINITY;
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
    this.keys = () => ({ secret: setup.log.secret, password: setup.password() });
    this.store = new LogStore(setup.log, setup.replaceLog);
    const snapshot = setup.disk.stored?.meta ?? null;
    const restored = this.store.restore(snapshot === null ? null : pointOf(snapshot));
    this.#term = restored.hardState.term;
    this.raft = new Raft({
      self: this.self,
      options: raftOptions(setup.settings),
      random: new Prng(setup.world.random.uint32(), setup.world.random.uint32()),
      sizes: this.store,
      now: setup.world.clock.monotonic(),
      restored,
    });
    this.waiters = new Waiters(setup.keyspace.interests);
    this.clock = new LogClock(setup.world.clock, setup.keyspace.clock);
    const { raft, store, proposals, waiters, keyspace, clock, keys } = this;
    const parts = { raft, store, proposals, waiters, keyspace, clock, world: setup.world };
    const appended = (): void => this.touch();
    this.#applier = new Applier({
      ...parts,
      table: setup.table,
      applied: restored.commit,
      journal: new ApplyJournal(setup.settings, (text) => setup.events.notice(text)),
      onConfiguration: (configuration, index) => this.#configurationApplied(configuration, index),
      known: this.raft.last,
      events: setup.events,
    });
    const { world, settings } = setup;
    const hello: PeersSetup['hello'] = (to, purpose) => this.hello(to, purpose);
    this.peers = new Peers({ world, settings, store, hello, keys, events: this.#linkEvents() });
    this.#clockTalk = new ClockTalk(clock, this.peers, (text) => this.#events.warning(text));
    this.liveness = new Liveness({ raft, peers: this.peers, clock: world.clock, settings });
    this.turns = new Turns(world.timers, () => this.#turn());
    const again = (): void => this.turns.request();
    this.#applyLoop = new ApplyLoop({ world, applier: this.#applier, settings, again });
    this.appender = new Appender({ ...parts, settings: setup.settings });
    this.space = new LogSpace({ raft, store, ...setup });
    this.blocked = new BlockedCommands({ ...parts, appender: this.appender, appended });
    this.roster = new Roster(this.raft, this.peers);
    if (snapshot !== null) this.roster.restore(snapshot.configuration, usedIdsOf(snapshot));
    this.snapshots = this.#makeSnapshots(setup);
    const { appender, roster } = this;
    this.membership = new Membership({ raft, appender, roster, waits: this.#waits, appended });
    this.candidacy = new Candidacy({ raft, peers: this.peers, turns: this.turns, world });
    this.#reception = this.#makeReception();
    this.#performer = this.#makePerformer();
    this.roster.follow();
    this.snapshots.start();
    this.touch();
  }

  #makePerformer(): Performer {
    const { raft, store, peers, roster, snapshots, turns } = this;
    const events = this.#events;
    const wake = (): MonotonicMs => this.#wake();
    return new Performer({ raft, store, peers, roster, snapshots, turns, events, wake });
  }

  #makeReception(): Reception {
    const { raft, store, roster, snapshots, space, turns } = this;
    const parts = { raft, store, roster, snapshots, space, turns };
    return new Reception({
      ...parts,
      clockTalk: this.#clockTalk,
      events: this.#events,
      wake: () => this.#wake(),
      removed: () => this.#wasRemoved(),
    });
  }

  #makeSnapshots(setup: ReplicaSetup): Snapshots {
    const { raft, store, keyspace, waiters, clusterId } = this;
    const parts = { raft, store, keyspace, waiters, clusterId };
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
    this.#applier.applied = meta.index;
    // Their entries are in the snapshot, if ever committed, but this node does not know the outcome.
    this.proposals.abandon();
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
  get applied(): LogIndex {
    return this.#applier.applied;
  }
  /** Whether this node leads and has applied an entry of its own term: then its reads are current. */
  get servesReads(): boolean {
    return this.isLeader && this.applied >= this.raft.leadershipStart;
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
    this.#performer.perform();
    this.#observe();
    this.#apply();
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
    this.#settleOutcomes(now);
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
    this.#waits.applied(this.applied, (index) => this.raft.termAt(index));
  }

  /** Tells the server about changes of leadership, and limits how long clients of a lost one wait. */
  #observe(): void {
    const { role, leader, term } = this.raft;
    if (role === this.#role && leader === this.#leader && term === this.#term) return;
    const led = this.#role === 'leader';
    const ledTerm = this.#term;
    if (role !== this.#role) {
      this.#events.notice(`term ${term}: ${this.#role} becomes ${role}`);
    } else if (leader !== this.#leader && leader !== NO_NODE) {
      this.#events.notice(`term ${term}: following node ${leader}`);
    }
    this.#role = role;
    this.clock.leads = role === 'leader';
    this.#leader = leader;
    this.#term = term;
    if (led && (role !== 'leader' || term !== ledTerm)) {
      this.snapshots.senders.abandon();
      this.#waits.abandon(this.raft.commit);
      const { raftElectionHold } = this.#settings;
      const due = this.#world.clock.monotonic() + raftElectionHold;
      this.#outcomesDue = Math.min(this.#outcomesDue, due);
    }
    // Proposals that another leader has truncated meanwhile must not precede new ones.
    if (role === 'leader') {
      this.proposals.settle((index) => this.raft.termAt(index));
      this.roster.moves(this.self, this.#address());
    }
    this.#events.leadershipChanged();
    if (this.raft.needsNoop) this.appender.noop();
    this.touch();
  }

  /**
   * The next leader commits or replaces the entries of a lost leadership. This node sees which when
   * it applies that leader's entries, so its clients still get their replies.
   */
  #settleOutcomes(now: number): void {
    if (this.space.hasGivenUp && !this.proposals.isEmpty) this.proposals.abandon();
    if (this.proposals.isEmpty || this.servesReads) {
      this.#outcomesDue = Number.POSITIVE_INFINITY;
    } else if (now >= this.#outcomesDue) {
      this.#outcomesDue = Number.POSITIVE_INFINITY;
      this.proposals.abandon();
    }
  }

  /** When the next turn must come, at the latest. */
  #nextDeadline(now: MonotonicMs): number {
    const { raftPeriodicInterval } = this.#settings;
    let due = Math.min(this.raft.deadline, now + raftPeriodicInterval, this.space.deadline);
    due = Math.min(due, this.#outcomesDue);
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
    this.snapshots.stop((failed) => this.store.log.close((error) => done(error ?? failed)));
  }
}
