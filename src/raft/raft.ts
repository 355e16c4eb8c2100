import { assert, unreachable } from '../base/assert.ts';
import {
  advance,
  asNodeId,
  type LogIndex,
  type MonotonicMs,
  NO_NODE,
  type NodeId,
  type Term,
} from '../base/ids.ts';
import type { Prng } from '../base/prng.ts';
import {
  awaitsCommits,
  onCommitNotice,
  onCommitRequest,
  requestCommits,
} from './commit-notices.ts';
import { type Configuration, isReader } from './configuration.ts';
import type { Effects } from './effects.ts';
import {
  bootstrap,
  campaign,
  candidacyIsDurable,
  onTimeoutNow,
  onVoteRequest,
  onVoteResponse,
} from './election.ts';
import { limitFloor, raiseFloor, refill, releaseFloor, setKnownCommit } from './floor.ts';
import { acknowledge, onAppend, onHeartbeat } from './follower.ts';
import { advanceCommit, onAppendResponse, onHeartbeatResponse } from './leader.ts';
import { distrustClock, holdsLease, promiseAtStart } from './lease.ts';
import { linkIsDown, linkIsUp, nodeIsAlive, peerHasReconnected } from './links.ts';
import {
  appendConfiguration,
  promotable,
  type Refusal,
  refuseConfiguration,
} from './membership.ts';
import type { EntryBatch, Message } from './message.ts';
import type { Progress } from './progress.ts';
import { majority } from './quorum.ts';
import type { LogSizes, Position, RaftOptions, Restored } from './setup.ts';
import {
  compact,
  installSnapshot,
  offerSnapshot,
  type SnapshotPoint,
  type SnapshotVerdict,
  setLoading,
  snapshotSent,
} from './snapshot.ts';
import { expedite } from './spares.ts';
import { RaftState, type Role } from './state.ts';
import { endTurn, nextDeadline, stoodStill, tick } from './timers.ts';
import {
  onReplayNotice,
  preferredSuccessor,
  resign,
  setReplaying,
  startTransfer,
  type TransferRefusal,
} from './transfer.ts';

/**
 * One node of a Raft group: pure, synchronous, driven by calls and read by {@link takeEffects}.
 *
 * The shell's duties, in this order each turn: set the time ({@link advanceTo}); deliver messages,
 * proposals and reads; take the effects; queue every persist in order; send every message; apply
 * entries up to {@link commit}; and, when disks answer, call {@link persisted}. All effects can
 * start at once: the core holds back whatever must wait for a disk.
 */
export class Raft {
  readonly #raft: RaftState;

  constructor(setup: {
    readonly self: NodeId;
    readonly options: RaftOptions;
    readonly random: Prng;
    readonly sizes: LogSizes;
    readonly now: MonotonicMs;
    readonly restored: Restored;
  }) {
    this.#raft = new RaftState(setup);
    releaseFloor(this.#raft);
    // No other node could be elected: there is nothing to wait for.
    if (this.#raft.isOnlyVoter && this.floor === null) this.#raft.electionDeadline = setup.now;
    else promiseAtStart(this.#raft);
  }

  get now(): MonotonicMs {
    return this.#raft.now;
  }
  get electionTimeout(): number {
    return this.#raft.options.electionTimeout;
  }
  get self(): NodeId {
    return this.#raft.self;
  }
  get role(): Role {
    return this.#raft.role;
  }
  get roleCause(): string {
    return this.#raft.roleCause;
  }
  get term(): Term {
    return this.#raft.term;
  }
  get vote(): NodeId {
    return this.#raft.vote;
  }
  /** Leader of `term`; 0 if unknown. */
  get leader(): NodeId {
    return this.#raft.leader;
  }
  get commit(): LogIndex {
    return this.#raft.commit;
  }
  get last(): LogIndex {
    return this.#raft.log.last;
  }
  /** First entry still in the log; `last + 1` if there is none. */
  get firstIndex(): LogIndex {
    return this.#raft.log.first;
  }
  get durable(): LogIndex {
    return this.#raft.durable;
  }
  /** Where the log ended before it was damaged, or null if it has lost nothing. */
  get floor(): Position | null {
    return this.#raft.floor;
  }
  /** This node leads, or has heard its leader lately. */
  get trustsLeader(): boolean {
    return this.#raft.trustsLeader;
  }
  /** Term and vote are on disk. Only then may a snapshot be made durable. */
  get hardStateIsDurable(): boolean {
    return this.#raft.hardStateIsDurable;
  }
  /** The newest configuration in the log, which is in force. */
  get configuration(): Configuration {
    return this.#raft.configuration;
  }
  /** The index of that configuration's entry, or 0 if there is none. */
  get configurationIndex(): LogIndex {
    return this.#raft.configurations.newestIndex;
  }
  /** All node ids in configuration entries after `index`. */
  idsAfter(index: LogIndex): NodeId[] {
    const { configurations, log } = this.#raft;
    return configurations.between(index, log.last).flatMap(({ configuration }) => {
      const ids = configuration.members.map(({ id }) => id);
      return configuration.change === null ? ids : [...ids, configuration.change.id];
    });
  }
  get committedConfiguration(): Configuration {
    return this.#raft.committedConfiguration;
  }
  /** First entry of the current leadership; reads wait until it is applied. */
  get leadershipStart(): LogIndex {
    return this.#raft.leadershipStart;
  }
  get transferTarget(): NodeId {
    return this.#raft.transferTarget;
  }
  /** Every read barrier up to this one is confirmed. */
  get readConfirmed(): number {
    return this.#raft.readConfirmed;
  }

  /**
   * Whether this leader may answer reads without a barrier, as no other node leads. `time` is that of the
   * clock after the read has arrived, not {@link now}.
   */
  holdsLease(time: MonotonicMs): boolean {
    return holdsLease(this.#raft, time);
  }

  /** The clock may have stood still, so leases from before prove nothing. */
  distrustClock(): void {
    distrustClock(this.#raft);
  }

  /** Whether `id` is a witness, as far as this log tells. */
  isWitness(id: NodeId): boolean {
    return this.#raft.configurations.isWitness(id);
  }

  termAt(index: LogIndex): Term | undefined {
    return this.#raft.log.term(index);
  }

  /** The leader's view of the other nodes. */
  progress(): IterableIterator<Progress> {
    return this.#raft.progress.values();
  }

  progressOf(id: NodeId): Progress | undefined {
    return this.#raft.progress.get(id);
  }

  /** The leader's view of the other nodes that are neither witnesses nor readers. */
  dataProgress(): Progress[] {
    const all = [...this.progress()];
    return all.filter(({ id }) => !this.isWitness(id) && !isReader(this.configuration, id));
  }

  advanceTo(now: MonotonicMs): void {
    if (now > this.#raft.now) this.#raft.now = now;
  }

  /** Latest time for the next call of {@link tick}. */
  get deadline(): MonotonicMs {
    return nextDeadline(this.#raft);
  }

  tick(): void {
    tick(this.#raft);
  }

  step(message: Message): void {
    dispatch(this.#raft, message);
  }

  /** Whether this node may append a client's entry now. */
  get acceptsProposals(): boolean {
    const raft = this.#raft;
    return (
      raft.role === 'leader' &&
      raft.transferTarget === NO_NODE &&
      raft.log.last >= raft.leadershipStart &&
      !raft.isWitness
    );
  }

  /** A new leader must begin its term with a no-op ({@link propose}). */
  get needsNoop(): boolean {
    return this.#raft.role === 'leader' && this.#raft.log.last < this.#raft.leadershipStart;
  }

  /** Appends one entry in the current term and returns its index. Leader only. */
  propose(): LogIndex {
    const index = advance(this.#raft.log.last, 1);
    this.#raft.appendOwn(index);
    return index;
  }

  /** Why this configuration cannot be proposed; null if it can. */
  refuseConfiguration(next: Configuration): Refusal | null {
    return refuseConfiguration(this.#raft, next);
  }

  /** Appends a configuration that {@link refuseConfiguration} allows and returns its index. */
  proposeConfiguration(next: Configuration): LogIndex {
    appendConfiguration(this.#raft, next);
    return this.#raft.log.last;
  }

  /** A learner that has caught up and should now be promoted to voter; 0: none. */
  get promotable(): NodeId {
    return promotable(this.#raft);
  }

  /**
   * Makes the first node of a new cluster the leader of term 1. The shell then proposes a no-op and
   * the configuration with only this node.
   */
  bootstrap(): void {
    bootstrap(this.#raft);
  }

  /** Requests a read barrier; confirmed when {@link readConfirmed} reaches the number returned. */
  readIndex(): number {
    assert(this.#raft.role === 'leader', 'only a leader gives read barriers');
    this.#raft.readSequence++;
    return this.#raft.readSequence;
  }

  /** Clients of this follower wait for commits (SPEC, R15). Returns whether there is new output. */
  awaitCommits(): boolean {
    return requestCommits(this.#raft);
  }

  get awaitsCommits(): boolean {
    return awaitsCommits(this.#raft);
  }

  /** A client of this leader waits for all nodes, including the spared ones (SPEC, R12). */
  expedite(): void {
    expedite(this.#raft);
  }

  /** Whether a read needs no barrier, because node `from` was still in `term` after it began (SPEC, R14). */
  isConfirmedBy(from: NodeId, term: Term): boolean {
    const raft = this.#raft;
    if (raft.role !== 'leader' || term !== raft.term) return false;
    let voters = 0;
    let confirming = 0;
    for (const { id, voting } of raft.configuration.members) {
      if (!voting) continue;
      voters++;
      if (id === from || id === raft.self) confirming++;
    }
    return confirming >= majority(voters);
  }

  /** Steps of the disk queue up to `sequence` are durable. */
  persisted(sequence: number): void {
    onPersisted(this.#raft, sequence);
  }

  /** The link to `id` is up again: while it lasts, messages arrive, and in order. */
  peerReachable(id: NodeId): void {
    linkIsUp(this.#raft, id);
  }

  /** `id` has opened a new link to this node: what it sent before may not have arrived. */
  peerConnected(id: NodeId): void {
    peerHasReconnected(this.#raft, id);
  }

  /** Part of a long message from `id` has arrived, or a notice that it is busy. */
  peerIsAlive(id: NodeId): void {
    nodeIsAlive(this.#raft, id);
  }

  /**
   * This node has stood still for this many ms. Messages that arrived meanwhile may still be
   * unread, so the silence of other nodes does not count.
   */
  stoodStill(milliseconds: number): void {
    stoodStill(this.#raft, milliseconds);
  }

  /**
   * The link to `id` broke: recent messages may not have arrived. `isPlanned`: this node has closed a
   * working link to open another, which is no sign that a leader has failed.
   */
  peerUnreachable(id: NodeId, isPlanned: boolean = false): void {
    linkIsDown(this.#raft, id, isPlanned);
  }

  /** Starts an election without a pre-vote (RAFT.TIMEOUT_NOW). */
  campaign(): void {
    campaign(this.#raft, 'operator');
  }

  /** Starts a leader transfer to `target`. Returns why that is not possible, or null. */
  transfer(target: NodeId): TransferRefusal | null {
    return startTransfer(this.#raft, target);
  }

  /** Stops leading at once, if this node leads. */
  resign(cause: string): void {
    resign(this.#raft, cause);
  }

  /** The best target for a transfer; 0: none. */
  get bestSuccessor(): NodeId {
    return preferredSuccessor(this.#raft);
  }

  /** Says, in every turn, whether this node replays (SPEC, V13). Returns whether there is new output. */
  setReplaying(on: boolean): boolean {
    return setReplaying(this.#raft, on);
  }

  /** Whether this node leads, and follower `id` says that it replays. */
  isReplaying(id: NodeId): boolean {
    return this.#raft.progress.get(id)?.isReplaying(this.now) === true;
  }

  /** Test hook: changes whether another node votes, in this node's view only. */
  overrideVoting(id: NodeId, voting: boolean): boolean {
    return this.#raft.configurations.overrideVoting(id, voting);
  }

  /** Entries up to `base` are in a durable snapshot here, and no longer in the log. */
  compacted(base: LogIndex): void {
    compact(this.#raft, base);
  }

  /** Whether this node needs a snapshot. `term` is the one that its sender claims to lead. */
  offerSnapshot(snapshot: SnapshotPoint, term: Term): SnapshotVerdict {
    return offerSnapshot(this.#raft, snapshot, term);
  }

  /** The snapshot has replaced the log and the state: both now begin after it. */
  installSnapshot(snapshot: SnapshotPoint): void {
    installSnapshot(this.#raft, snapshot);
  }

  /** Sending a snapshot to `id` has ended; the node now has everything up to `index`; 0: it failed. */
  snapshotSent(id: NodeId, index: LogIndex): void {
    snapshotSent(this.#raft, id, index);
  }

  /** The leader of `end.term` has told this process where its log ends. */
  limitFloor(end: Position): void {
    limitFloor(this.#raft, end);
  }

  /** A leader says that this node has acknowledged this entry. */
  raiseFloor(acknowledged: Position): void {
    raiseFloor(this.#raft, acknowledged);
  }

  /** No log that ends before this entry is elected. */
  set knownCommit(commit: Position | null) {
    setKnownCommit(this.#raft, commit);
  }

  /** Without a leader: takes entries whose chain follows this log. False: they are refused. */
  refill(batch: EntryBatch): boolean {
    return refill(this.#raft, batch);
  }

  /** Whether the state is being loaded; meanwhile this node does not campaign. */
  set loading(on: boolean) {
    setLoading(this.#raft, on);
  }

  /** Applies changed timeouts and windows. */
  configure(options: RaftOptions): void {
    Object.assign(this.#raft.options, options);
  }

  /** Whether {@link takeEffects} has disk steps that the shell does not know yet. */
  get hasSteps(): boolean {
    return this.#raft.disk.steps.length > 0;
  }

  /** Whether {@link takeEffects} has anything new. */
  get hasOutput(): boolean {
    const raft = this.#raft;
    if (this.hasSteps || raft.messages.length > 0 || raft.snapshots.length > 0) return true;
    return raft.forgotten.length > 0;
  }

  /** What to do now; everything is returned once. Call at the end of each turn. */
  takeEffects(): Effects {
    endTurn(this.#raft);
    return this.#raft.takeEffects();
  }
}

export function nodeIdFromRandom(bits: number): NodeId {
  return asNodeId(bits & 0x7fffffff || 1);
}

/** The disk has everything up to step `sequence`: continues what waited for it. */
function onPersisted(raft: RaftState, sequence: number): void {
  const durable = raft.durable;
  raft.markPersisted(sequence);
  releaseFloor(raft);
  if (raft.hardStateIsDurable) candidacyIsDurable(raft);
  if (raft.role === 'leader') {
    raft.gathering.stored(raft.now, raft.durable);
    advanceCommit(raft);
  } else if (raft.durable > durable) acknowledge(raft);
}

/** Passes an incoming message to its handler. */
function dispatch(raft: RaftState, message: Message): void {
  assert(message.to === raft.self, 'a message reaches the node it was sent to');
  switch (message.kind) {
    case 'vote-request':
      onVoteRequest(raft, message);
      break;
    case 'vote-response':
      onVoteResponse(raft, message);
      break;
    case 'append':
      onAppend(raft, message);
      break;
    case 'append-response':
      onAppendResponse(raft, message);
      break;
    case 'heartbeat':
      onHeartbeat(raft, message);
      break;
    case 'heartbeat-response':
      onHeartbeatResponse(raft, message);
      break;
    case 'timeout-now':
      onTimeoutNow(raft, message);
      break;
    case 'commit-request':
      onCommitRequest(raft, message);
      break;
    case 'replay-notice':
      onReplayNotice(raft, message);
      break;
    case 'commit-notice':
      onCommitNotice(raft, message);
      break;
    default:
      unreachable(message);
  }
}
