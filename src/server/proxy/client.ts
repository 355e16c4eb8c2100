import { assert } from '../../base/assert.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE, type UnixMs } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import { SequenceMap } from '../../base/sequence-map.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import {
  FRAME_PROXY_CLOSE,
  FRAME_PROXY_COMMAND,
  FRAME_PROXY_UNBLOCK,
  FRAME_PROXY_USER,
  type Frame,
  frameHead,
} from '../../replica/links/frame.ts';
import { interruptedAt, interruption } from '../../replica/outcomes/interruption.ts';
import type { Replica } from '../../replica/replica.ts';
import { EncodedReply, ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { NOT_COMMITTED } from '../errors.ts';
import { holdHasEnded } from '../node/hold-time.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import { decoded } from '../session/decoded.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { Fates } from './fates.ts';
import { InDoubt, type Verdict } from './in-doubt.ts';
import { type Lane, laneOf, Relay, type Way } from './lane.ts';
import { LeaderLink } from './leader-link.ts';
import type { ProxyObservation } from './observation.ts';
import {
  ANSWERED_LATE,
  commandNumbers,
  NOT_LEADING,
  NOT_RUN,
  UNBLOCK_WHYS,
  type UnblockWhy,
  unpackReplyHead,
} from './protocol.ts';
import { reclaim, resumedAt, unblockedReply } from './resending.ts';
import { WaitingLanes } from './waiting-lanes.ts';

const NOT_SENT = new ErrorReply('NOTLEADER Failed to proxy command');
const NO_REPLY_FROM_LEADER = new ErrorReply('TIMEOUT no reply from leader');
const BAD_REPLY = new ErrorReply('ERR bad reply from leader');

/** Times that a command is sent without being run, before it is refused. */
const MAX_ATTEMPTS = 20;
/** The first byte of an encoded error. */
const MINUS = 45;

export interface ProxyStats {
  requests: number;
  failedRequests: number;
  failedResponses: number;
  /** Commands sent again, because the log showed that they had not run. */
  resent: number;
  /** Commands answered from this node's own log. */
  recovered: number;
}

export interface ProxyClientHost extends Shared {
  /** In a sharded cluster, it takes over the commands that may belong to another group by now. */
  readonly groups: {
    readonly proxy: {
      readonly policy: { wants(pending: PendingReply, body: Buffer, wasRefused: boolean): boolean };
      forward(pending: PendingReply, body: Buffer): void;
      unblock(session: Session, why: UnblockWhy): boolean;
    };
  };
  readonly dispatcher: {
    /** This node leads: runs a command that no other node has run, in its place. */
    runHere(pending: PendingReply, body: Buffer): void;
    readHere(pending: PendingReply, body: Buffer, time: UnixMs): Reply | undefined;
  };
}

/**
 * Proxies commands of this node's clients to the leader, and runs each exactly once. A command that was not
 * run, and never will be, goes on to the next leader, or runs here if that is this node. If no reply comes,
 * this node's own log tells whether it ran, and with what reply ({@link InDoubt}).
 */
export class ProxyClient {
  readonly #host: ProxyClientHost;
  readonly #observation: ProxyObservation;
  readonly #link: LeaderLink;
  readonly #inDoubt: InDoubt;
  readonly fates: Fates;
  /** Sent and not settled, by sequence number, in the order in which they were sent. */
  readonly #unanswered: SequenceMap<Relay> = new SequenceMap();
  readonly #waiting: WaitingLanes = new WaitingLanes();
  #isClosed = false;
  /** Unanswered commands that were sent before this time are blocking ones, which never expire. */
  #onlyBlockedBefore: number = Number.NEGATIVE_INFINITY;
  /** What the leader had applied when it sent its last reply. */
  leaderApplied = 0;
  readonly stats: ProxyStats = {
    requests: 0,
    failedRequests: 0,
    failedResponses: 0,
    resent: 0,
    recovered: 0,
  };

  constructor(host: ProxyClientHost, observation: ProxyObservation) {
    this.#host = host;
    this.#observation = observation;
    this.fates = new Fates(this.#unanswered, (...read) => host.dispatcher.readHere(...read));
    this.#inDoubt = new InDoubt({
      decided: (relay, verdict, since) => this.#decided(relay, verdict, since),
      expired: ({ pending }) => pending.session.transport.close(),
      changed: (lane) => this.#send(lane),
      holdHasEnded: (since) => this.#holdHasEnded(since),
    });
    this.#link = new LeaderLink(host, observation, {
      opened: () => this.#sendAll(),
      reply: (frame) => this.#reply(frame),
      ended: (way) => this.#wayEnded(way),
      fenced: (term, index) => {
        this.#inDoubt.fenced(term, index);
        host.node.replica?.turns.request();
      },
    });
    const { events } = host;
    events.leadershipChanged.add((replica) => this.#follow(replica));
    events.memberTick.add((replica) => this.#tick(replica));
    events.turnEnded.add((replica) => this.#turnEnded(replica));
    events.sessionClosed.add((session) => this.#sessionClosed(session));
    events.closing.add(() => this.#close());
  }

  get outstanding(): number {
    return this.#unanswered.size;
  }

  get inDoubt(): number {
    return this.#inDoubt.count;
  }

  #follow(replica: Replica): void {
    this.#link.follow(replica);
    this.#sendAll();
  }

  #turnEnded(replica: Replica): void {
    if (!this.#inDoubt.isEmpty) this.#inDoubt.resolve(replica);
    if (replica.isLeader && (this.#waiting.count > 0 || this.#link.hasOldWays))
      this.#follow(replica);
  }

  /** Whether the session's next command must wait until its proxied ones are answered. */
  isFullFor(session: Session): boolean {
    if (session.lane?.isIdle !== false) return false;
    const count = this.#unanswered.size + this.#waiting.count;
    return count >= LIMITS.proxiedCommands || laneOf(session).isFull;
  }

  /** Proxies a command; its reply always comes, sooner or later. */
  forward(pending: PendingReply, body: Buffer): void {
    this.stats.requests++;
    pending.state = REPLY_FROM_ELSEWHERE;
    const relay = new Relay(pending, body, this.#host.now());
    const { lane } = relay;
    lane.count(body.length);
    const mayWait = pending.isPatient || this.#host.settings.raftElectionHold > 0;
    if (this.#link.way === null && !mayWait && !this.#link.isReopening) this.#refuse(relay);
    else if (
      lane.waiting.length > 0 ||
      this.#goesBySlot(relay) ||
      !this.#trySend(relay, relay.since)
    ) {
      this.#waiting.add(relay, relay.since);
      this.#send(lane);
    }
  }

  /** Follows this node's own proposals after it has lost the lead, together with the reads between them. */
  takeOver(proposals: readonly PendingReply[]): void {
    const { replica } = this.#host.node;
    if (replica === null) return;
    const since = this.#host.now();
    const writes = new Map<Session, PendingReply>();
    const doubt = (relay: Relay, sequence: number, { term, index }: PendingReply): void => {
      const { pending, lane } = relay;
      pending.state = REPLY_FROM_ELSEWHERE;
      relay.sequence = sequence;
      lane.take(relay, null, term);
      this.#unanswered.set(sequence, relay);
      const keptUntil = pending.isPatient
        ? since + this.#host.settings.raftProxyResponseTimeout
        : 0;
      this.#inDoubt.add(relay, { fence: index, since, keptUntil });
    };
    for (const pending of proposals) {
      const sequence = pending.header?.sequence ?? 0;
      const relay = new Relay(pending, reclaim(pending), since);
      relay.effect = 'traced';
      doubt(relay, sequence, pending);
      if (pending.hasWaited) relay.fate = 'parked';
      writes.set(pending.session, pending);
    }
    for (const [session, write] of writes) {
      // The entry may be truncated: reads must not wait for the log to reach its index again.
      session.lastWrite = replica.applied;
      for (const read of session.movableReads()) {
        if (read.sent === null) continue;
        doubt(new Relay(read, read.sent, since), replica.outcomes.nextSequence(), write);
      }
    }
  }

  #sendAll(): void {
    for (const lane of this.#waiting.lanes) this.#send(lane);
  }

  /** Sends what may be sent now, or runs it here. */
  #send(lane: Lane): void {
    const { waiting, session } = lane;
    const { node, dispatcher, groups } = this.#host;
    for (let relay = waiting[0]; relay !== undefined; relay = waiting[0]) {
      if (this.#goesBySlot(relay)) {
        if (lane.sent > 0) return;
        this.#waiting.removeFirst(lane);
        groups.proxy.forward(relay.pending, relay.body);
      } else if (node.replica?.servesReads === true && node.replica.raft.acceptsProposals) {
        if (lane.sent > 0 || this.#isClosed) return;
        this.#waiting.removeFirst(lane);
        dispatcher.runHere(relay.pending, relay.body);
      } else if (this.#trySend(relay, this.#host.now())) this.#waiting.removeFirst(lane);
      else return;
    }
    if (lane.sent > 0) return;
    if (session.gone) this.#tell(lane, FRAME_PROXY_CLOSE, [session.id]);
    // Its commands that waited for the proxied ones may go on.
    session.host.dirty(session);
  }

  #goesBySlot({ pending, body, attempts }: Relay): boolean {
    const followsOthers = pending.session.groupLane?.isIdle === false;
    return this.#host.groups.proxy.policy.wants(pending, body, attempts > 0) || followsOthers;
  }

  #trySend(relay: Relay, now: number): boolean {
    const { pending, lane, body } = relay;
    const { way, term, isOpen } = this.#link;
    const { node, settings } = this.#host;
    const { replica } = node;
    if (way === null || replica === null || !isOpen || !lane.mayTake(way, term)) return false;
    // The leader takes the term for this node's current one (raft/SPEC.md, R14).
    if (term !== replica.raft.term || replica.applied < relay.resendsAfter) return false;
    if (pending.user !== way.user) {
      way.user = pending.user;
      way.link.send([frameHead(FRAME_PROXY_USER, Buffer.from(way.user, 'latin1'), 0)]);
    }
    this.#observation.announce(way, relay);
    const { outcomes, applied: acknowledged } = replica;
    relay.since = now;
    relay.attempts++;
    relay.sequence = outcomes.nextSequence();
    relay.effect = this.#effectOf(pending, replica);
    lane.take(relay, way, term);
    const { incarnation } = outcomes;
    const { timeOffset } = pending;
    const waited = pending.waitedUntil(now);
    const head = commandNumbers({
      request: relay.sequence,
      session: pending.session.id,
      attempt: lane.attempt,
      term,
      deadline: Math.max(0, Math.floor(way.leaderTime(now) + settings.raftProxyResponseTimeout)),
      db: pending.db,
      protocol: pending.protocol,
      origin: relay.effect === 'traced' ? { incarnation, acknowledged, waited, timeOffset } : null,
    });
    way.link.sendFrame(FRAME_PROXY_COMMAND, head, body);
    this.#unanswered.set(relay.sequence, relay);
    this.#host.touch();
    return true;
  }

  /** A message needs an entry to be published exactly once, which only proxying ports ask for. */
  #effectOf({ command, isPatient, session }: PendingReply, { levels }: Replica): Relay['effect'] {
    if (command.kind === 'read' && !isPatient) {
      if (!publishes(command)) return 'none';
      if (session.mode.proxies !== 'all') return 'untraced';
    }
    return levels.required > FIRST_LEVEL ? 'traced' : 'untraced';
  }

  #settle(relay: Relay): void {
    assert(this.#unanswered.delete(relay.sequence), 'only an unanswered command is settled');
    relay.lane.settle(relay);
  }

  #reply(frame: Frame): void {
    const head = unpackReplyHead(frame.header);
    const relay = head === null ? undefined : this.#unanswered.get(head.request);
    if (head === null || relay === undefined || relay.way === null) return;
    const { pending, lane } = relay;
    this.#settle(relay);
    if (head.status === NOT_LEADING || head.status === NOT_RUN) {
      lane.isRefused = true;
      if (head.status === NOT_LEADING) this.#link.refusedTerm = relay.term;
      // Refused again: the leader may go by a slot map that this node has yet to apply.
      else if (relay.attempts > 1) relay.resendsAfter = head.applied;
      this.#retry(relay, this.#host.now());
    } else {
      pending.hasWaited = head.status === ANSWERED_LATE;
      pending.session.hasSeen(head.applied);
      this.leaderApplied = head.applied;
      this.#observation.answered(relay);
      if (frame.body.length === 0) this.stats.failedResponses++;
      this.#answer(relay, frame.body.length === 0 ? BAD_REPLY : new EncodedReply(frame.body));
    }
    this.#send(lane);
  }

  #answer(relay: Relay, reply: Reply): void {
    const { pending } = relay;
    const position = pending.isPatient ? interruptedAt(reply) : null;
    if (position !== null) {
      relay.body = resumedAt(relay.body, position);
      pending.sent = relay.body;
      relay.attempts = 1;
      this.#retry(relay, this.#host.now());
      return;
    }
    const isEncodedError = reply instanceof EncodedReply && reply.bytes[0] === MINUS;
    if (isEncodedError) pending.session.host.countError(decoded(reply));
    if (pending.session.isStandalone) this.#observation.count(relay, isEncodedError);
    pending.session.finish(pending, reply);
  }

  /** The command has had no effect. `since`: when it began to wait for a leader. */
  #retry(relay: Relay, since: number): void {
    const { pending, unblocked } = relay;
    pending.hasWaited = false;
    if (unblocked !== null) pending.session.finish(pending, unblockedReply(pending, unblocked));
    // The next leader would never learn that its client has gone.
    else if (pending.isGone || relay.attempts >= MAX_ATTEMPTS) this.#refuse(relay);
    else this.#waiting.add(relay, since);
  }

  /** No node has run it. A blocked client is disconnected instead, since workers exit on errors. */
  #refuse({ pending }: Relay): void {
    this.stats.failedRequests++;
    pending.session.finish(pending, pending.isPatient ? interruption() : NOT_SENT);
  }

  #wayEnded(way: Way): void {
    const { node, settings } = this.#host;
    const since = way.lostAt;
    const keptUntil = since + settings.raftProxyResponseTimeout;
    for (const relay of this.#unanswered.inOrder().values()) {
      if (relay.way !== way) continue;
      relay.way = null;
      this.#inDoubt.add(relay, { fence: Number.POSITIVE_INFINITY, since, keptUntil });
    }
    node.replica?.turns.request();
  }

  #decided(relay: Relay, verdict: Exclude<Verdict, 'blocked'>, since: number): void {
    const { pending, lane, body } = relay;
    const { session, command } = pending;
    const { replica } = this.#host.node;
    this.#settle(relay);
    if (verdict === 'answer') {
      this.stats.recovered++;
      session.hasSeen(replica?.applied ?? 0);
      this.#answer(relay, relay.reply);
    } else if (verdict === 'resend') {
      assert(
        relay.effect === 'none' || relay.fate === 'unseen',
        'a write in the log is not resent',
      );
      this.stats.resent++;
      this.#retry(relay, replica?.leader === NO_NODE ? since : this.#host.now());
    } else if (verdict === 'refused') {
      const request = command.kind === 'local' ? null : command.parse(decodeCommand(body));
      if (isError(request)) session.finish(pending, request);
      else this.#refuse(relay);
    } else this.#giveUp(relay, lane.way === null ? NOT_COMMITTED : NO_REPLY_FROM_LEADER);
  }

  #giveUp({ pending }: Relay, error: ErrorReply): void {
    this.stats.failedResponses++;
    pending.session.finish(pending, pending.isPatient ? interruption() : error);
  }

  /** A client of this node is gone: its waiting commands are dropped, and the leader may forget it. */
  #sessionClosed(session: Session): void {
    if (session.lane === null) return;
    const lane = laneOf(session);
    while (lane.waiting.length > 0) this.#waiting.removeFirst(lane);
    // What a blocking command has taken is put back from here, so its reply must still come.
    if (lane.blocked?.effect === 'traced' && lane.blocked.sequence !== 0) {
      this.unblock(session, 'hung-up');
    } else this.#tell(lane, FRAME_PROXY_CLOSE, [session.id]);
  }

  /** Ends a client's blocking command; false: none is on its way to a leader. */
  unblock(session: Session, why: UnblockWhy): boolean {
    if (this.#host.groups.proxy.unblock(session, why)) return true;
    if (session.lane === null) return false;
    const lane = laneOf(session);
    const relay = lane.blocked;
    if (relay === null || relay.pending !== session.blockedOn) return false;
    relay.unblocked = why;
    if (relay.sequence !== 0) {
      // Without a link it ends when it would be sent again.
      this.#tell(lane, FRAME_PROXY_UNBLOCK, [session.id, UNBLOCK_WHYS.indexOf(why)]);
    } else if (lane.waiting.at(-1) === relay) {
      this.#waiting.removeLast(lane);
      session.finish(relay.pending, unblockedReply(relay.pending, why));
    }
    return true;
  }

  /** Sent at once: the client may be blocked, and an element would be lost. */
  #tell(lane: Lane, type: number, numbers: readonly number[]): void {
    const link = lane.way?.link;
    if (link?.sendFrame(type, numbers) === true) link.flush();
  }

  flush(): void {
    this.#link.flush();
  }

  #holdHasEnded(since: number): boolean {
    const { node, settings } = this.#host;
    if (this.#link.isReopening) return false;
    return holdHasEnded(node.replica, settings, this.#host.now() - since);
  }

  #tick(replica: Replica): void {
    this.#link.check(replica, this.#unanswered.size === 0);
    this.#follow(replica);
    const now = this.#host.now();
    const limit = now - this.#host.settings.raftProxyResponseTimeout;
    this.#expireUnanswered(limit);
    this.#inDoubt.resolve(replica);
    this.#inDoubt.expire(now);
    this.#refuseWaiting(({ since, pending, resendsAfter }) => {
      // Catching up with a leader is no election, so `raft.election-hold` does not limit it.
      const isCatchingUp = replica.leader !== NO_NODE && replica.applied < resendsAfter;
      return this.#holdHasEnded(since) && (!(pending.isPatient || isCatchingUp) || since <= limit);
    });
  }

  /** Gives up commands that a connected leader has left unanswered since before `limit`. */
  #expireUnanswered(limit: number): void {
    if (limit < this.#onlyBlockedBefore) return;
    this.#onlyBlockedBefore = this.#host.now();
    const { way, term, isOpen } = this.#link;
    for (const relay of this.#unanswered.inOrder().values()) {
      if (relay.pending.isPatient) continue;
      this.#onlyBlockedBefore = Math.min(this.#onlyBlockedBefore, relay.since);
      if (relay.since > limit) return;
      if (way === null || relay.way !== way) continue;
      const isElection = !isOpen || relay.term !== term;
      if (isElection && !this.#holdHasEnded(relay.since)) continue;
      this.#settle(relay);
      if (relay.fate === 'ended') this.#answer(relay, relay.reply);
      else this.#giveUp(relay, NO_REPLY_FROM_LEADER);
      this.#send(relay.lane);
    }
  }

  /** Gives up commands that no node has run, unless they only wait for earlier ones to be settled. */
  #refuseWaiting(isOver: (relay: Relay) => boolean): void {
    for (const lane of this.#waiting.lanes) {
      if (lane.sent > 0) continue;
      for (
        let relay = lane.waiting[0];
        relay !== undefined && isOver(relay);
        relay = lane.waiting[0]
      ) {
        this.#waiting.removeFirst(lane);
        this.#refuse(relay);
      }
      this.#send(lane);
    }
  }

  #close(): void {
    this.#isClosed = true;
    this.#link.close();
    this.#inDoubt.close();
    this.#refuseWaiting(() => true);
  }
}
