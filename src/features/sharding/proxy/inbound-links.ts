import {
  asNodeId,
  type LogIndex,
  maxIndex,
  NO_INDEX,
  NO_NODE,
  type NodeId,
  type Term,
} from '../../../base/ids.ts';
import { slotEntryArgs } from '../../../commands/slots/slot-entry.ts';
import { EntryHeader } from '../../../replica/entry-header.ts';
import { FRAME_PROXY_CLOCK, type Frame } from '../../../replica/links/frame.ts';
import { FIRST_FOREIGN_NODE } from '../../../replica/outcomes/outcomes.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply } from '../../../resp/reply.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import type { ProxyServer } from '../../../server/proxy/server.ts';
import type { Session } from '../../../server/session/session.ts';
import type { GroupsHost } from '../host.ts';
import type { ChangeSender } from '../keyspace/change-sender.ts';
import type { SlotStore } from '../slot-store.ts';
import {
  FRAME_IDLE,
  FRAME_OUTCOME,
  FRAME_READY,
  FRAME_SETTLED,
  FRAME_WATCH,
  IDLE_INTERVAL,
} from './frames.ts';

const BAD_ORIGIN = new ErrorReply('ERR invalid origin of a proxy link');
/** Election timeouts of silence after which the other node is taken for dead. */
const SILENT_ELECTIONS = 3;
/** Milliseconds for which a closed link is remembered: its commands may still end. */
const KEPT_AFTER_CLOSE = 60_000;

/** The replies that are kept for a dead node or gateway go after one to two times so many milliseconds. */
const OUTCOME_LIFETIME = 300_000;

export interface LinkRequest {
  readonly origin: string;
  readonly incarnation: string;
  /** False if the caller has no unanswered write. Its link then opens even while the log takes no fence. */
  readonly isInDoubt?: boolean;
  /** Whether this node still answers for the group that the link has asked for. */
  readonly isAllowed: () => boolean;
  /** Is called before the link reads any frame. It returns what gets the frames that only gateways send. */
  readonly opened?: (link: ProxyServer) => (frame: Frame) => void;
}

interface Inbound extends Pick<LinkRequest, 'isAllowed'> {
  readonly link: ProxyServer;
  readonly term: Term;
  /** The entry that follows all commands of its earlier connections. */
  fence: LogIndex;
  readonly incarnation: number;
  heardAt: number;
  /** The other node has been sent the replies of all entries up to here. */
  settled: LogIndex;
}

/** On a leader: the links over which gateways and nodes of any group proxy commands to this group. */
export class InboundLinks {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #changes: ChangeSender;
  readonly #links: Map<NodeId, Inbound> = new Map();
  /** Those that have not been told the outcomes yet. */
  readonly #opening: Set<Inbound> = new Set();
  /** When outcomes last expired, and what was applied then. */
  #period: { since: number; applied: LogIndex };

  constructor(host: GroupsHost, store: SlotStore, changes: ChangeSender) {
    this.#period = { since: host.now(), applied: NO_INDEX };
    this.#changes = changes;
    this.#host = host;
    this.#store = store;
    host.events.turnEnded.add((replica) => {
      if (this.#opening.size > 0) for (const inbound of this.#opening) this.#open(replica, inbound);
    });
    host.events.memberTick.add((replica) => this.#tick(replica));
    host.events.leadershipChanged.add(() => this.#closeAll());
    host.events.closing.add(() => this.#closeAll());
  }

  /** Turns the connection into a link, which replaces the origin's earlier one. */
  accept(session: Session, request: LinkRequest): ProxyServer | ErrorReply {
    const [node, incarnation] = [asNodeId(Number(request.origin)), Number(request.incarnation)];
    const connection = this.#host.clients.get(session.id);
    const isValid =
      node >>> 0 === node && node >= FIRST_FOREIGN_NODE && incarnation >>> 0 === incarnation;
    if (!isValid || connection === undefined || session.pending > 0) return BAD_ORIGIN;
    const { leader } = this.#store;
    if (leader === null || (leader.space.isStuck && request.isInDoubt !== false))
      return LEADER_CHANGED;
    session.replies.out.raw(Buffer.from('+OK\r\n', 'latin1'));
    connection.flush(session);
    this.#host.clients.remove(connection);
    const link = this.#host.proxyLinks.open(connection.socket, node);
    const fence = leader.space.isStuck ? leader.applied : appendFence(leader, node, incarnation);
    leader.turns.request();
    const inbound = {
      link,
      term: leader.raft.term,
      incarnation,
      fence,
      isAllowed: request.isAllowed,
      heardAt: this.#host.now(),
      settled: fence,
    };
    const receive = request.opened?.(link);
    link.onOtherFrame = (frame) => {
      if (frame.type === FRAME_IDLE) this.#beginIdle(inbound);
      else if (frame.type === FRAME_WATCH) {
        // An idle link loses its watch at the next tick.
        if (link.isIdle) link.isIdle = false;
        this.#changes.receive(link, frame);
      } else receive?.(frame);
    };
    this.#links.set(node, inbound);
    this.#opening.add(inbound);
    connection.upgrade({
      data: (chunk) => {
        inbound.heardAt = this.#host.now();
        const mark = this.#host.world.meter?.begin();
        link.data(chunk);
        this.#host.world.meter?.end('replication', mark);
      },
      drained: () => link.drained(),
      closed: () => link.closed(),
    });
    return link;
  }

  /** The answer carries all that an active link is told at each tick. */
  #beginIdle(inbound: Inbound): void {
    const { link } = inbound;
    link.isIdle = true;
    link.writer.head(FRAME_PROXY_CLOCK, [Math.floor(this.#host.now())], 0);
    link.writer.head(FRAME_IDLE, [], 0);
    this.#settle(inbound);
  }

  #settle(inbound: Inbound): void {
    const { link } = inbound;
    // That asks each of the link's clients, of which thousands may be idle.
    if (inbound.settled < this.#host.sessions.applied)
      inbound.settled = maxIndex(inbound.settled, link.answeredUpTo);
    link.writer.head(FRAME_SETTLED, [inbound.settled], 0);
    link.flush();
  }

  /** Commands that were blocked over an earlier connection must have ended first. */
  #open({ applied, waiters, outcomes }: Replica, inbound: Inbound): void {
    const { link, term, fence } = inbound;
    if (link.isClosed) this.#opening.delete(inbound);
    if (link.isClosed || applied < fence) return;
    for (const { origin } of waiters.all()) if (origin?.node === link.from) return;
    this.#opening.delete(inbound);
    const history = outcomes.of(link.from);
    for (const [, sequence, reply] of history?.outcomes ?? []) {
      link.writer.head(FRAME_OUTCOME, [sequence], reply?.length ?? 0);
      if (reply !== null) link.writer.add(reply);
    }
    link.writer.head(FRAME_READY, [term, applied, history?.droppedUpTo ?? applied], 0);
    link.flush();
  }

  #tick(replica: Replica): void {
    const now = this.#host.now();
    this.#expireOutcomes(replica, now);
    const timeout = SILENT_ELECTIONS * replica.settings.raftElectionTimeout;
    for (const [node, inbound] of this.#links) {
      const { link, heardAt } = inbound;
      if (link.isClosed) {
        if (now - heardAt < KEPT_AFTER_CLOSE) continue;
        this.#links.delete(node);
        this.#host.proxyLinks.forget(node);
      } else if (now - heardAt > timeout + (link.isIdle ? 2 * IDLE_INTERVAL : 0)) link.close();
      else if (!inbound.isAllowed()) link.close();
      else if (!this.#opening.has(inbound)) {
        this.#keepHistory(replica, inbound);
        if (!link.isIdle) this.#settle(inbound);
      }
    }
  }

  /** A link that writes nothing for long would lose its history of outcomes, as a dead one does. */
  #keepHistory({ applied, outcomes, space }: Replica, inbound: Inbound): void {
    const { from } = inbound.link;
    if (applied < inbound.fence || !outcomes.isAtRisk(from, applied) || space.isStuck) return;
    const { leader } = this.#store;
    if (leader === null) return;
    inbound.fence = appendFence(leader, from, inbound.incarnation);
    leader.turns.request();
  }

  /** On every member. Time without a leader does not count, since no origin can ask for its replies then. */
  #expireOutcomes({ applied, leader, outcomes }: Replica, now: number): void {
    if (leader === NO_NODE) this.#period.since = now;
    if (now - this.#period.since < OUTCOME_LIFETIME) return;
    outcomes.expire(this.#period.applied);
    this.#period = { since: now, applied };
  }

  #closeAll(): void {
    for (const { link } of this.#links.values()) {
      link.flush();
      link.close();
    }
  }
}

function appendFence(leader: Replica, node: NodeId, incarnation: number): LogIndex {
  const header = new EntryHeader();
  header.node = node;
  header.incarnation = incarnation;
  const args = slotEntryArgs({ operation: { kind: 'fence' }, keys: Buffer.alloc(0) });
  return leader.appender.own(args, header);
}
