import {
  asLogIndex,
  asTerm,
  type LogIndex,
  NO_NODE,
  NO_TERM,
  type NodeId,
  type Term,
} from '../../base/ids.ts';
import {
  FRAME_ALIVE,
  FRAME_PROXY_CLOCK,
  FRAME_PROXY_EVENT,
  FRAME_PROXY_FENCE,
  FRAME_PROXY_PING,
  FRAME_PROXY_REPLY,
  type Frame,
} from '../../replica/links/frame.ts';
import { PeerLink, reconnectTime } from '../../replica/links/peer-link.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Shared } from '../node/shared.ts';
import { LeaderConnection } from './leader-connection.ts';
import type { ProxyObservation } from './observation.ts';
import { unpackNumbers } from './protocol.ts';

/** Election timeouts without an answer that end a link in use, if another to that node is dead. */
const SUSPECT_ELECTIONS = 0.25;

/** Of the election timeout: a node that leads no more answers within this, unless it stands still. */
const LEFT_FRACTION = 0.4;

type Parts = Pick<Shared, 'world' | 'settings' | 'logger'>;

interface LeaderLinkEvents {
  /** Commands can be sent. */
  opened(): void;
  reply(frame: Frame): void;
  /** No more replies come over this connection. */
  ended(connection: LeaderConnection): void;
  /** No command of an earlier connection follows this entry in this term. */
  fenced(term: Term, index: LogIndex): void;
}

/** This node's proxy link to the leader, and earlier connections that may still bring replies. */
export class LeaderLink {
  readonly #host: Parts;
  readonly #observation: ProxyObservation;
  readonly #events: LeaderLinkEvents;
  #link: PeerLink | null = null;
  /** Over {@link #link}; null while that is down. */
  #current: LeaderConnection | null = null;
  /** Broken, or to a node that no longer leads; some commands sent over them are unanswered. */
  #old: LeaderConnection[] = [];
  term: Term = NO_TERM;
  /** Leader of {@link term}; a node refuses commands until it knows that it was elected. */
  #leader: NodeId = NO_NODE;
  /** The leader of this term has refused: it no longer leads. */
  refusedTerm: Term = NO_TERM;
  #reopensUntil = 0;

  constructor(host: Parts, observation: ProxyObservation, events: LeaderLinkEvents) {
    this.#host = host;
    this.#observation = observation;
    this.#events = events;
  }

  get current(): LeaderConnection | null {
    return this.#current;
  }

  /** Whether the node at the end of {@link current} takes commands, as far as is known. */
  get isOpen(): boolean {
    return this.#leader !== NO_NODE && this.term > this.refusedTerm;
  }

  /** Whether the link was just closed for a change of TLS. That is no election, so commands wait. */
  get isReopening(): boolean {
    return this.#current === null && this.#host.world.clock.monotonic() < this.#reopensUntil;
  }

  get hasOld(): boolean {
    return this.#old.length > 0;
  }

  /** Follows the leader: a link to it while this node follows, none while it leads. */
  follow(replica: Replica): void {
    const leader: NodeId = replica.isLeader ? NO_NODE : replica.leader;
    const { term } = replica.raft;
    this.term = term;
    this.#leader = leader;
    const isElsewhere = leader !== NO_NODE && this.#link?.id !== leader;
    if (this.#link !== null && (replica.isLeader || isElsewhere)) this.#leave(this.#link);
    if (this.#link === null && leader !== NO_NODE) this.#open(replica, leader);
    if (leader !== NO_NODE || replica.servesReads) {
      // What an earlier leader still finds in a broken connection can never be committed.
      this.#end((connection) => connection.isBroken && connection.term < term);
    }
  }

  /**
   * Called periodically: ends old connections, and reopens a link whose packets vanish, or that is not
   * encrypted as it should be. `isIdle`: no command awaits its reply.
   */
  check(replica: Replica, isIdle: boolean): void {
    const now = this.#host.world.clock.monotonic();
    this.#end((connection) => connection.endsAt <= now);
    const link = this.#link;
    if (link === null) return;
    if (this.#current !== null) this.#observation.probe(this.#current);
    // A link that only awaits replies sends nothing, and only traffic shows whether it is lost.
    if (!isIdle) link.sendFrame(FRAME_ALIVE, []);
    link.flush();
    // Whatever swallowed one link of a node has most likely swallowed the others too.
    const { liveness } = replica;
    const isLost =
      liveness.isSuspect(link) && (isIdle || liveness.isSilent(link, SUSPECT_ELECTIONS));
    if (isLost || liveness.isSilent(link)) link.renew('no answer');
    else if (link.connected && link.isOutdated && isIdle) {
      this.#reopensUntil = now + reconnectTime(this.#host.settings);
      link.renew('TLS setting changed');
    }
  }

  #open(replica: Replica, leader: NodeId): void {
    const member = replica.member(leader);
    if (member === undefined) return;
    const { world, settings, logger } = this.#host;
    const log = (text: string): void => logger.verbose(text);
    this.#link = new PeerLink({
      id: leader,
      purpose: 'proxy',
      world,
      settings,
      address: { host: member.host, port: member.port },
      locate: () => replica.peers.link(leader)?.address,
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
    const connection = this.#current;
    this.#link = null;
    this.#current = null;
    link.flush();
    if (connection === null) link.abort();
    else this.#retire(connection, this.#host.settings.raftElectionTimeout * LEFT_FRACTION);
  }

  #retire(connection: LeaderConnection, timeout: number): void {
    connection.lostAt = this.#host.world.clock.monotonic();
    connection.endsAt = connection.lostAt + timeout;
    this.#old.push(connection);
    this.#observation.lost(connection);
  }

  /** The connection has ended, but its node may still find commands in it, until it accepts a new one. */
  #broken(link: PeerLink): void {
    const connection = this.#current;
    if (link !== this.#link) this.#end((old) => old.link === link);
    else if (connection !== null) {
      this.#current = null;
      connection.isBroken = true;
      this.#retire(connection, this.#host.settings.raftProxyResponseTimeout);
    }
  }

  #receive(link: PeerLink, frame: Frame): void {
    if (frame.type === FRAME_PROXY_REPLY) this.#events.reply(frame);
    else if (frame.type === FRAME_PROXY_EVENT) this.#observation.received(frame);
    else if (frame.type === FRAME_PROXY_PING) {
      link.sendFrame(FRAME_PROXY_PING, []);
      link.flush();
    } else if (frame.type === FRAME_PROXY_CLOCK && link === this.#link) {
      const [leaderTime] = unpackNumbers(frame.header, 1) ?? [];
      if (leaderTime !== undefined) this.#heard(link, leaderTime);
    } else if (frame.type === FRAME_PROXY_FENCE && link === this.#link) {
      const [term, index] = unpackNumbers(frame.header, 2) ?? [];
      if (term !== undefined && index !== undefined) {
        this.#events.fenced(asTerm(term), asLogIndex(index));
      }
    }
  }

  #heard(link: PeerLink, leaderTime: number): void {
    const now = this.#host.world.clock.monotonic();
    if (this.#current !== null) {
      this.#current.heard(leaderTime, now);
      return;
    }
    // To accept this connection the leader has closed the previous one: nothing comes out of that any more.
    this.#end((connection) => connection.link === link);
    this.#current = new LeaderConnection(link, leaderTime, now);
    this.#events.opened();
  }

  #end(isOver: (connection: LeaderConnection) => boolean): void {
    if (this.#old.length === 0) return;
    const over = this.#old.filter(isOver);
    this.#old = this.#old.filter((connection) => !over.includes(connection));
    for (const connection of over) {
      // Its commands may be given up: none may arrive after that.
      if (connection.link !== this.#link) connection.link.abort();
      this.#events.ended(connection);
    }
  }

  flush(): void {
    this.#link?.flush();
  }

  close(): void {
    this.#link?.abort();
    if (this.#current !== null) this.#retire(this.#current, 0);
    this.#link = null;
    this.#current = null;
    this.#end(() => true);
  }
}
