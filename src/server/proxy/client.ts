import { NO_NODE, NO_TERM, type NodeId, type Term } from '../../base/ids.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Settings } from '../../config/settings.ts';
import {
  FRAME_PROXY_CLOCK,
  FRAME_PROXY_CLOSE,
  FRAME_PROXY_COMMAND,
  FRAME_PROXY_EVENT,
  FRAME_PROXY_REPLY,
  FRAME_PROXY_UNBLOCK,
  FRAME_PROXY_USER,
  type Frame,
  frameHead,
} from '../../replica/links/frame.ts';
import { PeerLink } from '../../replica/links/peer-link.ts';
import type { Replica } from '../../replica/replica.ts';
import { EncodedReply, ErrorReply } from '../../resp/reply.ts';
import type { Timer, World } from '../../world/world.ts';
import type { ServerEvents } from '../node/events.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { decoded } from '../session/transactions.ts';
import { type Lane, laneOf, type Relay, Way } from './lane.ts';
import type { ProxyObservation } from './observation.ts';
import {
  ANSWERED_LATE,
  NOT_LEADING,
  NOT_RUN,
  packCommandHead,
  packNumbers,
  UNBLOCK_WHYS,
  type UnblockWhy,
  unpackNumbers,
  unpackReplyHead,
} from './protocol.ts';

const NOT_SENT = new ErrorReply('NOTLEADER Failed to proxy command');
const NO_REPLY_FROM_LEADER = new ErrorReply('TIMEOUT no reply from leader');
const BAD_REPLY = new ErrorReply('ERR bad reply from leader');

/** Relayed and unanswered commands, over all clients of this node; more are refused. */
const MAX_PROXY_OUTSTANDING = 100_000;
/** The first byte of an encoded error. */
const MINUS = 45;
const SWEEP_INTERVAL = 100;
/** Of the election timeout: a node that leads no more answers within this, unless it stands still. */
const LEFT_FRACTION = 0.4;

export interface ProxyStats {
  requests: number;
  failedRequests: number;
  failedResponses: number;
}

export interface ProxyClientSetup {
  readonly world: World;
  readonly events: ServerEvents;
  readonly settings: Settings;
  readonly observation: ProxyObservation;
  readonly log: (text: string) => void;
  /** Frames are queued: {@link ProxyClient.flush} must be called at the end of the turn. */
  readonly touch: () => void;
  /** Whether this node leads, and may append, right now. */
  readonly leads: () => boolean;
  /** This node leads: runs a command that no other node has run, in its place. */
  readonly runHere: (pending: PendingReply, body: Buffer) => void;
  /** The session's commands that wait for its relayed ones may go on. */
  readonly resume: (session: Session) => void;
}

/**
 * Relays commands of this node's clients to the leader, over a link of its own. A command that was
 * not run, and never will be, goes on to the next leader, or runs here if that is this node. A
 * write whose fate is unknown is never sent again; its client is told so when no leader can run it
 * any more.
 */
export class ProxyClient {
  readonly #setup: ProxyClientSetup;
  #link: PeerLink | null = null;
  /** Over {@link #link}; null while that is down. */
  #way: Way | null = null;
  /** Broken, or to a node that no longer leads; some commands sent over them are unanswered. */
  #oldWays: Way[] = [];
  #term: Term = NO_TERM;
  /** Leader of {@link #term}; a node refuses commands until it knows that it was elected. */
  #leader: NodeId = NO_NODE;
  /** The leader of this term has refused: it no longer leads. */
  #refusedTerm: Term = NO_TERM;
  #nextRequest = 1;
  /** In the order in which they were sent. */
  readonly #outstanding: Map<number, Relay> = new Map();
  /** Lanes with commands that wait to be sent. */
  readonly #lanes: Set<Lane> = new Set();
  #waiting = 0;
  #sweeper: Timer | null = null;
  readonly stats: ProxyStats = { requests: 0, failedRequests: 0, failedResponses: 0 };

  constructor(setup: ProxyClientSetup) {
    this.#setup = setup;
    const { events } = setup;
    events.leadershipChanged.add((replica) => this.follow(replica));
    events.memberTick.add((replica) => {
      this.renewSilent(replica);
      this.follow(replica);
    });
    events.sessionClosed.add((session) => this.sessionClosed(session));
    events.closing.add(() => this.close());
  }

  get outstanding(): number {
    return this.#outstanding.size;
  }

  #now(): number {
    return this.#setup.world.clock.monotonic();
  }

  /** Follows the leader: a link to it while this node follows, none while it leads. */
  follow(replica: Replica): void {
    const leader: NodeId = replica.isLeader ? NO_NODE : replica.leader;
    const { term } = replica.raft;
    this.#term = term;
    this.#leader = leader;
    const isElsewhere = leader !== NO_NODE && this.#link?.id !== leader;
    if (this.#link !== null && (replica.isLeader || isElsewhere)) this.#leave(this.#link);
    if (this.#link === null && leader !== NO_NODE) this.#open(replica, leader);
    if (leader !== NO_NODE || this.#setup.leads()) {
      // What an earlier leader still finds in a broken connection can never be committed.
      this.#endWays((way) => way.isBroken && way.term < term);
    }
    for (const lane of this.#lanes) this.#send(lane);
  }

  /** Called periodically: reopens a link whose packets vanish, or that is not encrypted as it should be. */
  renewSilent(replica: Replica): void {
    const link = this.#link;
    if (link === null) return;
    if (this.#way !== null) this.#setup.observation.probe(this.#way);
    // Whatever swallowed one link of a node has most likely swallowed the others too.
    const isLost = replica.liveness.isSuspect(link) && this.#outstanding.size === 0;
    if (isLost || replica.liveness.isSilent(link)) link.renew('no answer');
    // With unanswered commands it stays: their clients would not learn what became of them.
    else if (link.isOutdated && this.#outstanding.size === 0) {
      link.renew('TLS setting changed');
    }
  }

  #open(replica: Replica, leader: NodeId): void {
    const member = replica.member(leader);
    if (member === undefined) return;
    const { world, settings, log } = this.#setup;
    this.#link = new PeerLink({
      id: leader,
      purpose: 'proxy',
      world,
      settings,
      address: { host: member.host, port: member.port },
      hello: () => replica.hello(leader, 'proxy'),
      keys: replica.keys,
      events: {
        log,
        refused: log,
        up: () => {},
        refusedAsRemoved: () => {},
        down: (link) => this.#broken(link),
        frame: (link, frame) => this.#receive(link, frame),
      },
    });
  }

  /** Its node no longer leads, but can still tell what became of the commands sent to it. */
  #leave(link: PeerLink): void {
    const way = this.#way;
    this.#link = null;
    this.#way = null;
    link.flush();
    if (way === null) link.abort();
    else this.#retire(way, this.#setup.settings.raftElectionTimeout * LEFT_FRACTION);
  }

  #retire(way: Way, patience: number): void {
    way.endsAt = this.#now() + patience;
    this.#oldWays.push(way);
    this.#setup.observation.lost(way);
    this.#armSweeper();
  }

  /** The connection has ended, but its node may still find commands in it, until it accepts a new one. */
  #broken(link: PeerLink): void {
    const way = this.#way;
    if (link !== this.#link) this.#endWays((old) => old.link === link);
    else if (way !== null) {
      this.#way = null;
      way.isBroken = true;
      this.#retire(way, this.#setup.settings.raftProxyResponseTimeout);
    }
  }

  /** Relays a command; its reply always comes, sooner or later. */
  forward(pending: PendingReply, body: Buffer): void {
    this.stats.requests++;
    const { session } = pending;
    pending.state = REPLY_FROM_ELSEWHERE;
    const now = this.#now();
    const relay: Relay = {
      pending,
      lane: laneOf(session),
      body,
      since: now,
      waitsSince: now,
      way: null,
      term: NO_TERM,
    };
    const isFull = this.#outstanding.size + this.#waiting >= MAX_PROXY_OUTSTANDING;
    if (isFull || (this.#way === null && this.#setup.settings.raftElectionHold === 0)) {
      this.#refuse(relay);
      return;
    }
    this.#wait(relay);
    this.#send(relay.lane);
  }

  #wait(relay: Relay): void {
    relay.waitsSince = this.#now();
    relay.lane.wait(relay);
    this.#lanes.add(relay.lane);
    this.#waiting++;
    this.#armSweeper();
  }

  /** Sends what may be sent now, or runs it here. */
  #send(lane: Lane): void {
    const { waiting } = lane;
    for (let relay = waiting[0]; relay !== undefined; relay = waiting[0]) {
      const way = this.#way;
      if (this.#setup.leads()) {
        if (lane.sent > 0) return;
        this.#unwait(lane);
        this.#setup.runHere(relay.pending, relay.body);
      } else if (relay.since <= this.#now() - this.#setup.settings.raftProxyResponseTimeout) {
        this.#unwait(lane);
        this.#refuse(relay);
      } else {
        const isOpen = this.#leader !== NO_NODE && this.#term > this.#refusedTerm;
        if (way === null || !isOpen || !lane.mayTake(way, this.#term)) return;
        this.#unwait(lane);
        this.#sendOn(way, relay);
      }
    }
    this.#settled(lane);
  }

  /** Removes the first waiting command of a lane. */
  #unwait(lane: Lane): void {
    lane.waiting.shift();
    this.#waiting--;
    if (lane.waiting.length === 0) this.#lanes.delete(lane);
  }

  #settled(lane: Lane): void {
    if (lane.isIdle) this.#setup.resume(lane.session);
  }

  #sendOn(way: Way, relay: Relay): void {
    const { pending, lane, body, since } = relay;
    if (pending.user !== way.user) {
      way.user = pending.user;
      way.link.send([frameHead(FRAME_PROXY_USER, Buffer.from(way.user, 'latin1'), 0)]);
    }
    this.#setup.observation.announce(way, relay);
    const request = this.#nextRequest++;
    lane.take(relay, way, this.#term);
    const now = this.#now();
    const left = since + this.#setup.settings.raftProxyResponseTimeout - now;
    const header = packCommandHead({
      request,
      session: pending.session.id,
      attempt: lane.attempt,
      term: this.#term,
      deadline: Math.max(0, Math.floor(way.leaderTime(now) + left)),
      db: pending.db,
      protocol: pending.protocol,
    });
    way.link.send([frameHead(FRAME_PROXY_COMMAND, header, body.length), body]);
    this.#outstanding.set(request, relay);
    this.#setup.touch();
  }

  #receive(link: PeerLink, frame: Frame): void {
    if (frame.type === FRAME_PROXY_REPLY) this.#reply(frame);
    else if (frame.type === FRAME_PROXY_EVENT) this.#setup.observation.received(frame);
    else if (frame.type === FRAME_PROXY_CLOCK && link === this.#link) {
      const [leaderTime] = unpackNumbers(frame.header, 1) ?? [];
      if (leaderTime !== undefined) this.#heard(link, leaderTime);
    }
  }

  #heard(link: PeerLink, leaderTime: number): void {
    if (this.#way !== null) {
      this.#way.heard(leaderTime, this.#now());
      return;
    }
    // To accept this connection the leader has closed the previous one: nothing comes out of that any more.
    this.#endWays((way) => way.link === link);
    this.#way = new Way(link, leaderTime, this.#now());
    for (const lane of this.#lanes) this.#send(lane);
  }

  #reply(frame: Frame): void {
    const head = unpackReplyHead(frame.header);
    const relay = head === null ? undefined : this.#outstanding.get(head.request);
    if (head === null || relay === undefined) return;
    const { pending, lane } = relay;
    this.#outstanding.delete(head.request);
    lane.sent--;
    if (head.status === NOT_LEADING || head.status === NOT_RUN) {
      lane.isRefused = true;
      if (head.status === NOT_LEADING) this.#refusedTerm = relay.term;
      // The next leader would never learn that its client has gone.
      if (pending.session.gone) this.#refuse(relay);
      else this.#wait(relay);
    } else {
      pending.hasWaited = head.status === ANSWERED_LATE;
      pending.session.hasSeen(head.applied);
      if (frame.body.length === 0) this.stats.failedResponses++;
      const reply = frame.body.length === 0 ? BAD_REPLY : new EncodedReply(frame.body);
      if (frame.body[0] === MINUS) pending.session.host.countError(decoded(reply));
      pending.session.finish(pending, reply);
    }
    this.#send(lane);
  }

  #refuse({ pending }: Relay): void {
    this.stats.failedRequests++;
    pending.session.finish(pending, NOT_SENT);
  }

  /** Commands sent over these connections get no answer. If no leader has run them yet, none will. */
  #endWays(isOver: (way: Way) => boolean): void {
    if (this.#oldWays.length === 0) return;
    const over = this.#oldWays.filter(isOver);
    this.#oldWays = this.#oldWays.filter((way) => !over.includes(way));
    for (const way of over) {
      // Its clients are told that these commands are given up: none may arrive after that.
      if (way.link !== this.#link) way.link.abort();
      this.#giveUp((relay) => relay.way === way);
    }
  }

  /**
   * Their replies will not come. A read may be sent again, unless a later write of its session was
   * sent too, which the read might then see.
   */
  #giveUp(isLost: (relay: Relay) => boolean): void {
    const lost = [...this.#outstanding].filter(([, relay]) => isLost(relay));
    const unknown: Relay[] = [];
    const lanes = new Set<Lane>();
    const withWrites = new Set<Lane>();
    for (const [request, relay] of lost.reverse()) {
      const { pending, lane } = relay;
      this.#outstanding.delete(request);
      lane.sent--;
      lanes.add(lane);
      const { command, isPatient } = pending;
      const isRead = command.kind === 'read' && !publishes(command) && !isPatient;
      const isRecent = relay.since + this.#setup.settings.raftProxyResponseTimeout > this.#now();
      if (isRead && isRecent && !withWrites.has(lane) && !pending.session.gone) this.#wait(relay);
      else {
        withWrites.add(lane);
        unknown.push(relay);
      }
    }
    for (const { pending } of unknown.reverse()) {
      this.stats.failedResponses++;
      pending.session.finish(pending, NO_REPLY_FROM_LEADER);
    }
    for (const lane of lanes) this.#send(lane);
  }

  /** A client of this node is gone: the leader may forget it, and its waiting commands are dropped. */
  sessionClosed(session: Session): void {
    if (session.lane === null) return;
    const lane = laneOf(session);
    while (lane.waiting.length > 0) this.#unwait(lane);
    this.#tell(lane, FRAME_PROXY_CLOSE, [session.id]);
  }

  /** Ends a client's blocking command; false: none is on its way to a leader. */
  unblock(session: Session, why: UnblockWhy): boolean {
    const { id, blockedOn: blocked } = session;
    if (session.lane === null || blocked === null) return false;
    const lane = laneOf(session);
    const relay = lane.waiting.find(({ pending }) => pending === blocked);
    if (relay === undefined) {
      return this.#tell(lane, FRAME_PROXY_UNBLOCK, [id, UNBLOCK_WHYS.indexOf(why)]);
    }
    // Nothing is sent behind a blocking command, so it is the only one.
    this.#unwait(lane);
    const { command } = blocked;
    const timedOut = command.kind === 'local' ? null : (command.blocking?.timedOut ?? null);
    blocked.session.finish(blocked, timedOut);
    return true;
  }

  /** Sent at once: the client may be blocked, and an element would be lost. */
  #tell(lane: Lane, type: number, numbers: readonly number[]): boolean {
    const link = lane.way?.link;
    if (link?.send([frameHead(type, packNumbers(numbers), 0)]) !== true) return false;
    link.flush();
    return true;
  }

  flush(): void {
    this.#link?.flush();
  }

  #armSweeper(): void {
    this.#sweeper ??= this.#setup.world.timers.after(SWEEP_INTERVAL, () => this.#sweep());
  }

  #sweep(): void {
    this.#sweeper = null;
    const now = this.#now();
    const { raftProxyResponseTimeout, raftElectionHold } = this.#setup.settings;
    this.#endWays((way) => way.endsAt <= now);
    const [first] = this.#outstanding.values();
    const limit = now - raftProxyResponseTimeout;
    if (first !== undefined && first.since <= limit) {
      this.#giveUp(({ since, pending }) => since <= limit && !pending.isPatient);
    }
    this.#refuseWaiting(now - raftElectionHold);
    if (this.#outstanding.size + this.#waiting + this.#oldWays.length > 0) this.#armSweeper();
  }

  /** Gives up commands that have waited for a leader since before `limit`; none has run them. */
  #refuseWaiting(limit: number): void {
    for (const lane of this.#lanes) {
      for (let relay = lane.waiting[0]; relay !== undefined; relay = lane.waiting[0]) {
        if (relay.waitsSince > limit) break;
        this.#unwait(lane);
        this.#refuse(relay);
      }
      this.#settled(lane);
    }
  }

  close(): void {
    this.#refuseWaiting(Number.POSITIVE_INFINITY);
    this.#link?.abort();
    this.#link = null;
    this.#way = null;
    this.#endWays(() => true);
    this.#giveUp(() => true);
    this.#refuseWaiting(Number.POSITIVE_INFINITY);
    this.#sweeper?.cancel();
    this.#sweeper = null;
  }
}
