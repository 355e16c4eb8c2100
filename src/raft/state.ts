import { assert } from '../base/assert.ts';
import {
  after,
  type LogIndex,
  type MonotonicMs,
  NO_INDEX,
  NO_NODE,
  type NodeId,
  previousIndex,
  type Term,
} from '../base/ids.ts';
import type { Prng } from '../base/prng.ts';
import { type Configuration, voterIds } from './configuration.ts';
import { Configurations } from './configurations.ts';
import { DiskQueue } from './disk-queue.ts';
import type { Effects, Forgotten } from './effects.ts';
import { Gathering } from './gathering.ts';
import type { EntryBatch, Message } from './message.ts';
import { Pacer } from './pacing.ts';
import { Progress } from './progress.ts';
import type { LogSizes, Position, RaftOptions, Restored } from './setup.ts';
import type { TermIndex } from './term-index.ts';

/** Who wants an election although there is a leader. */
export type Requester = 'leader' | 'operator';

/** Election timeouts by which a witness waits longer for a leader, so that others campaign first. */
const WITNESS_DELAY = 2;

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/**
 * All state of the core, with the few operations that every part needs. The rules are in
 * election.ts, leader.ts, follower.ts and their neighbours; raft.ts is the public interface.
 */
export class RaftState {
  readonly self: NodeId;
  readonly options: RaftOptions;
  readonly random: Prng;
  readonly sizes: LogSizes;
  now: MonotonicMs;

  role: Role = 'follower';
  /** Why the role was last set, for the log. No rule reads it. */
  roleCause = '';
  /** Never falls (SPEC, S1). */
  term: Term;
  /** This node's vote in `term`; cleared only with a new term (SPEC, S2). */
  vote: NodeId;
  leader: NodeId = NO_NODE;
  readonly log: TermIndex;
  /** Invariant: commit ≤ log.last; never falls (SPEC, S3). */
  commit: LogIndex;
  /** Everything up to here is on this node's disk. Invariant: durable ≤ log.last. */
  durable: LogIndex;
  /**
   * Up to here, the log is known to equal that of this term's leader; 0 until the leader has sent
   * something that fits. Kept through a failed campaign: a term has only one leader.
   */
  matched: LogIndex = NO_INDEX;
  readonly configurations: Configurations;
  /** Where the log ended before it was damaged, or null if it has lost nothing (SPEC, D1). */
  floor: Position | null;
  /** An entry that is known to be committed, although this log may lack it (SPEC, D8). */
  knownCommit: Position | null = null;

  electionDeadline: MonotonicMs;
  /** When the leader was last heard from; votes are refused for a while after that. */
  leaderHeard: MonotonicMs;
  /** The link to the leader broke: this node no longer waits for it. */
  leaderLost = false;
  /** Until then this node elects nobody: it has promised that to a leader (SPEC, R11). */
  promisedUntil: MonotonicMs;
  /** Follower: its last commit request; null if that may have been lost (SPEC, R15). */
  commitRequest: { readonly term: Term; readonly at: MonotonicMs } | null = null;
  votes: Map<NodeId, boolean> = new Map();
  /** Who requested the current election: it need not wait for the leader to fall silent. */
  transferElection: Requester | null = null;

  progress: Map<NodeId, Progress> = new Map();
  /** Nodes to which the shell has no link at the moment. */
  readonly unreachable: Set<NodeId> = new Set();
  heartbeatDeadline: MonotonicMs;
  /** The quorum check has its own deadline, because a stream of reads keeps postponing the heartbeat's. */
  quorumDeadline: MonotonicMs;
  /** Index of the first entry of this leadership. */
  leadershipStart: LogIndex = NO_INDEX;
  transferTarget: NodeId = NO_NODE;
  transferDeadline: MonotonicMs;
  /** When to announce a commit that no other message has carried; null: none is pending. */
  commitNoticeDeadline: MonotonicMs | null = null;
  timeoutNowSent = false;
  /** Leader: it has told another node to campaign, in this term. */
  hasNamedSuccessor = false;
  /** Leader: leases that end before this prove nothing. */
  distrustedUntil: MonotonicMs;

  /** Read barriers: the newest one requested, announced to the others, and confirmed. */
  readSequence = 0;
  readAnnounced = 0;
  readConfirmed = 0;
  readonly readPacer: Pacer = new Pacer();
  /** Leader: the ms in which a majority has lately answered at best; 0 until that is known. */
  quorumRoundTrip = 0;
  /** When spared nodes were last asked, or the others had last confirmed every read without them. */
  sparedSince: MonotonicMs;
  /** The read barrier of the last heartbeat that went to all nodes. */
  readBroadcast = 0;
  /** Leader: when to resume postponed work; null: there is none. */
  wakeDeadline: MonotonicMs | null = null;

  /** Leader: decides when new entries leave as a batch. Each leadership starts with a new one. */
  gathering: Gathering = new Gathering();

  readonly disk: DiskQueue = new DiskQueue();
  messages: Message[] = [];
  removed: NodeId[] = [];
  forgotten: Forgotten[] = [];
  /** Nodes found to need a snapshot since the shell last asked. */
  snapshots: NodeId[] = [];
  /** The state up to `commit` is not loaded yet, so this node must not lead. */
  isLoading = false;
  /** Whether this node has much to apply (SPEC, V13), and when it last told its leader. */
  isReplaying = false;
  replayToldAt: number = Number.NEGATIVE_INFINITY;
  /** Leader: when the commit index last rose. */
  committedAt: number = Number.NEGATIVE_INFINITY;
  transferFailed = false;
  /** First own entry that is in no persist step yet; beyond the end of the log if there is none. */
  #ownFirst: LogIndex;

  constructor(setup: {
    readonly self: NodeId;
    readonly options: RaftOptions;
    readonly random: Prng;
    readonly sizes: LogSizes;
    readonly now: MonotonicMs;
    readonly restored: Restored;
  }) {
    this.self = setup.self;
    this.options = setup.options;
    this.random = setup.random;
    this.sizes = setup.sizes;
    this.now = setup.now;
    this.term = setup.restored.hardState.term;
    this.vote = setup.restored.hardState.vote;
    this.log = setup.restored.log;
    this.commit = setup.restored.commit;
    this.durable = this.log.last;
    this.floor = setup.restored.floor ?? null;
    this.configurations = new Configurations(setup.restored.configurations);
    this.#ownFirst = (this.log.last + 1) as LogIndex;
    this.heartbeatDeadline = this.now;
    this.quorumDeadline = this.now;
    this.transferDeadline = this.now;
    this.sparedSince = this.now;
    this.leaderHeard = (this.now - setup.options.electionTimeout) as MonotonicMs;
    this.electionDeadline = this.now;
    this.promisedUntil = this.now;
    this.distrustedUntil = this.now;
    this.resetElectionTimer();
  }

  /** The configuration in force: the newest in the log (effective on append). */
  get configuration(): Configuration {
    return this.configurations.newest;
  }

  /** The newest committed configuration. */
  get committedConfiguration(): Configuration {
    return this.configurations.at(this.commit);
  }

  /**
   * A node whose removal may not be committed must go on campaigning: it may be the only one with
   * the entries that the old majority, itself included, needs (§4.2.2; SPEC, C6).
   */
  get mayCampaign(): boolean {
    if (this.isLoading || this.floor !== null || this.lacksKnownCommit) return false;
    if (voterIds(this.configuration).length === 0) return false;
    return this.configurations.isVoterSince(this.commit, this.self);
  }

  get lacksKnownCommit(): boolean {
    const { knownCommit: known, log } = this;
    return known !== null && (log.lastTerm - known.term || log.last - known.index) < 0;
  }

  /** Whether this node has a live leader, so that an election would only disrupt (§4.2.3). */
  get trustsLeader(): boolean {
    if (this.role === 'leader') return true;
    return !this.leaderLost && this.now < this.leaderHeard + this.options.electionTimeout;
  }

  get isWitness(): boolean {
    return this.configurations.isWitness(this.self);
  }

  get isOnlyVoter(): boolean {
    const voters = voterIds(this.configuration);
    return voters.length === 1 && voters[0] === this.self;
  }

  resetElectionTimer(): void {
    const timeout = this.options.electionTimeout;
    const least = this.isWitness ? (1 + WITNESS_DELAY) * timeout : timeout;
    const wait = least + this.random.below(timeout);
    // A replaying node campaigns last, but within 2T, so a group in which all replay is not much slower.
    const isLast = this.isReplaying && !this.isWitness;
    this.electionDeadline = after(this.now, isLast ? 2 * timeout - (wait - least) / 8 : wait);
  }

  /** Elects nobody for this many ms. */
  promiseFor(milliseconds: number): void {
    const until = after(this.now, milliseconds);
    if (until > this.promisedUntil) this.promisedUntil = until;
  }

  /** Leader: another node is told to campaign, so leases prove nothing in this term any more. */
  nameSuccessor(id: NodeId): void {
    this.hasNamedSuccessor = true;
    this.send({ kind: 'timeout-now', from: this.self, to: id, term: this.term });
  }

  /** Leader: there is work to do at `time` at the latest. */
  wakeAt(time: MonotonicMs): void {
    if (this.wakeDeadline === null || time < this.wakeDeadline) this.wakeDeadline = time;
  }

  /** Leader: starts to track the progress of another node. */
  track(id: NodeId): void {
    const progress = new Progress(id, this.log.last, this.now);
    progress.connected = !this.unreachable.has(id);
    this.progress.set(id, progress);
  }

  send(message: Message): void {
    this.messages.push(message);
  }

  /** Sends a message that attests the current term or vote, but not before they are durable. */
  sendWhenHardStateDurable(message: Message): void {
    if (this.hardStateIsDurable) this.messages.push(message);
    else this.disk.hold(message);
  }

  get hardStateIsDurable(): boolean {
    return this.disk.hardStateIsDurable;
  }

  /** Term or vote has changed and must reach the disk. */
  persistHardState(): void {
    this.flush();
    this.#persist({ truncateFrom: NO_INDEX, batch: null, first: 1, last: 0 });
    this.disk.hardStateChanged();
  }

  /** Appends own entries up to `last` in the current term; {@link flush} queues them for the disk. */
  appendOwn(last: LogIndex): void {
    assert(this.role === 'leader', 'only a leader appends of its own accord');
    this.log.append(last, this.term);
  }

  /** Appends entries received from the leader, from `first` of the batch on. */
  appendForeign(batch: EntryBatch, first: LogIndex): void {
    this.flush();
    const truncateFrom = first <= this.log.last ? first : NO_INDEX;
    if (truncateFrom !== NO_INDEX) this.#truncate(first);
    for (let i = 0; i < batch.runs.length; i++) {
      const run = batch.runs[i];
      const next = batch.runs[i + 1];
      const last = next === undefined ? batch.last : previousIndex(next.first);
      if (run !== undefined && last > this.log.last) this.log.append(last, run.term);
    }
    for (const entry of batch.configurations) {
      if (entry.index >= first) this.configurations.append(entry);
    }
    this.#ownFirst = (this.log.last + 1) as LogIndex;
    this.#persist({ truncateFrom, batch, first, last: batch.last });
  }

  /** The log restarts after an entry of a snapshot; all pending disk steps count as done. */
  beginAfter(index: LogIndex, term: Term): void {
    assert(index > this.commit, 'a state never goes back');
    assert(this.disk.steps.length === 0, 'the shell knows all steps that concern the old log');
    this.log.reset(index, term);
    this.dropAppends(Number.POSITIVE_INFINITY);
    this.commit = index;
    this.durable = index;
    this.#ownFirst = (index + 1) as LogIndex;
    this.disk.truncated(index);
    // The new log was created with the current term and vote, and is complete.
    this.markPersisted(this.disk.newest);
    // What is committed is in the log of every later leader (SPEC, S6).
    this.matched = index;
  }

  /**
   * Drops unsent appends that begin at or before `last`, and all later ones to the same nodes, which it
   * returns.
   */
  dropAppends(last: number): ReadonlySet<NodeId> {
    const to = new Set<NodeId>();
    this.messages = this.messages.filter((message) => {
      if (message.kind !== 'append') return true;
      if (message.first <= last) to.add(message.to);
      return !to.has(message.to);
    });
    return to;
  }

  #truncate(from: LogIndex): void {
    assert(from > this.commit, 'committed entries are never truncated');
    this.log.truncate(from);
    // Appends made earlier in this turn, as leader, refer to entries that are now gone (SPEC, L7).
    this.dropAppends(Number.POSITIVE_INFINITY);
    const last = previousIndex(from);
    if (this.durable > last) this.durable = last;
    this.disk.truncated(last);
    this.configurations.truncate(from);
  }

  /** Leader: entries after this one are still gathering, and are neither sent nor stored (SPEC, R13). */
  get released(): LogIndex {
    return this.options.gathers ? previousIndex(this.#ownFirst) : this.log.last;
  }

  /** Makes own entries appended since the last call one step of the disk queue. */
  flush(): void {
    if (this.#ownFirst > this.log.last) return;
    const first = this.#ownFirst;
    this.#ownFirst = (this.log.last + 1) as LogIndex;
    this.#persist({ truncateFrom: NO_INDEX, batch: null, first, last: this.log.last });
  }

  #persist(step: {
    readonly truncateFrom: LogIndex;
    readonly batch: EntryBatch | null;
    readonly first: number;
    readonly last: number;
  }): void {
    this.disk.push(
      {
        hardState: { term: this.term, vote: this.vote },
        truncateFrom: step.truncateFrom,
        batch: step.batch,
        first: step.first as LogIndex,
        last: step.last as LogIndex,
      },
      this.log.last,
    );
  }

  /** All steps up to `sequence` are durable. */
  markPersisted(sequence: number): void {
    const durable = this.disk.complete(sequence);
    if (durable > this.durable) this.durable = durable;
    assert(this.durable <= this.log.last, 'what is durable is in the log');
    // Messages about an older term no longer matter.
    for (const message of this.disk.released()) {
      if (message.term >= this.term) this.messages.push(message);
    }
  }

  /** Everything collected since the last call. */
  takeEffects(): Effects {
    if (this.role !== 'leader' || !this.options.gathers) this.flush();
    const { messages, snapshots, removed, forgotten, transferFailed } = this;
    const effects: Effects = {
      persists: this.disk.steps,
      messages,
      snapshots,
      removed,
      forgotten,
      transferFailed,
    };
    this.disk.steps = [];
    this.messages = [];
    this.snapshots = [];
    this.removed = [];
    this.forgotten = [];
    this.transferFailed = false;
    return effects;
  }
}
