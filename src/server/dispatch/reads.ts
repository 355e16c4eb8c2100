import { fail } from '../../base/assert.ts';
import {
  asUnixMs,
  type LogIndex,
  maxIndex,
  NO_INDEX,
  NO_NODE,
  type UnixMs,
} from '../../base/ids.ts';
import { OUTAGE_TEXTS } from '../../base/protocol-texts.ts';
import type { DataCommand, KeySpec } from '../../commands/command.ts';
import { getKeys } from '../../commands/key-positions.ts';
import { notRun } from '../../commands/two-phase.ts';
import type { Settings } from '../../config/settings.ts';
import { interruption } from '../../replica/outcomes/interruption.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';
import type { Access } from '../access/access.ts';
import { NO_LEADER, NOT_RUN_HERE } from '../errors.ts';
import { holdHasEnded } from '../node/hold-time.ts';
import { redirect } from '../node/redirect.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { ProxyClient } from '../proxy/client.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { REPLY_OF_READ, REPLY_READY } from '../session/reply-state.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { storedBy } from './copies.ts';
import type { NodeFacts } from './facts.ts';
import { ReadRunner, type ReadRunnerHost } from './read-runner.ts';
import { routeOf, slotOf } from './redirect-slot.ts';

const NO_QUORUM = new ErrorReply(`TIMEOUT ${OUTAGE_TEXTS.noQuorum}`);

interface Parts
  extends ReadRunnerHost,
    Pick<Shared, 'events' | 'config' | 'settings' | 'clients' | 'services'> {
  readonly facts: Pick<NodeFacts, 'evictor'>;
  readonly proxy: Pick<ProxyClient, 'forward'>;
  readonly access: Pick<Access, 'refuseLate' | 'restricts'>;
  readonly pubsub: Pick<Exchange, 'attach' | 'publish'>;
}

interface Parked {
  readonly session: Session;
  readonly since: number;
}

/** Makes reads linearizable. Those of one turn share a barrier: a check that this node still leads. */
export class Reads {
  readonly #world: World;
  readonly #host: Parts;
  #attached: { readonly replica: Replica; readonly runner: ReadRunner } | null = null;
  /** The barrier of this turn, or 0 until a read needs one. */
  #barrier = 0;
  /** The entry that was appended in this turn to expire keys before a read sees them. */
  #timeIndex: LogIndex = NO_INDEX;
  #time: UnixMs = asUnixMs(0);
  /** Sessions with waiting reads. */
  #waiting: Set<Session> = new Set();
  /** The session that was added last. A pipeline would otherwise add it again for each read. */
  #lastWaiting: Session | null = null;
  /** Sessions whose reads lost their leader: they have had no effect yet, so they can still be served. */
  #parked: Parked[] = [];
  #wasStalled = false;
  /** The number of reads that this node has accepted as a follower. */
  onFollower = 0;

  constructor(host: Parts) {
    this.#world = host.world;
    this.#host = host;
    host.events.tick.add(() =>
      this.#expireParked(NO_LEADER, (waited) =>
        holdHasEnded(this.#attached?.replica ?? null, host.settings, waited),
      ),
    );
    host.events.turnEnded.add((replica) => {
      this.progressed();
      if (replica.servesReads) this.#resumeParked(replica);
      else this.#moveStalled(replica);
    });
    host.events.readsConfirmed.add(() => this.progressed());
    host.events.leadershipChanged.add((replica) => {
      if (!replica.isLeader) this.#leaveTo(replica);
    });
    host.events.memberTick.add((replica) => this.#moveStalled(replica));
  }

  attach(replica: Replica): void {
    this.#host.pubsub.attach(replica.keyspace);
    replica.keyspace.storedBy = () => {
      replica.expedite();
      return storedBy(replica, this.#host.config);
    };
    this.#attached = { replica, runner: new ReadRunner(replica, this.#host) };
  }

  get runner(): ReadRunner {
    return (this.#attached ?? fail('only a node with a dataset reads')).runner;
  }

  /** `hasArrived`: the command has just come, so its sender may have confirmed this leader. */
  #takeBarrier(
    replica: Replica,
    pending: PendingReply,
    how: Settings['raftQuorumReads'],
    hasArrived = true,
  ): void {
    const quorum = how !== 'no';
    const isConfirmed =
      (hasArrived && pending.session.remote?.confirmsLeader === true) ||
      (how === 'lease' && replica.liveness.lease.isHeld);
    if (isConfirmed || !quorum) {
      const time = replica.clock.read();
      // More keys may have expired by now than the time entry of an earlier read has deleted.
      if (time !== this.#time) this.#timeIndex = NO_INDEX;
      this.#time = time;
    } else if (this.#barrier === 0) {
      this.#barrier = replica.raft.readIndex();
      this.#time = replica.clock.read();
      replica.turns.requestForCore();
    }
    pending.barrier = quorum && !isConfirmed ? this.#barrier : 0;
  }

  /** Gives a read on the leader its barrier. */
  prepare(
    pending: PendingReply,
    command: DataCommand,
    args: Args,
    how: Settings['raftQuorumReads'],
  ): void {
    if (this.#attached === null) return;
    const { replica } = this.#attached;
    const quorum = how !== 'no';
    this.#takeBarrier(replica, pending, how);
    pending.time = this.#time;
    pending.index = maxIndex(quorum ? lastVisible(replica) : NO_INDEX, pending.session.lastWrite);
    if (pending.session.tracking !== null) {
      // As in Redis, the client gets the invalidations for evictions by its last write before this reply.
      pending.index = maxIndex(
        pending.index,
        this.#host.facts.evictor.lastEntry(replica.raft.term),
      );
    }
    // Settings reach a search through the log, as they do a write.
    const maySearch = command.usesIndex !== undefined || command.runsOthers === true;
    if (maySearch && replica.raft.acceptsProposals && !replica.space.isStuck)
      pending.index = maxIndex(pending.index, replica.appender.announceLimits());
    pending.route = routeOf(command, args, pending.request);
    if (!this.#seesDue(command, args, pending.db, this.#time)) return;
    if (!replica.raft.acceptsProposals || replica.space.isStuck) {
      // No time entry can be appended, so the read sees the dataset at the log's own time.
      pending.time = asUnixMs(0);
      return;
    }
    if (this.#timeIndex === NO_INDEX) this.#timeIndex = replica.proposeTime();
    pending.index = maxIndex(pending.index, this.#timeIndex);
  }

  /** Gives its barrier to a command that has just run on all that is committed. */
  prepareEarly(pending: PendingReply, command: DataCommand, args: Args): void {
    if (this.#attached === null) return;
    // Whoever accepts stale reads, or relies on clocks for them, has not done so for writes.
    const how = command.kind === 'write' ? 'yes' : this.#host.settings.raftQuorumReads;
    this.#takeBarrier(this.#attached.replica, pending, how);
    pending.route = routeOf(command, args, pending.request);
  }

  /** Gives a read that has waited for long another barrier. */
  renewBarrier(replica: Replica, pending: PendingReply): void {
    this.#takeBarrier(replica, pending, this.#host.settings.raftQuorumReads, false);
  }

  /** Whether the session's waiting reads could all run now, but for their barriers. */
  mayRunEarly({ pending, replies }: Session): boolean {
    if (pending === 0 || this.#attached === null) return true;
    const { applied, keyspace } = this.#attached.replica;
    const { hasLocks } = keyspace.crossGroup.ledger;
    const mayRun = ({ state, index, barrier }: PendingReply): boolean =>
      state === REPLY_READY ||
      (state === REPLY_OF_READ && index <= applied && Number.isFinite(barrier) && !hasLocks);
    return replies.behindEarlyReply().every(mayRun);
  }

  /** Runs those reads before the trial of the command behind them, since they must not see a later state. */
  runEarly(session: Session): void {
    if (session.pending === 0) return;
    for (const read of session.replies.behindEarlyReply())
      if (read.state === REPLY_OF_READ) read.earlyReply = session.host.runRead(read);
  }

  answerWhenConfirmed(pending: PendingReply, reply: Reply): void {
    pending.earlyReply = reply;
    this.start(pending);
  }

  /** Lets a prepared read on the leader run as soon as it may. */
  start(pending: PendingReply): void {
    const { session } = pending;
    session.replies.addRead(pending);
    if (session.pending === 1 && this.isReady(pending)) session.replies.drain();
    else this.wait(session);
  }

  /** Gives a read on a follower its barrier. {@link needsTime} must just have returned false for it. */
  prepareOnFollower(pending: PendingReply): void {
    if (this.#attached === null) return;
    const { readIndexes, turns } = this.#attached.replica;
    this.onFollower++;
    pending.isFollowerRead = true;
    pending.barrier = readIndexes.request(this.#world.clock.monotonic());
    pending.index = pending.session.lastWrite;
    pending.time = this.#time;
    turns.request();
  }

  /** The entries that a follower has applied since a read arrived may have changed permissions and TTLs. */
  #recheck(pending: PendingReply, command: DataCommand): ErrorReply | null {
    const { access } = this.#host;
    const mayBeDue = this.#attached?.replica.keyspace.hasDue(pending.time) === true;
    if (pending.sent === null || !(mayBeDue || access.restricts(pending))) return null;
    const args = decodeCommand(pending.sent);
    // No entry says that the key has expired, so the read sees the dataset at the log's own time.
    if (this.#seesDue(command, args, pending.db, pending.time)) pending.time = asUnixMs(0);
    return access.refuseLate(pending, args);
  }

  /** Reads that this follower cannot serve in time go to the leader. */
  #moveStalled(replica: Replica): void {
    const isStalled = replica.readIndexes.isStalled && !replica.isLeader;
    // While a leader is known they wait for no election, so `raft.election-hold` has no say.
    const holdMs = replica.leader === NO_NODE ? undefined : Number.POSITIVE_INFINITY;
    if (isStalled && !this.#wasStalled) this.#leaveTo(replica, holdMs);
    this.#wasStalled = isStalled;
  }

  #leaveTo(replica: Replica, holdMs: number = this.#host.settings.raftElectionHold): void {
    this.park(holdMs);
    if (replica.leader !== NO_NODE) this.#moveParked(replica);
  }

  /** Whether a time entry must be appended before the read may run. */
  needsTime(command: DataCommand, args: Args, db: number): boolean {
    this.#time = this.#attached?.replica.clock.read() ?? this.#time;
    return this.#seesDue(command, args, db, this.#time);
  }

  /** Whether the read would see a key whose deadline has passed by this node's clock. */
  #seesDue(command: DataCommand, args: Args, db: number, time: UnixMs): boolean {
    const keyspace = this.#attached?.replica.keyspace;
    if (keyspace === undefined || !keyspace.hasDue(time)) return false;
    // A script may read keys that it has not declared.
    if (command.runsOthers === true || command.keys?.some(isUnknown) === true) return true;
    const positions = getKeys(command, args);
    if (positions.length === 0) return true;
    if (db >= keyspace.count) return false;
    const database = keyspace.database(db);
    return positions.some((i) => database.isDue(args.string(i), time));
  }

  /** The number of clients whose reads wait: for a quorum, or until earlier replies are read. */
  get waiting(): number {
    return this.#waiting.size + this.#parked.length;
  }

  /** The sessions whose reads wait for a barrier or an entry. */
  get sessions(): ReadonlySet<Session> {
    return this.#waiting;
  }

  wait(session: Session): void {
    if (session === this.#lastWaiting) return;
    this.#lastWaiting = session;
    this.#waiting.add(session);
  }

  isReady(pending: PendingReply): boolean {
    const replica = this.#attached?.replica;
    if (replica === undefined || replica.applied < pending.index) return false;
    if (pending.session.share.isSpent || !this.isConfirmed(replica, pending)) return false;
    if (!replica.keyspace.crossGroup.ledger.hasLocks || pending.earlyReply !== undefined)
      return true;
    return this.#host.services.slotReads?.awaitsLock(replica, pending) !== true;
  }

  isConfirmed(replica: Replica, pending: PendingReply): boolean {
    if (pending.barrier === 0) return !replica.snapshots.isLoading;
    if (!pending.isFollowerRead) return replica.raft.readConfirmed >= pending.barrier;
    const { readIndexes, applied, snapshots } = replica;
    return readIndexes.allows(pending.barrier, applied) && !snapshots.isLoading;
  }

  run(pending: PendingReply, asView = false): Reply {
    const { command, earlyReply } = pending;
    if (earlyReply !== undefined) return earlyReply;
    if (command.kind === 'local') return null;
    const { replica, runner } = this.#attached ?? fail('only a node with a dataset reads');
    const { keyspace } = replica;
    const { access, services } = this.#host;
    // Without a slot map and without locks, sharding has nothing to say.
    const isPlain = keyspace.slots === null && !keyspace.crossGroup.ledger.hasLocks;
    const rules = isPlain ? undefined : services.slotReads;
    const refusal =
      rules?.refusal(keyspace, pending) ??
      (pending.isFollowerRead ? this.#recheck(pending, command) : null);
    if (refusal !== null) return refusal;
    if (command.usesIndex !== undefined) pending.isRestricted = access.restricts(pending);
    const time = rules?.heldTime(keyspace, pending) ?? null;
    if (time === null) return runner.run(command, pending, pending, asView);
    pending.time = time;
    return keyspace.at(time, () => runner.run(command, pending, pending));
  }

  /** Runs some waiting reads now. The caller knows that an entry appended after them is committed. */
  runWaiting(isWanted: (read: PendingReply) => boolean): void {
    for (const session of this.#waiting)
      for (const read of session.replies.waitingReads())
        if (isWanted(read) && read.state === REPLY_OF_READ)
          session.finish(read, session.host.runRead(read));
  }

  /**
   * Whether this node has reapplied what its log held at start; before that its dataset may be
   * older than what its clients have seen here.
   */
  get isCaughtUp(): boolean {
    const replica = this.#attached?.replica;
    return replica !== undefined && replica.applied >= replica.store.log.recovered.lastIndex;
  }

  /** Prepares a READONLY read, which waits only until this node has applied what its session has seen. */
  prepareStale(pending: PendingReply, command: DataCommand, args: Args): void {
    pending.route = routeOf(command, args, pending.request);
    if ((this.#attached?.replica.applied ?? 0) < pending.session.lastWrite)
      this.#attached?.replica.awaitCommits();
    pending.barrier = 0;
    pending.index = pending.session.lastWrite;
    pending.time = this.#attached?.replica.clock.read() ?? pending.time;
  }

  /** Runs a read on what is applied here, whichever node leads. */
  runStale(command: DataCommand, request: unknown, session: Session, isRestricted: boolean): Reply {
    const { replica, runner } = this.#attached ?? fail('only a node with a dataset reads');
    const { db, user } = session;
    const time = replica.clock.read();
    return runner.run(command, { request, session, db, user, time, isRestricted }, session);
  }

  /** Ends the sharing of this turn's barrier, which is being sent. The next read takes a new one. */
  endTurn(): void {
    this.#barrier = 0;
    this.#timeIndex = NO_INDEX;
  }

  /** Entries were applied or barriers confirmed: runs the reads that can run. */
  progressed(): void {
    if (this.#waiting.size === 0) return;
    const waiting = this.#waiting;
    this.#waiting = new Set();
    this.#lastWaiting = null;
    for (const session of waiting) {
      // Otherwise replies that its client never read would be kept forever.
      if (session.gone) continue;
      session.replies.drain();
      this.#goOn(session);
    }
  }

  /** A command may be held behind its session's reads: it is retried when none waits any more. */
  #goOn(session: Session): void {
    if (session.pending > 0 && session.replies.hasWaitingRead) {
      this.wait(session);
      return;
    }
    session.host.dirty(session);
  }

  /**
   * Sets the waiting reads aside, because their barriers will not be confirmed. For `holdMs` they wait for a
   * leader. They are then sent there, or served here if this node leads.
   */
  park(holdMs: number): void {
    const waiting = this.#waiting;
    this.#waiting = new Set();
    this.#lastWaiting = null;
    const since = this.#world.clock.monotonic();
    for (const session of waiting) {
      // A barrier from a lost leadership proves nothing.
      for (const pending of session.replies.waitingReads())
        pending.barrier = Number.POSITIVE_INFINITY;
      this.#parked.push({ session, since });
    }
    if (holdMs === 0) this.#expireParked(NO_QUORUM, () => true);
  }

  /** Sends the parked reads to the other node that leads. */
  #moveParked(replica: Replica): void {
    const parked = this.#parked;
    this.#parked = [];
    for (const { session } of parked) {
      for (const pending of session.replies.movableReads()) this.move(replica, pending);
      this.#goOn(session);
    }
  }

  /** Sends a read that has not run to another node, or tells its client to. */
  move(replica: Replica, pending: PendingReply): void {
    const { session, sent } = pending;
    pending.isFollowerRead = false;
    pending.earlyReply = undefined;
    if (session.transport.kind === 'proxy') session.finish(pending, NOT_RUN_HERE);
    // The next leader would never learn that the client of a blocking read has gone.
    else if (pending.isPatient && pending.isGone) session.finish(pending, interruption());
    else if (this.#host.clients.get(session.id)?.role === 'dismissed')
      session.replies.drop(pending);
    else if (sent !== null) this.#host.proxy.forward(pending, sent);
    else session.finish(pending, redirect(replica, session.isSecure, slotOf(pending)));
  }

  /** This node leads again: parked reads get new barriers, unless their keys have left meanwhile. */
  #resumeParked(replica: Replica): void {
    if (this.#parked.length === 0) return;
    const parked = this.#parked;
    this.#parked = [];
    const barrier = replica.raft.readIndex();
    replica.touch();
    for (const { session } of parked) {
      this.#host.services.slotReads?.followKeys(replica, session);
      const reads = session.replies.movableReads();
      // What has changed nothing, or found an element, may need an entry or a wait by now.
      const startsOver = reads.some(
        ({ command, isPatient }) => command.kind !== 'read' || isPatient,
      );
      for (const pending of reads) {
        if (startsOver) this.move(replica, pending);
        if (startsOver || pending.barrier !== Number.POSITIVE_INFINITY) continue;
        pending.earlyReply = undefined;
        pending.barrier = barrier;
        pending.isFollowerRead = false;
        // The session's earlier writes are applied, or were truncated with the lost leadership.
        pending.index = replica.raft.commit;
      }
      this.wait(session);
    }
  }

  /** Gives up parked reads that have waited long enough. */
  #expireParked(reply: ErrorReply, isOver: (waited: number) => boolean): void {
    const now = this.#world.clock.monotonic();
    if (this.#parked.length === 0) return;
    const isDue = ({ session, since }: Parked): boolean =>
      now - since >= session.outageHold && isOver(now - since);
    const due = new Set(this.#parked.filter(isDue));
    this.#parked = this.#parked.filter((parked) => !due.has(parked));
    for (const { session } of due) {
      // Workers exit on an error from a blocking command, but survive a lost connection.
      for (const pending of session.replies.movableReads())
        session.finish(
          pending,
          pending.isPatient ? interruption() : notRun(pending.command, reply),
        );
      this.#goOn(session);
    }
  }
}

/** Whether some keys are only found by running the command. */
function isUnknown(spec: KeySpec): boolean {
  return 'unknown' in spec;
}

/**
 * The last entry whose effect a client may have seen. Another member may have applied all that is
 * committed, and so may one that has just been removed. A lone server has shown only what it has applied.
 */
export function lastVisible({ raft, applied, keyspace }: Replica): LogIndex {
  if (applied >= raft.commit) return raft.commit;
  const isLone = raft.configuration.members.length === 1 && keyspace.slots === null;
  const isSettled = raft.configurationIndex <= applied && raft.termAt(applied) === raft.term;
  return isLone && isSettled ? applied : raft.commit;
}
